//! Builds a draft from the rounded figures that a program prints.

use fwit_run_file::import_source::{LATENCY_STEP_US, LatencyDetail, OmissionCorrection};

use super::US_PER_MS;
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};

/// From a microsecond to about three years.
pub(super) const PLAUSIBLE_DURATION_S: std::ops::Range<f64> = 1e-6..1e8;

/// A run of `count` requests at this rate. `None` if either is zero.
pub(super) fn new_draft(
    tool: &'static str,
    unit: &'static str,
    latency: LatencyDefinition,
    count: f64,
    rate: f64,
) -> Option<RunDraft> {
    let mut draft = RunDraft::new(SourceInfo {
        tool,
        format: "output",
        unit,
        carries: LatencyDetail::Percentiles,
        corrected: OmissionCorrection::Uncorrected,
        latency,
    });
    draft.duration_s = Some(count / rate);
    PLAUSIBLE_DURATION_S.contains(&(count / rate)).then_some(draft)
}

/// Warns if the duration differs from the one that other lines give. An output may be cut off in
/// the middle of a number.
pub(super) fn check_duration(draft: &mut RunDraft, other_s: Option<f64>) {
    const MAX_RATIO: f64 = 1.5;
    /// The printed duration of a very short run is mostly rounding.
    const SLACK_S: f64 = 0.1;
    let Some((own_s, other_s)) = draft.duration_s.zip(other_s) else { return };
    if own_s.max(other_s) > MAX_RATIO * own_s.min(other_s) + SLACK_S {
        draft.warn_of_loss(format!(
            "Its count, rate and duration disagree: it has lasted {own_s:.1} s or {other_s:.1} s. The first is used."
        ));
    }
}

pub(super) fn note_coarse_latencies(draft: &mut RunDraft, step_us: f64) {
    draft.environment.push((LATENCY_STEP_US.into(), step_us.to_string().into()));
    draft.warn(format!(
        "Its latencies are rounded to {} ms, which is coarse for such short ones.",
        step_us / US_PER_MS
    ));
}

/// A latency in whole µs. One that was rounded to zero is unknown.
pub(super) fn whole_us(us: f64) -> Option<u64> {
    crate::units::to_micros(us, 1.0).filter(|us| *us > 0)
}

/// Pairs of a percentile and its latency in µs, without those that were rounded to zero.
pub(super) fn whole_percentiles(points: impl IntoIterator<Item = (f64, f64)>) -> Vec<(f64, u64)> {
    points.into_iter().filter_map(|(percent, us)| Some((percent, whole_us(us)?))).collect()
}

pub(super) fn mean_us(us: Option<f64>) -> Option<f64> {
    us.filter(|us| *us > 0.0 && *us <= crate::units::MAX_LATENCY_US)
}

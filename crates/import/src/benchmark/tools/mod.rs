//! The programs whose output is known. Each reads one of its runs, and describes its other lines.
//!
//! The compared numbers are the throughput, the typical and the tail latency, and the failures.
//! They keep the names that the program prints.

mod apache_bench;
mod go_test;
mod hey;
mod k6;
mod locust;
mod pgbench;
mod redis;
mod sysbench;
mod wrk;

use fwit_run_file::import_source::{LATENCY_STEP_US, LatencyDetail, OmissionCorrection};

use super::metric::MetricValue;
use super::text::Lines;
use crate::draft::{RunDraft, SourceInfo};

const US_PER_MS: f64 = 1e3;

/// From a microsecond to about three years.
const PLAUSIBLE_DURATION_S: std::ops::Range<f64> = 1e-6..1e8;

/// Its patterns match the beginning of a line.
pub(super) struct Tool {
    pub name: &'static str,
    /// Texts of which its output has one; ` & ` joins those that it has together. Searching for
    /// them is quick.
    markers: &'static [&'static str],
    /// Fields that only its results have, once in each run.
    pub signature: &'static str,
    /// The lines that can begin a run.
    pub starts: &'static str,
    /// Headings below which a run repeats its fields.
    pub sections: &'static str,
    /// The settings that a shortened run takes from the one before it.
    pub header: &'static str,
    /// All of its settings, and its progress.
    pub settings: &'static str,
    /// Its results that are not compared.
    pub details: &'static str,
    /// Whether its runs are different tests, which are all compared.
    has_several_tests: bool,
    pub read: fn(&Lines<'_>) -> Result<ToolRun, String>,
}

pub(super) use {
    apache_bench::APACHE_BENCH, hey::HEY, hey::OHA, k6::K6, k6::is_after_k6_results,
    pgbench::PGBENCH, redis::REDIS_BENCHMARK, sysbench::SYSBENCH, wrk::WRK, wrk::is_wrk_output,
};

pub(super) const TOOLS: [&Tool; 10] = [
    &PGBENCH,
    &SYSBENCH,
    &REDIS_BENCHMARK,
    &HEY,
    &OHA,
    &APACHE_BENCH,
    &K6,
    &locust::LOCUST,
    &go_test::GO_TEST,
    &WRK,
];

/// What one run of a program has printed.
#[derive(Default)]
pub(super) struct ToolRun {
    values: Vec<Option<MetricValue>>,
    /// Numbers whose direction is unknown.
    undirected: Vec<MetricValue>,
    failed_share: Option<f64>,
    /// Empty if its results are not those of requests.
    pub drafts: Vec<RunDraft>,
}

impl Tool {
    pub fn has_marker_in(&self, text: &str) -> bool {
        self.markers.iter().any(|marker| marker.split(" & ").all(|field| text.contains(field)))
    }

    pub(super) fn read_numbers(&self, runs: &[&Lines<'_>]) -> Result<ToolNumbers, String> {
        let read = runs.iter().map(|run| (self.read)(run)).collect::<Result<Vec<_>, _>>()?;
        let mut numbers = ToolNumbers { tool: self.name.into(), ..ToolNumbers::default() };
        // If the program ran several times, the last run counts.
        let skipped = if self.has_several_tests { 0 } else { read.len().saturating_sub(1) };
        numbers.is_repeated = skipped > 0;
        for run in read.into_iter().skip(skipped) {
            for value in run.values.into_iter().flatten() {
                let count = numbers.values.len();
                numbers.values.retain(|known| known.number.name != value.number.name);
                numbers.is_repeated |= numbers.values.len() < count;
                numbers.values.push(value);
            }
            numbers.undirected.extend(run.undirected);
            numbers.failed_share = run.failed_share;
        }
        Ok(numbers)
    }
}

/// The numbers of one program.
#[derive(Debug, Default)]
pub struct ToolNumbers {
    pub tool: String,
    pub values: Vec<MetricValue>,
    /// Numbers that are only compared if the user says which direction is better.
    pub undirected: Vec<MetricValue>,
    /// The fraction of failed requests, 0 to 1.
    pub failed_share: Option<f64>,
    /// Whether earlier results were replaced by later ones.
    pub is_repeated: bool,
}

fn failed_fraction(failed: f64, total: f64) -> Option<f64> {
    (total > 0.0).then(|| (failed / total).clamp(0.0, 1.0).abs())
}

/// A run of `count` requests at this rate. `None` if either is zero.
fn new_draft(
    tool: &'static str,
    unit: &'static str,
    latency: &'static str,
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
fn check_duration(draft: &mut RunDraft, other_s: Option<f64>) {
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

fn note_coarse_latencies(draft: &mut RunDraft, step_us: f64) {
    draft.environment.push((LATENCY_STEP_US.into(), step_us.to_string()));
    draft.warn(format!(
        "Its latencies are rounded to {} ms, which is coarse for such short ones.",
        step_us / US_PER_MS
    ));
}

/// A latency in whole µs. One that was rounded to zero is unknown.
fn whole_us(us: f64) -> Option<u64> {
    crate::units::to_micros(us, 1.0).filter(|us| *us > 0)
}

/// Pairs of a percentile and its latency in µs, without those that were rounded to zero.
fn whole_percentiles(points: impl IntoIterator<Item = (f64, f64)>) -> Vec<(f64, u64)> {
    points.into_iter().filter_map(|(percent, us)| Some((percent, whole_us(us)?))).collect()
}

fn mean_us(us: Option<f64>) -> Option<f64> {
    us.filter(|us| *us > 0.0 && *us <= crate::units::MAX_LATENCY_US)
}

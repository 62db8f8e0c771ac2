//! Converts the estimates of runs to confidence intervals, widened by the resolution of their
//! histograms.

use fwit_stats::sections::{RatioWithInterval, RunEstimates, SectionEstimate};
use fwit_stats::sparse::{bucket_index, bucket_start_and_width};

use super::view::{
    CONFIDENCE_LEVEL, IntervalEstimate, OperationIntervals, RatioIntervalEstimates,
    RunIntervalEstimates,
};
use crate::judgement::Scope;

/// Rates are counted exactly.
const RATE_RESOLUTION: f64 = 0.0;

/// `estimates` has one entry per run. `bucket_step` is that of the coarsest run.
pub(super) fn build_operation_intervals(
    scope: Scope,
    estimates: &[Option<RunEstimates>],
    bucket_step: u16,
) -> OperationIntervals {
    let baseline = estimates.first().and_then(Option::as_ref);
    let mut runs = Vec::new();
    let mut ratios = Vec::new();
    for (index, run) in estimates.iter().enumerate() {
        runs.push(run.as_ref().map(|run| intervals_of_run(run, bucket_step)));
        ratios.push(match (baseline, run) {
            (Some(baseline), Some(run)) if index > 0 => {
                Some(intervals_of_ratios(baseline, run, bucket_step))
            }
            _ => None,
        });
    }
    OperationIntervals { scope, runs, ratios }
}

fn intervals_of_run(run: &RunEstimates, bucket_step: u16) -> RunIntervalEstimates {
    let interval = |estimate: SectionEstimate, resolution: f64| {
        widen(estimate.value, estimate.confidence_interval(CONFIDENCE_LEVEL), resolution)
    };
    let of_latency =
        |latency: SectionEstimate| interval(latency, resolution_at(latency.value, bucket_step));
    RunIntervalEstimates {
        count: run.count,
        rate: run.rate.map(|rate| interval(rate, RATE_RESOLUTION)),
        at: run.percentiles.iter().map(|latency| latency.map(of_latency)).collect(),
    }
}

fn intervals_of_ratios(
    baseline: &RunEstimates,
    run: &RunEstimates,
    bucket_step: u16,
) -> RatioIntervalEstimates {
    let interval = |before: SectionEstimate, after: SectionEstimate, resolution: f64| {
        let RatioWithInterval { ratio, interval: ends } = after.ratio_to(&before, CONFIDENCE_LEVEL);
        widen(ratio, ends, resolution)
    };
    let of_latencies = |before: Option<SectionEstimate>, after: Option<SectionEstimate>| {
        let before = before?;
        let after = after?;
        let resolution =
            resolution_at(before.value, bucket_step).max(resolution_at(after.value, bucket_step));
        Some(interval(before, after, resolution))
    };
    let latencies = baseline.percentiles.iter().zip(&run.percentiles);
    RatioIntervalEstimates {
        rate: baseline
            .rate
            .zip(run.rate)
            .map(|(before, after)| interval(before, after, RATE_RESOLUTION)),
        at: latencies.map(|(before, after)| of_latencies(*before, *after)).collect(),
    }
}

fn resolution_at(us: f64, bucket_step: u16) -> f64 {
    relative_bucket_width(us) * f64::from(bucket_step.max(1))
}

/// Relative resolution of the seconds' histograms at a latency: the width of its bucket divided by
/// the latency.
pub(super) fn relative_bucket_width(us: f64) -> f64 {
    let (_, width) = bucket_start_and_width(bucket_index(us as u64));
    width as f64 / us.max(1.0)
}

fn widen(value: f64, [low, high]: [f64; 2], resolution: f64) -> IntervalEstimate {
    IntervalEstimate { value, low: low / (1.0 + resolution), high: high * (1.0 + resolution) }
}

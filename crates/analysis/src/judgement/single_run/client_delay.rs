//! Bounds what the load generator has added to a run's medians.

use crate::judgement::generator_error::{GeneratorProfile, LoadGenerator};
use crate::judgement::profile::RunProfile;
use crate::judgement::statistic::Scope;
use crate::run::view::{LatencySummary, Measure, OperationKind, Percentile, RunView};

/// A client-side delay is large if it exceeds both this many µs and this share of a median.
const MIN_LARGE_DELAY_US: f64 = 5_000.0;
const MIN_LARGE_DELAY_SHARE: f64 = 0.1;

struct DelayedMedian {
    delay_us: f64,
    median_us: f64,
}

/// The load generator, and the most that it has added to the median of all requests, µs.
pub fn median_client_delay(run: &RunView, measure: Measure) -> (LoadGenerator, f64) {
    let generator = RunProfile::from_run(run, measure).generator;
    let median = delay_within_median(&generator, Scope::All, run.total.latency(measure));
    (generator.kind(), median.map_or(0.0, |median| median.delay_us))
}

/// One long pause can raise the mean delay above the median.
fn delay_within_median(
    generator: &GeneratorProfile,
    scope: Scope,
    latency: &LatencySummary,
) -> Option<DelayedMedian> {
    let median_us = latency.percentile_us_if_enough_samples(Percentile::P50)? as f64;
    Some(DelayedMedian { delay_us: generator.median_error_us(scope).min(median_us), median_us })
}

/// The load generator, and the most that it has added to a median in µs, if that is a large part of
/// the median of reads or of writes.
pub fn large_client_delay(run: &RunView) -> Option<(LoadGenerator, f64)> {
    let generator = RunProfile::from_run(run, Measure::Cluster).generator;
    let large_delay_us = |(kind, latency): &(OperationKind, LatencySummary)| {
        let DelayedMedian { delay_us, median_us } =
            delay_within_median(&generator, Scope::Kind(*kind), latency)?;
        (delay_us > MIN_LARGE_DELAY_US && delay_us > MIN_LARGE_DELAY_SHARE * median_us)
            .then_some(delay_us)
    };
    let largest_us = run.by_kind.iter().filter_map(large_delay_us).reduce(f64::max)?;
    Some((generator.kind(), largest_us))
}

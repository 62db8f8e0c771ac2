//! The warning that the load generator was busy during an experiment.

use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;
use fwit_stats::descriptive::upper_median;

use super::metrics::{ClientDelay, PeriodMetrics};

/// A delay is reported if its mean or its p99 exceeds this, µs.
const MIN_REPORTED_MEAN_US: f64 = 5_000.0;
const MIN_REPORTED_P99_US: f64 = 10_000.0;
/// The delays of two variants are reported separately if they differ by more than this factor.
const MAX_SIMILAR_RATIO: f64 = 1.5;

/// A warning that the load generator was overloaded, if the delay is large enough to report.
/// `periods` contains the periods of each variant.
pub(super) fn generator_overload_warning(
    names: Sides<&str>,
    periods: Sides<&[&PeriodMetrics]>,
) -> Option<String> {
    let delays = periods.map(median_delay);
    let is_large = |delay: &ClientDelay| {
        delay.mean_us > MIN_REPORTED_MEAN_US || delay.p99_us > MIN_REPORTED_P99_US
    };
    if !delays.iter().any(is_large) {
        return None;
    }

    let p99 = delays.map(|delay| delay.p99_us);
    let longer_us = p99.baseline.max(p99.candidate);
    let shorter_us = p99.baseline.min(p99.candidate);
    let times = if longer_us > MAX_SIMILAR_RATIO * shorter_us {
        let Sides { baseline: a, candidate: b } = p99.map(|us| Micros(us as u64));
        format!("{a} too long with “{}” and {b} with “{}”", names.baseline, names.candidate)
    } else {
        format!("{} too long in both", Micros(longer_us as u64))
    };
    Some(format!("The load generator was busy: times are up to {times}."))
}

fn median_delay(periods: &[&PeriodMetrics]) -> ClientDelay {
    ClientDelay {
        mean_us: upper_median(periods.iter().map(|period| period.client_delay.mean_us))
            .unwrap_or_default(),
        p99_us: upper_median(periods.iter().map(|period| period.client_delay.p99_us))
            .unwrap_or_default(),
    }
}

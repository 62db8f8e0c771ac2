//! The warning that the load generator was busy during an experiment.

use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;

use super::metrics::{PeriodMetrics, median};

/// Delays below these (mean, p99) are not reported, µs.
const MIN_REPORTED_DELAY_US: [f64; 2] = [5_000.0, 10_000.0];

/// A warning that the load generator was overloaded, if the delay is large enough to report.
/// `periods` contains the periods of each variant.
pub(super) fn generator_overload_warning(
    names: Sides<&str>,
    periods: Sides<&[&PeriodMetrics]>,
) -> Option<String> {
    let delay_of = |periods: &[&PeriodMetrics], index: usize| {
        median(periods.iter().map(|period| period.client_delay_us[index]).collect())
    };
    let Sides { baseline: a, candidate: b } =
        periods.map(|periods| [0, 1].map(|index| delay_of(periods, index)));
    let reported =
        |delay: &[f64; 2]| delay.iter().zip(MIN_REPORTED_DELAY_US).any(|(us, from)| *us > from);
    if !reported(&a) && !reported(&b) {
        return None;
    }
    let p99 = |delay: [f64; 2]| Micros(delay[1] as u64);
    let differ = a[1].max(b[1]) > 1.5 * a[1].min(b[1]);
    let times = if differ {
        format!(
            "{} too long with “{}” and {} with “{}”",
            p99(a),
            names.baseline,
            p99(b),
            names.candidate
        )
    } else {
        format!("{} too long in both", p99([a[0].max(b[0]), a[1].max(b[1])]))
    };
    Some(format!("The load generator was busy: times are up to {times}."))
}

//! Delays of this machine, and whether a verdict holds without them.
//!
//! The order of a pair is random, so a disturbance from outside does not prefer a variant. But a
//! delay in both variants hides a difference, and a variant may delay fwit itself, for example by
//! more redirects. So the tests are repeated with the delay of each period subtracted, and only
//! what both tests show is claimed.

use super::metrics::{Measured, What};
use super::stand_out::median;
use super::view::{MetricFile, VerdictName};
use fwit_quantities::units::Micros;

/// At least this share of a value is left when the delay is subtracted.
const LEFT_LEAST: f64 = 0.1;
/// A delay below this share of the margin can't change a verdict.
const OF_MARGIN: f64 = 0.5;
/// If a larger part of the values is delay, it can hide any difference.
const HIDES_FROM: f64 = 0.5;
/// Delays below these (mean, p99) are not reported, µs.
const REPORTED_FROM: [f64; 2] = [5_000.0, 10_000.0];

impl What {
    /// The delay of fwit itself that the value of a period may include, µs.
    fn delay(&self, period: &Measured) -> f64 {
        match self {
            What::Group(_, p) | What::Op(_, p) if *p > 0.5 => period.own_delay[1],
            _ => period.own_delay[0],
        }
    }

    /// The share of the value that is fwit's own delay.
    fn delay_share(&self, period: &Measured) -> f64 {
        let value = match self {
            What::Throughput => period.cycle_us,
            _ => self.value_of(period),
        };
        value.map_or(0.0, |value| self.delay(period) / value)
    }

    /// The value without the delay. A closed load sends more requests without it.
    pub(super) fn without_delay(&self, period: &Measured) -> Option<f64> {
        let left = (1.0 - self.delay_share(period)).max(LEFT_LEAST);
        let value = self.value_of(period)?;
        Some(if *self == What::Throughput { value / left } else { value * left })
    }

    /// Whether the delay is so small in all periods that it can't change a verdict.
    pub(super) fn is_undelayed(&self, margin: f64, periods: &[&Measured]) -> bool {
        periods.iter().all(|period| self.delay_share(period) <= OF_MARGIN * margin)
    }
}

/// Takes a claim back if the test without the delays does not show the same. `share`: the part of
/// the value that is delay.
pub(super) fn confirm(
    metric: &mut MetricFile,
    without: &MetricFile,
    (delays, share): ([f64; 2], f64),
) {
    use VerdictName::{Inconclusive, NoRelevantDifference, SmallerThanMargin};
    let small = |verdict| matches!(verdict, NoRelevantDifference | SmallerThanMargin);
    let same = match metric.verdict {
        Inconclusive => return,
        verdict if small(verdict) => small(without.verdict) && share <= HIDES_FROM,
        _ => without.verdict.is_difference() && without.improves == metric.improves,
    };
    if same {
        return;
    }
    let [a, b] = delays.map(|us| Micros(us as u64));
    let why = if small(metric.verdict) {
        format!("this machine delayed requests by about {}, which can hide a difference", a.max(b))
    } else {
        format!("this machine's own delay was {a} with one variant and {b} with the other")
    };
    (metric.verdict, metric.masked_by_delay) = (VerdictName::Inconclusive, true);
    metric.text = format!("{}: undecided, because {why}", metric.name);
}

/// A sentence on how busy this machine was, if that matters. `periods`: those of each variant.
pub(super) fn sentence(names: [&str; 2], periods: [&[&Measured]; 2]) -> Option<String> {
    let delay_of = |periods: &[&Measured], at: usize| {
        median(periods.iter().map(|period| period.own_delay[at]).collect())
    };
    let [a, b] = periods.map(|periods| [0, 1].map(|at| delay_of(periods, at)));
    let reported = |delay: &[f64; 2]| delay.iter().zip(REPORTED_FROM).any(|(us, from)| *us > from);
    if !reported(&a) && !reported(&b) {
        return None;
    }
    let words = |delay: [f64; 2]| Micros(delay[1] as u64);
    let differ = a[1].max(b[1]) > 1.5 * a[1].min(b[1]);
    let times = if differ {
        format!("{} too long with “{}” and {} with “{}”", words(a), names[0], words(b), names[1])
    } else {
        format!("{} too long in both", words([a[0].max(b[0]), a[1].max(b[1])]))
    };
    Some(format!("This machine was busy: times are up to {times}."))
}

/// The median delay of each variant that a metric may include, µs, and the larger median of its
/// share of the values.
pub(super) fn delays(what: &What, periods: [&[&Measured]; 2]) -> ([f64; 2], f64) {
    let medians_of = |get: fn(&What, &Measured) -> f64| {
        periods.map(|periods| median(periods.iter().map(|period| get(what, period)).collect()))
    };
    let [a, b] = medians_of(What::delay_share);
    (medians_of(What::delay), a.max(b))
}

//! Checks whether a verdict still stands without the delay that the load generator itself adds.
//!
//! The order within a pair is random, so an outside disturbance favors neither variant. But a delay
//! in both variants hides a difference, and a variant may slow down fwit itself, for example
//! through more redirects. So the tests are repeated with each period's delay subtracted, and only
//! what both tests show is reported.

use super::metrics::median;
use super::metrics::{PeriodMetricSelector, PeriodMetrics};
use crate::judgement::{Basis, Estimate};
use fwit_quantities::units::Micros;

/// At least this share of a value is left when the delay is subtracted.
const MIN_REMAINING_SHARE: f64 = 0.1;
/// A delay below this share of the margin can't change a verdict.
const NEGLIGIBLE_MARGIN_SHARE: f64 = 0.5;
/// If more than this fraction of a value is delay, the delay can hide any difference.
const MASKING_DELAY_SHARE: f64 = 0.5;
/// Delays below these (mean, p99) are not reported, µs.
const MIN_REPORTED_DELAY_US: [f64; 2] = [5_000.0, 10_000.0];

impl PeriodMetricSelector {
    /// The client-side delay that the metric's value in a period may include, µs.
    fn client_delay_us(&self, period: &PeriodMetrics) -> f64 {
        match self {
            PeriodMetricSelector::Group(_, p) | PeriodMetricSelector::Op(_, p) if *p > 0.5 => {
                period.client_delay_us[1]
            }
            _ => period.client_delay_us[0],
        }
    }

    /// The fraction of the value that is client-side delay.
    fn client_delay_share(&self, period: &PeriodMetrics) -> f64 {
        let value = match self {
            PeriodMetricSelector::Throughput => period.cycle_us,
            _ => self.value_in_period(period),
        };
        value.map_or(0.0, |value| self.client_delay_us(period) / value)
    }

    /// The value without the delay. A closed load sends more requests without it.
    pub(super) fn value_without_client_delay(&self, period: &PeriodMetrics) -> Option<f64> {
        let remaining = (1.0 - self.client_delay_share(period)).max(MIN_REMAINING_SHARE);
        let value = self.value_in_period(period)?;
        Some(if *self == PeriodMetricSelector::Throughput {
            value / remaining
        } else {
            value * remaining
        })
    }

    /// Whether the delay is so small in all periods that it can't change a verdict.
    pub(super) fn is_client_delay_negligible(
        &self,
        margin: f64,
        periods: &[&PeriodMetrics],
    ) -> bool {
        periods
            .iter()
            .all(|period| self.client_delay_share(period) <= NEGLIGIBLE_MARGIN_SHARE * margin)
    }
}

/// Whether the test without the delays confirms what the test with them has shown.
pub(super) fn is_confirmed_without_delay(
    measured: &Estimate,
    without_delay: &Estimate,
    selector: &PeriodMetricSelector,
    periods: [&[&PeriodMetrics]; 2],
) -> bool {
    let is_masked = periods.iter().any(|periods| {
        let shares = periods.iter().map(|period| selector.client_delay_share(period));
        median(shares.collect()) > MASKING_DELAY_SHARE
    });
    match (measured.basis, without_delay.basis) {
        (Basis::Pairs { is_equivalent: true, .. }, Basis::Pairs { is_equivalent, .. }) => {
            is_equivalent && !is_masked
        }
        (Basis::Pairs { is_different: true, .. }, Basis::Pairs { is_different, .. }) => {
            is_different && without_delay.looks_better() == measured.looks_better()
        }
        _ => true,
    }
}

/// A warning that the load generator was overloaded, if the delay is large enough to report.
/// `periods` contains the periods of each variant.
pub(super) fn generator_overload_warning(
    names: [&str; 2],
    periods: [&[&PeriodMetrics]; 2],
) -> Option<String> {
    let delay_of = |periods: &[&PeriodMetrics], index: usize| {
        median(periods.iter().map(|period| period.client_delay_us[index]).collect())
    };
    let [a, b] = periods.map(|periods| [0, 1].map(|index| delay_of(periods, index)));
    let reported =
        |delay: &[f64; 2]| delay.iter().zip(MIN_REPORTED_DELAY_US).any(|(us, from)| *us > from);
    if !reported(&a) && !reported(&b) {
        return None;
    }
    let p99 = |delay: [f64; 2]| Micros(delay[1] as u64);
    let differ = a[1].max(b[1]) > 1.5 * a[1].min(b[1]);
    let times = if differ {
        format!("{} too long with “{}” and {} with “{}”", p99(a), names[0], p99(b), names[1])
    } else {
        format!("{} too long in both", p99([a[0].max(b[0]), a[1].max(b[1])]))
    };
    Some(format!("The load generator was busy: times are up to {times}."))
}

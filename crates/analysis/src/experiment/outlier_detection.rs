//! Detects periods that are much worse than the others of their variant. The estimates are robust,
//! so a variant that stalls in two of ten periods would otherwise go unnoticed.

mod carryover;

use std::collections::BTreeMap;

use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_stats::descriptive::upper_median;

pub(super) use self::carryover::carryover_effect_note;
use super::compare::VariantComparisons;
use super::format::{ExperimentFile, MetricMargins};
use super::metrics::{PeriodMetricSelector, primary_metrics};

/// A period is an outlier if its value is worse than the variant's median by more than this many
/// standard deviations (estimated from the median absolute deviation) …
const MIN_OUTLIER_DEVIATIONS: f64 = 5.0;
/// … and by at least this factor.
const MIN_OUTLIER_FACTOR: f64 = 1.5;
/// Converts the median absolute deviation of a normal distribution to its standard deviation.
const MAD_TO_STANDARD_DEVIATION: f64 = 1.4826;

/// The logarithm of a metric in one period, with its sign chosen so that higher is worse.
struct PeriodBadness {
    /// The period's index in the file.
    period: usize,
    badness: f64,
}

/// For each included period of a variant that has the metric.
fn list_badness(
    compared: &VariantComparisons,
    selector: &PeriodMetricSelector,
    variant: usize,
) -> Vec<PeriodBadness> {
    let sign = if *selector == PeriodMetricSelector::Throughput { -1.0 } else { 1.0 };
    let of_pair = |pair: &Vec<usize>| {
        let period = *pair.get(variant)?;
        let value = selector.value_in_period(compared.period_metrics.get(period)?)?;
        Some(PeriodBadness { period, badness: sign * libm::log(value) })
    };
    compared.pairs.iter().filter_map(of_pair).collect()
}

/// Separates the outliers among logarithms of which higher is worse.
pub(super) struct OutlierLimit {
    median: f64,
    limit: f64,
}

impl OutlierLimit {
    pub fn of(values: &[f64]) -> OutlierLimit {
        let center = upper_median(values.iter().copied()).unwrap_or_default();
        let deviations = values.iter().map(|value| (value - center).abs());
        let spread = MAD_TO_STANDARD_DEVIATION * upper_median(deviations).unwrap_or_default();
        let distance = (MIN_OUTLIER_DEVIATIONS * spread).max(libm::log(MIN_OUTLIER_FACTOR));
        OutlierLimit { median: center, limit: center + distance }
    }

    pub fn is_exceeded_by(&self, value: f64) -> bool {
        value > self.limit
    }
}

/// The first metric in which a period is much worse than the others of its variant.
struct Outlier {
    metric: PeriodMetricSelector,
    badness: f64,
    usual_badness: f64,
}

impl Outlier {
    /// `read p50 300 ms instead of 41.0 ms`.
    fn describe(&self) -> String {
        let format_badness = |badness: f64| match self.metric {
            PeriodMetricSelector::Throughput => {
                format!("{}/s", format_three_significant_digits(libm::exp(-badness)))
            }
            _ => Micros(libm::exp(badness) as u64).to_string(),
        };
        let name = self.metric.to_metric(&MetricMargins::default()).name;
        let value = format_badness(self.badness);
        let usual = format_badness(self.usual_badness);
        format!("{name} {value} instead of {usual}")
    }
}

#[derive(Default)]
struct VariantOutliers {
    /// By the period's index in the file.
    by_period: BTreeMap<usize, Outlier>,
    period_count: usize,
}

fn find_outliers(compared: &VariantComparisons, variant: usize) -> VariantOutliers {
    let mut found = VariantOutliers::default();
    for metric in primary_metrics() {
        let periods = list_badness(compared, &metric, variant);
        found.period_count = found.period_count.max(periods.len());
        let limit = OutlierLimit::of(&Vec::from_iter(periods.iter().map(|period| period.badness)));
        for PeriodBadness { period, badness } in periods {
            if limit.is_exceeded_by(badness) {
                let outlier =
                    Outlier { metric: metric.clone(), badness, usual_badness: limit.median };
                found.by_period.entry(period).or_insert(outlier);
            }
        }
    }
    found
}

/// Names the outlier periods of each variant.
pub(super) fn outlier_period_note(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    let mut notes = Vec::new();
    for (index, variant) in file.variants.iter().enumerate() {
        let VariantOutliers { by_period, period_count } = find_outliers(compared, index);
        let pairs = Vec::from_iter(by_period.iter().map(|(period, outlier)| {
            format!("pair {} ({})", file.periods[*period].pair + 1, outlier.describe())
        }));
        if !pairs.is_empty() {
            notes.push(format!(
                "{} of {period_count} periods of “{}” were much worse than its others: {}.",
                pairs.len(),
                variant.name,
                pairs.join(", ")
            ));
        }
    }
    (!notes.is_empty()).then(|| notes.join(" "))
}

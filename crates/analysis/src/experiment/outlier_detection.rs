//! Detects periods that are much worse than the others of their variant. The estimates are robust,
//! so a variant that stalls in two of ten periods would otherwise go unnoticed.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use fwit_stats::descriptive::{arithmetic_mean, sample_variance, upper_median};

use super::caveat::{ExperimentCaveat, Outlier, VariantOutliers};
use super::compare::VariantComparisons;
use super::format::{ExperimentFile, MetricMargins};
use super::metrics::primary_metrics;
use crate::judgement::Metric;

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
    metric: &Metric,
    variant: usize,
) -> Vec<PeriodBadness> {
    let sign = if metric.is_higher_better() { -1.0 } else { 1.0 };
    let of_pair = |pair: &Vec<usize>| {
        let period = *pair.get(variant)?;
        let value = compared.period_metrics.get(period)?.value_of(metric)?;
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

fn find_outliers(
    file: &ExperimentFile,
    compared: &VariantComparisons,
    variant: usize,
) -> VariantOutliers {
    let (mut by_period, mut period_count) = (BTreeMap::new(), 0);
    for metric in primary_metrics(&MetricMargins::default()) {
        // A median across groups of clients jumps between them from one period to the next.
        if compared.judged.iter().any(|variant| variant.is_split_by_clients(&metric)) {
            continue;
        }
        let periods = list_badness(compared, &metric, variant);
        period_count = period_count.max(periods.len());
        let limit = OutlierLimit::of(&Vec::from_iter(periods.iter().map(|period| period.badness)));
        let sign = if metric.is_higher_better() { -1.0 } else { 1.0 };
        for PeriodBadness { period, badness } in periods {
            if limit.is_exceeded_by(badness) {
                let [value, usual] = [badness, limit.median].map(|it| libm::exp(sign * it));
                let (pair, metric) = (file.periods[period].pair, metric.clone());
                by_period.entry(period).or_insert(Outlier { pair, metric, value, usual });
            }
        }
    }
    VariantOutliers { variant, period_count, outliers: by_period.into_values().collect() }
}

pub(super) fn find_outlying_periods(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<ExperimentCaveat> {
    let all = (0..file.variants.len()).map(|variant| find_outliers(file, compared, variant));
    let found = Vec::from_iter(all.filter(|variant| !variant.outliers.is_empty()));
    (!found.is_empty()).then_some(ExperimentCaveat::Outliers(found))
}

/// Minimum number of periods that must follow each variant for a carryover test.
const MIN_PERIODS_PER_PREDECESSOR: usize = 4;
/// A carryover effect is reported if the t statistic exceeds this. With ten periods, that happens
/// by chance in about one of 500 comparisons.
const MIN_CARRYOVER_T_STATISTIC: f64 = 4.0;

/// Whether periods after one variant are slower than periods after another, whatever they run.
pub(super) fn find_carryover(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<ExperimentCaveat> {
    for metric in primary_metrics(&file.margins) {
        for variant in 1..file.variants.len() {
            let residuals = residuals_by_predecessor(file, compared, &metric, variant);
            let Some(effect) = significant_carryover(&residuals, metric.log_margin()) else {
                continue;
            };
            let (slow, fast) = if effect > 0.0 { (variant, 0) } else { (0, variant) };
            return Some(ExperimentCaveat::Carryover { slow, fast, metric });
        }
    }
    None
}

/// How much worse each period is than the median of its own variant: for the periods after the
/// first variant, and for those after `variant`.
fn residuals_by_predecessor(
    file: &ExperimentFile,
    compared: &VariantComparisons,
    metric: &Metric,
    variant: usize,
) -> Sides<Vec<f64>> {
    let variant_before =
        |index: usize| Some(file.periods.get(index.checked_sub(1)?)?.variant as usize);
    let mut residuals = Sides::<Vec<f64>>::default();
    for follower in [0, variant] {
        let periods = list_badness(compared, metric, follower);
        let center = upper_median(periods.iter().map(|period| period.badness)).unwrap_or_default();
        for PeriodBadness { period, badness } in periods {
            match variant_before(period) {
                Some(0) => residuals.baseline.push(badness - center),
                Some(before) if before == variant => residuals.candidate.push(badness - center),
                _ => {}
            }
        }
    }
    residuals
}

/// The candidate's mean residual minus the baseline's, if that exceeds the noise and the margin.
fn significant_carryover(residuals: &Sides<Vec<f64>>, log_margin: f64) -> Option<f64> {
    if residuals.iter().any(|side| side.len() < MIN_PERIODS_PER_PREDECESSOR) {
        return None;
    }
    let Sides { baseline: a, candidate: b } = residuals;
    let (mean_a, variance_a) = (arithmetic_mean(a), sample_variance(a));
    let (mean_b, variance_b) = (arithmetic_mean(b), sample_variance(b));
    let standard_error = (variance_a / a.len() as f64 + variance_b / b.len() as f64).sqrt();
    let effect = mean_b - mean_a;
    let is_beyond_noise =
        standard_error > 0.0 && effect.abs() > MIN_CARRYOVER_T_STATISTIC * standard_error;
    (is_beyond_noise && effect.abs() > log_margin).then_some(effect)
}

//! Detects periods that are much worse than the others of their variant. The estimates are robust,
//! so a variant that stalls in two of ten periods would otherwise go unnoticed.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_stats::descriptive::{arithmetic_mean, sample_variance, upper_median};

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

/// The first metric in which a period is much worse than the others of its variant.
struct Outlier {
    metric: Metric,
    badness: f64,
    usual_badness: f64,
}

impl Outlier {
    /// `read p50 300 ms instead of 41.0 ms`.
    fn describe(&self) -> String {
        let format_badness = |badness: f64| match self.metric.is_higher_better() {
            true => {
                format!("{}/s", format_three_significant_digits(libm::exp(-badness)))
            }
            false => Micros(libm::exp(badness) as u64).to_string(),
        };
        let name = &self.metric.name;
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
    for metric in primary_metrics(&MetricMargins::default()) {
        // A median across groups of clients jumps between them from one period to the next.
        if compared.judged.iter().any(|variant| variant.is_split_by_clients(&metric)) {
            continue;
        }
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

/// Minimum number of periods that must follow each variant for a carryover test.
const MIN_PERIODS_PER_PREDECESSOR: usize = 4;
/// A carryover effect is reported if the t statistic exceeds this. With ten periods, that happens
/// by chance in about one of 500 comparisons.
const MIN_CARRYOVER_T_STATISTIC: f64 = 4.0;

/// A note if periods after one variant are slower than periods after another, whatever they run.
pub(super) fn carryover_effect_note(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    for metric in primary_metrics(&file.margins) {
        for variant in 1..file.variants.len() {
            let residuals = residuals_by_predecessor(file, compared, &metric, variant);
            let Some(effect) = significant_carryover(&residuals, metric.log_margin()) else {
                continue;
            };
            let first = &file.variants[0].name;
            let other = &file.variants[variant].name;
            let (slow, fast) = if effect > 0.0 { (other, first) } else { (first, other) };
            return Some(format!(
                "Periods after “{slow}” are worse than periods after “{fast}” ({}). Use a longer \
                 settle time, or for `fwit ab`, --one-at-a-time.",
                metric.name
            ));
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

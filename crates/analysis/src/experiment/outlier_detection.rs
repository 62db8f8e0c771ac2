//! Detects outlier periods within a variant, and carryover effects from one period to the next. The
//! estimates are robust, so a variant that stalls in two of ten periods would otherwise go
//! unnoticed.

use fwit_quantities::units::Micros;
use fwit_stats::error::mean_and_variance;

use super::compare::VariantComparisons;
use super::format::ExperimentFile;
use super::metrics::median;
use super::metrics::{PeriodMetricSelector, primary_metrics};

/// A period is an outlier if its value is worse than the variant's median by more than this many
/// standard deviations (estimated from the median absolute deviation) …
const MIN_OUTLIER_DEVIATIONS: f64 = 5.0;
/// … and by at least this factor.
const MIN_OUTLIER_FACTOR: f64 = 1.5;
/// Minimum number of periods that must follow each variant for a carryover test.
const MIN_PERIODS_PER_PREDECESSOR: usize = 4;
/// A carryover effect is reported if the t statistic exceeds this. With ten periods, that happens
/// by chance in about one of 500 comparisons.
const MIN_CARRYOVER_T_STATISTIC: f64 = 4.0;

/// The logarithms of a metric in a variant's included periods, each with its index in the file. The
/// sign is chosen so that higher is worse.
fn log_values_higher_is_worse(
    compared: &VariantComparisons,
    selector: &PeriodMetricSelector,
    variant: usize,
) -> Vec<(usize, f64)> {
    let indexes = compared.pairs.iter().filter_map(|pair| pair.get(variant).copied());
    let sign = if *selector == PeriodMetricSelector::Throughput { -1.0 } else { 1.0 };
    let value = |index: usize| {
        Some((
            index,
            sign * libm::log(selector.value_in_period(compared.period_metrics.get(index)?)?),
        ))
    };
    indexes.filter_map(value).collect()
}

/// Returns the median of values from [`log_values_higher_is_worse`], and the values that are much
/// worse.
pub(super) fn median_and_outliers(values: &[(usize, f64)]) -> (f64, Vec<(usize, f64)>) {
    let center = median(values.iter().map(|(_, v)| *v).collect());
    let spread = 1.4826 * median(values.iter().map(|(_, v)| (v - center).abs()).collect());
    let limit = center + (MIN_OUTLIER_DEVIATIONS * spread).max(libm::log(MIN_OUTLIER_FACTOR));
    (center, values.iter().copied().filter(|(_, value)| *value > limit).collect())
}

/// Names the outlier periods of each variant.
pub(super) fn outlier_period_note(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    let variant_note = |variant: usize| {
        let mut found: Vec<(usize, String)> = Vec::new();
        let mut all = 0;
        for selector in primary_metrics() {
            let values = log_values_higher_is_worse(compared, &selector, variant);
            all = all.max(values.len());
            let (center, worse) = median_and_outliers(&values);
            for (index, value) in worse {
                if found.iter().all(|(known, _)| *known != index) {
                    found.push((index, describe_outlier(&selector, value, center)));
                }
            }
        }
        found.sort_by_key(|(index, _)| *index);
        let pairs: Vec<String> = found
            .iter()
            .filter_map(|(index, description)| {
                Some(format!("pair {} ({description})", file.periods.get(*index)?.pair + 1))
            })
            .collect();
        let name = &file.variants.get(variant)?.name;
        (!pairs.is_empty()).then(|| {
            format!(
                "{} of {all} periods of “{name}” were much worse than its others: {}.",
                pairs.len(),
                pairs.join(", ")
            )
        })
    };
    (0..file.variants.len()).filter_map(variant_note).reduce(|notes, note| notes + " " + &note)
}

/// "read p50 300 ms instead of 41.0 ms".
fn describe_outlier(selector: &PeriodMetricSelector, value: f64, center: f64) -> String {
    let name = selector.to_metric(&super::format::MetricMargins::default()).name;
    let [value, center] = [value, center].map(|log| match selector {
        PeriodMetricSelector::Throughput => {
            format!(
                "{}/s",
                fwit_quantities::units::format_three_significant_digits(libm::exp(-log))
            )
        }
        _ => Micros(libm::exp(log) as u64).to_string(),
    });
    format!("{name} {value} instead of {center}")
}

/// A note if periods after one variant are slower than periods after another, whatever they run.
pub(super) fn carryover_effect_note(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    // The variant of the period before the one at this index.
    let before = |index: usize| Some(file.periods.get(index.checked_sub(1)?)?.variant as usize);
    for selector in primary_metrics() {
        for variant in 1..file.variants.len() {
            let mut after: [Vec<f64>; 2] = Default::default();
            for follower in [0, variant] {
                let values = log_values_higher_is_worse(compared, &selector, follower);
                let groups = [0, variant].map(|first| -> Vec<f64> {
                    let follows = values.iter().filter(|(index, _)| before(*index) == Some(first));
                    follows.map(|(_, value)| *value).collect()
                });
                let center = median(values.iter().map(|(_, v)| *v).collect());
                for (all, group) in after.iter_mut().zip(groups) {
                    all.extend(group.into_iter().map(|value| value - center));
                }
            }
            let [(a, var_a), (b, var_b)] = after.each_ref().map(|v| mean_and_variance(v));
            let error = (var_a / after[0].len() as f64 + var_b / after[1].len() as f64).sqrt();
            let margin = selector.to_metric(&file.margins).log_margin();
            let enough = after.iter().all(|group| group.len() >= MIN_PERIODS_PER_PREDECESSOR);
            if enough
                && error > 0.0
                && (b - a).abs() > MIN_CARRYOVER_T_STATISTIC * error
                && (b - a).abs() > margin
            {
                let name =
                    |variant: usize| file.variants.get(variant).map_or("", |variant| &variant.name);
                let (slow, fast) =
                    if b > a { (name(variant), name(0)) } else { (name(0), name(variant)) };
                return Some(format!(
                    "Periods after “{slow}” are worse than periods after “{fast}” ({}). Use a longer settle time, or for \
                     `fwit ab`, --one-at-a-time.",
                    selector.to_metric(&file.margins).name
                ));
            }
        }
    }
    None
}

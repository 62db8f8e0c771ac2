//! Detects that a period is worse because of the variant that ran before it.

use fwit_quantities::sides::Sides;
use fwit_stats::descriptive::{arithmetic_mean, sample_variance, upper_median};

use super::{PeriodBadness, list_badness};
use crate::experiment::compare::VariantComparisons;
use crate::experiment::format::ExperimentFile;
use crate::experiment::metrics::{PeriodMetricSelector, primary_metrics};

/// Minimum number of periods that must follow each variant for a carryover test.
const MIN_PERIODS_PER_PREDECESSOR: usize = 4;
/// A carryover effect is reported if the t statistic exceeds this. With ten periods, that happens
/// by chance in about one of 500 comparisons.
const MIN_CARRYOVER_T_STATISTIC: f64 = 4.0;

/// A note if periods after one variant are slower than periods after another, whatever they run.
pub(in crate::experiment) fn carryover_effect_note(
    file: &ExperimentFile,
    compared: &VariantComparisons,
) -> Option<String> {
    for selector in primary_metrics() {
        let metric = selector.to_metric(&file.margins);
        for variant in 1..file.variants.len() {
            let residuals = residuals_by_predecessor(file, compared, &selector, variant);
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
    selector: &PeriodMetricSelector,
    variant: usize,
) -> Sides<Vec<f64>> {
    let variant_before =
        |index: usize| Some(file.periods.get(index.checked_sub(1)?)?.variant as usize);
    let mut residuals = Sides::<Vec<f64>>::default();
    for follower in [0, variant] {
        let periods = list_badness(compared, selector, follower);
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

//! An anytime-valid test that can be evaluated after every pair: a sign-flip e-process.
//!
//! If the variants don't differ, and a fair coin decides which one runs first, a pair's log ratio
//! is as likely to be `x` as `-x`, whatever the earlier pairs were. Each factor `exp(lambda x) /
//! cosh(lambda x)` then has a mean of at most 1, and the probability that their product over the
//! pairs ever exceeds `1 / alpha` is at most `alpha` (Ville's inequality). So interim analyses,
//! early stopping and adding pairs don't increase the error rate.
//!
//! The e-value is the mean of such products for both signs and three values of `lambda`. `x` is the
//! log ratio divided by the root mean square of the earlier ones (the first one is divided by the
//! margin). So that a single outlier can't dominate the result, `|x|` is at most 2, and the earlier
//! log ratios are winsorized at three times their median magnitude.
//!
//! Sources: Ramdas, Grünwald, Vovk and Shafer, "Game-theoretic statistics and safe anytime-valid
//! inference", Statistical Science 38, 2023; de la Peña, Ann. Probab. 27, 1999, for the factor.

use super::error::{StatsError, require_enough_finite_values, require_in_range};
use super::paired::LogRatioInterval;

/// The values of `lambda` that are averaged.
const LAMBDAS: [f64; 3] = [0.5, 1.0, 2.0];

/// The largest magnitude of `x`.
const MAX_SCALED_LOG_RATIO: f64 = 2.0;
/// Earlier log ratios are winsorized at this multiple of their median magnitude.
const WINSORIZE_MEDIAN_MULTIPLE: f64 = 3.0;

/// The direction of the alternative hypothesis.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AlternativeHypothesis {
    TwoSided,
    Greater,
    Less,
}

/// ln of the e-value against "no difference" after each pair. The log ratios are in the order in
/// which they were measured. The first one is divided by `first_scale`, for example the margin.
/// There is a difference if the result has ever reached `ln(1 / alpha)`.
///
/// # Errors
/// A log ratio that is not finite, or a scale that is not positive.
pub(crate) fn log_e_values_for_difference(
    log_ratios: &[f64],
    first_scale: f64,
) -> Result<Vec<f64>, StatsError> {
    validate_inputs(log_ratios, first_scale)?;
    Ok(log_wealth_process(log_ratios.iter().copied(), first_scale, AlternativeHypothesis::TwoSided)
        .collect())
}

/// ln of the e-value against "the difference is at least as large as the margin", in either
/// direction, after each pair. It is the smaller of the two one-sided values.
pub(crate) fn log_e_values_for_equivalence(
    log_ratios: &[f64],
    margin: f64,
) -> Result<Vec<f64>, StatsError> {
    validate_inputs(log_ratios, margin)?;
    let one_sided = |edge: f64, alternative| {
        let shifted = log_ratios.iter().map(move |d| d - edge);
        log_wealth_process(shifted, margin, alternative)
    };
    Ok(one_sided(margin, AlternativeHypothesis::Less)
        .zip(one_sided(-margin, AlternativeHypothesis::Greater))
        .map(|(a, b)| a.min(b))
        .collect())
}

/// The largest log e-value, or 0 if there is none or all are negative.
pub(crate) fn max_log_e_value(log_e: &[f64]) -> f64 {
    log_e.iter().copied().fold(0.0, f64::max)
}

/// A confidence interval for the true log ratio with coverage `1 - alpha` at all times
/// simultaneously (a confidence sequence). It contains every difference whose e-value never reached
/// `1 / alpha`. `None` while there are too few pairs for an interval.
pub(crate) fn anytime_valid_interval(
    log_ratios: &[f64],
    first_scale: f64,
    alpha: f64,
) -> Result<Option<LogRatioInterval>, StatsError> {
    /// Number of steps in the search for a bound, from far outside to the mean.
    const GRID_STEPS: i32 = 400;
    validate_inputs(log_ratios, first_scale)?;
    require_in_range("the error rate", alpha, 1e-9, 0.5)?;
    let threshold = -libm::log(alpha);
    let rejects = |true_value: f64| {
        let shifted = log_ratios.iter().map(|d| d - true_value);
        log_wealth_process(shifted, first_scale, AlternativeHypothesis::TwoSided)
            .any(|log| log >= threshold)
    };
    let n = log_ratios.len().max(1) as f64;
    let mean = log_ratios.iter().sum::<f64>() / n;
    let far = log_ratios.iter().map(|d| (d - mean).abs()).fold(first_scale, f64::max) * 20.0;
    let find_bound = |direction: f64| {
        let grid_point = |step: i32| {
            // The steps are smaller near the mean.
            let share = f64::from(step) / f64::from(GRID_STEPS);
            mean + direction * far * share * share
        };
        if !rejects(grid_point(GRID_STEPS)) {
            return None;
        }
        let inside = (0..GRID_STEPS).rev().find(|step| !rejects(grid_point(*step)))?;
        let mut accepted = grid_point(inside);
        let mut rejected = grid_point(inside + 1);
        for _ in 0..40 {
            let middle = f64::midpoint(accepted, rejected);
            if rejects(middle) { rejected = middle } else { accepted = middle }
        }
        Some(rejected)
    };
    let low = find_bound(-1.0);
    let high = find_bound(1.0);
    Ok(low.zip(high).map(|(low, high)| LogRatioInterval { low, high, coverage: 1.0 - alpha }))
}

fn validate_inputs(log_ratios: &[f64], first_scale: f64) -> Result<(), StatsError> {
    require_enough_finite_values("e-process", log_ratios, 0)?;
    require_in_range("the first pair's scale", first_scale, f64::MIN_POSITIVE, f64::MAX)
}

/// The root mean square of sorted magnitudes, winsorized at [`WINSORIZE_MEDIAN_MULTIPLE`] times
/// their median.
fn winsorized_rms(magnitudes: &[f64]) -> f64 {
    let cap = WINSORIZE_MEDIAN_MULTIPLE
        * magnitudes.get(magnitudes.len() / 2).copied().unwrap_or_default();
    let squares: f64 = magnitudes.iter().map(|size| size.min(cap).powi(2)).sum();
    (squares / magnitudes.len() as f64).sqrt()
}

/// ln of the mean of the products, after each value.
fn log_wealth_process(
    values: impl Iterator<Item = f64>,
    first_scale: f64,
    alternative: AlternativeHypothesis,
) -> impl Iterator<Item = f64> {
    let signs: &[f64] = match alternative {
        AlternativeHypothesis::TwoSided => &[1.0, -1.0],
        AlternativeHypothesis::Greater => &[1.0],
        AlternativeHypothesis::Less => &[-1.0],
    };
    let bets: Vec<f64> =
        signs.iter().flat_map(|sign| LAMBDAS.map(|lambda| sign * lambda)).collect();
    let mut logs = vec![0.0_f64; bets.len()];
    // The magnitudes of the earlier values, sorted.
    let mut magnitudes: Vec<f64> = Vec::new();
    values.map(move |value| {
        let scale = if magnitudes.is_empty() { first_scale } else { winsorized_rms(&magnitudes) };
        // After only zeros, any other value is infinitely large.
        let x = if value == 0.0 {
            0.0
        } else {
            (value / scale).clamp(-MAX_SCALED_LOG_RATIO, MAX_SCALED_LOG_RATIO)
        };
        for (log, bet) in logs.iter_mut().zip(&bets) {
            // exp(t) / cosh(t) = 2 / (1 + exp(-2 t))
            let t = (bet * x).clamp(-300.0, 300.0);
            *log += std::f64::consts::LN_2 - libm::log1p(libm::exp(-2.0 * t));
        }
        let position = magnitudes.partition_point(|size| *size < value.abs());
        magnitudes.insert(position, value.abs());
        let max_log = logs.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        let sum: f64 = logs.iter().map(|log| libm::exp(log - max_log)).sum();
        max_log + libm::log(sum / logs.len() as f64)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    fn normal_sample(seed: u64, n: usize, mean: f64, sd: f64) -> Vec<f64> {
        let mut s = RandomStream::new(seed, "e-process", 0);
        (0..n).map(|_| mean + sd * s.standard_normal()).collect()
    }

    #[test]
    fn matches_closed_form_values() {
        // With one value as large as the margin, the mean of exp(t) / cosh(t) over both signs is 1.
        assert!(log_e_values_for_difference(&[0.05], 0.05).unwrap()[0].abs() < 1e-12);
        assert_eq!(log_e_values_for_difference(&[], 0.05), Ok(Vec::new()));
        // With two values, both are 1 after scaling.
        let factor = |t: f64| 2.0 / (1.0 + (-2.0 * t).exp());
        let product = |t: f64| factor(t).powi(2);
        let six: f64 = LAMBDAS.iter().map(|l| product(*l) + product(-l)).sum();
        assert!(
            (log_e_values_for_difference(&[0.05, 0.05], 0.05).unwrap()[1] - (six / 6.0).ln()).abs()
                < 1e-12
        );
        assert!(
            log_e_values_for_difference(&[f64::NAN], 0.05).is_err()
                && log_e_values_for_difference(&[0.1], 0.0).is_err()
        );
        assert!(log_e_values_for_difference(&[0.0, 0.0, 1.0], 0.05).unwrap()[2].is_finite());
    }

    /// 2,000 experiments without a difference but with drift, evaluated 40 times each, with random
    /// orders.
    #[test]
    fn optional_stopping_keeps_the_error_rate() {
        let mut random_order = RandomStream::new(3, "coins", 0);
        let ever = (0..2_000).filter(|seed| {
            let steady = normal_sample(*seed, 40, 0.0, 0.03);
            let d: Vec<f64> = steady
                .iter()
                .map(|e| if random_order.uniform_below(2) == 1 { 0.02 + e } else { -0.02 - e })
                .collect();
            max_log_e_value(&log_e_values_for_difference(&d, 0.05).unwrap()) >= 20.0_f64.ln()
        });
        // At most 5 %, but at least 0.5 %, because a test that never finds anything has no power.
        let ever = ever.count();
        assert!((10..=100).contains(&ever), "{ever}");
    }

    #[test]
    fn a_difference_is_found_and_a_small_one_is_equivalent() {
        let found = |n: usize, threshold: f64| {
            let is_found = |seed| {
                max_log_e_value(
                    &log_e_values_for_difference(&normal_sample(seed, n, 0.06, 0.05), 0.05)
                        .unwrap(),
                ) >= threshold.ln()
            };
            (0..200).filter(|seed| is_found(*seed)).count()
        };
        // With 1.2 standard deviations, 89 % are found within 20 pairs, according to an independent
        // simulation.
        assert_eq!(found(8, 100.0), 0);
        assert!((150..=195).contains(&found(20, 100.0)), "{}", found(20, 100.0));
        let last = |d: &[f64]| max_log_e_value(&log_e_values_for_equivalence(d, 0.05).unwrap());
        let same = |seed| last(&normal_sample(seed, 30, 0.0, 0.02));
        assert!((0..100).filter(|s| same(*s) >= 100.0_f64.ln()).count() > 95);
        let at_margin = |seed| last(&normal_sample(seed, 30, 0.05, 0.02));
        assert!((0..400).filter(|s| at_margin(*s) >= 20.0_f64.ln()).count() <= 32);
    }

    #[test]
    fn the_interval_and_the_e_value_agree() {
        for seed in 0..60 {
            let d = normal_sample(seed, 20, 0.03, 0.05);
            let ever =
                max_log_e_value(&log_e_values_for_difference(&d, 0.05).unwrap()) >= 20.0_f64.ln();
            let i = anytime_valid_interval(&d, 0.05, 0.05).unwrap().unwrap();
            assert_eq!(i.excludes_zero(), ever, "{seed}: {i:?}");
        }
        // Five pairs are not enough for an interval.
        assert_eq!(anytime_valid_interval(&normal_sample(1, 5, 0.03, 0.05), 0.05, 0.05), Ok(None));
    }

    #[test]
    fn interval_has_anytime_valid_coverage() {
        let missed = (0..300).filter(|seed| {
            let d = normal_sample(1_000 + seed, 25, 0.1, 0.05);
            let i = anytime_valid_interval(&d, 0.05, 0.05).unwrap();
            i.is_some_and(|i| !(i.low..=i.high).contains(&0.1))
        });
        assert!(missed.count() <= 15);
    }
}

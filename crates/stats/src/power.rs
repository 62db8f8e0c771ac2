//! Calculates how many pairs an experiment needs.
//!
//! The number is for a given true difference: with that many pairs, four of five experiments report
//! the difference. The significance level is the one for a difference in one of several metrics.
//! The planned difference is larger than the margin. If it were equal to the margin, no number of
//! pairs could reliably show that the difference is larger than the margin.

use crate::distributions::{chi2_quantile, normal_quantile};
use crate::error::{StatsError, require_in_range};

/// The effect size that the number of pairs is planned for, as a multiple of the margin.
pub(crate) const PLANNED_EFFECT_IN_MARGINS: f64 = 1.5;
/// The probability that an experiment reports this difference.
const TARGET_POWER: f64 = 0.8;

/// The number of pairs needed, based on the spread so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequiredPairs {
    /// Total number of pairs if the true spread equals the observed one.
    pub pairs: u64,
    /// Total number of pairs if the true spread is at its upper 80 % confidence limit. With few
    /// pairs, this limit is far above the observed spread.
    pub upper_bound: u64,
}

/// The total number of pairs needed to report a true log ratio of `effect` with probability 0.8 at
/// the two-sided `alpha`. `sd` is the standard deviation of the log ratios, estimated with `df`
/// degrees of freedom. `min_pairs` is the minimum number of pairs for reporting any difference.
///
/// The formula is the normal approximation with Guenther's correction for the t-distribution,
/// `((z(1 - alpha / 2) + z(0.8)) sd / effect)^2 + z(1 - alpha / 2)^2 / 2`. Using an upper limit of
/// `sd` instead of its estimate is Browne's method.
///
/// Sources: Guenther, Amer. Statist. 35, 1981; Browne, Statist. Med. 14, 1995.
///
/// # Errors
/// If `sd` is negative or not finite, `effect` is not positive, `alpha` is outside (0, 1), or `df`
/// is 0.
pub fn pairs_needed(
    sd: f64,
    df: usize,
    effect: f64,
    alpha: f64,
    min_pairs: u64,
) -> Result<RequiredPairs, StatsError> {
    require_in_range("the standard deviation of the pairs", sd, 0.0, f64::MAX)?;
    require_in_range("the difference to be seen", effect, f64::MIN_POSITIVE, f64::MAX)?;
    require_in_range("the level", alpha, 1e-12, 1.0 - 1e-12)?;
    require_in_range("the degrees of freedom", df as f64, 1.0, f64::MAX)?;
    let z = normal_quantile(1.0 - alpha / 2.0);
    let pairs_for = |sd: f64| {
        let root = (z + normal_quantile(TARGET_POWER)) * sd / effect;
        ((root * root + z * z / 2.0 - 1e-9).ceil() as u64).max(min_pairs)
    };
    let df = df as f64;
    let upper = sd * (df / chi2_quantile(1.0 - TARGET_POWER, df)).sqrt();
    Ok(RequiredPairs { pairs: pairs_for(sd), upper_bound: pairs_for(upper) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_reference_values() {
        // (1.959964 + 0.841621)^2 (0.05 / 0.07)^2 + 1.92 = 5.92; at 0.01: 7.05 + 3.32 = 9.28.
        let needed = |level| pairs_needed(0.05, 8, 0.07, level, 6).unwrap();
        assert_eq!((needed(0.05).pairs, needed(0.01).pairs), (6, 10));
        // The upper limit of `sd` is 1.3197 times `sd`, so 11.68 (0.9427)^2 ... + 3.32.
        assert_eq!(needed(0.01).upper_bound, 14);
    }

    #[test]
    fn small_pilot_gives_high_upper_bound_and_invalid_input_fails() {
        let pilot = pairs_needed(0.03, 1, 0.07, 0.01, 8).unwrap();
        assert!(pilot.pairs == 8 && pilot.upper_bound > 30, "{pilot:?}");
        assert_eq!(
            pairs_needed(0.0, 1, 0.05, 0.05, 6),
            Ok(RequiredPairs { pairs: 6, upper_bound: 6 })
        );
        assert!(pairs_needed(f64::NAN, 1, 0.05, 0.05, 6).is_err());
        assert!(pairs_needed(0.1, 0, 0.05, 0.05, 6).is_err());
        assert!(pairs_needed(0.1, 1, 0.0, 0.05, 6).is_err());
    }
}

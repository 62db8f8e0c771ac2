//! Tests whether a series drifts: the Mann-Kendall test, and Theil and Sen's slope.

use crate::descriptive::{median_of_sorted, sorted_copy};
use crate::distributions::normal_cdf;
use crate::error::{StatsError, require_enough_finite_values};

/// A trend test with its slope.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct MannKendallTrend {
    /// Number of rising pairs minus number of falling pairs.
    pub s: i64,
    /// Variance of S without a trend, corrected for ties.
    pub variance: f64,
    /// S in standard deviations, with continuity correction.
    pub z: f64,
    /// Two-sided p-value.
    pub p: f64,
    /// Theil-Sen slope: change per step of the series, in its unit.
    pub slope: f64,
    /// The slope divided by the median of the values, per step; NaN for a median of 0.
    pub relative_slope: f64,
}

impl MannKendallTrend {
    /// Whether |z| is above 1.96.
    pub fn is_significant(&self) -> bool {
        self.z.abs() > 1.96
    }
}

/// Tests a series in time order for a steady rise or fall. It takes quadratic time, which is fine
/// for the periods of an experiment. Thin out series of more than a few thousand values.
///
/// Sources: Mann, Econometrica 13, 1945; Kendall, *Rank Correlation Methods*; Sen, JASA 63, 1968.
pub fn mann_kendall_test(x: &[f64]) -> Result<MannKendallTrend, StatsError> {
    require_enough_finite_values("Mann-Kendall drift test", x, 4)?;
    let n = x.len();
    let mut s = 0_i64;
    let mut slopes = Vec::with_capacity(n * (n - 1) / 2);
    for i in 0..n {
        for j in i + 1..n {
            let rise = x[j] - x[i];
            s += i64::from(rise > 0.0) - i64::from(rise < 0.0);
            slopes.push(rise / (j - i) as f64);
        }
    }
    slopes.sort_unstable_by(f64::total_cmp);
    let sorted = sorted_copy(x);
    let term = |t: f64| t * (t - 1.0) * (2.0 * t + 5.0);
    let ties: f64 = sorted.chunk_by(|a, b| a == b).map(|c| term(c.len() as f64)).sum();
    let variance = (term(n as f64) - ties) / 18.0;
    let z = if variance > 0.0 { (s - s.signum()) as f64 / variance.sqrt() } else { 0.0 };
    let slope = median_of_sorted(&slopes);
    let median = median_of_sorted(&sorted);
    let relative_slope = if median == 0.0 { f64::NAN } else { slope / median };
    Ok(MannKendallTrend {
        s,
        variance,
        z,
        p: (2.0 * normal_cdf(-z.abs())).min(1.0),
        slope,
        relative_slope,
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::reference_values::{as_f64, as_f64_list, assert_close, load_reference_values};

    #[test]
    fn matches_reference_values() {
        let v = &load_reference_values()["mann_kendall"];
        let d = mann_kendall_test(&as_f64_list(&v["x"])).unwrap();
        assert_eq!((d.s, d.variance, d.is_significant()), (33, 125.0, true));
        assert_close(
            &[d.z, d.p, d.slope],
            &[as_f64(&v["Z"]), as_f64(&v["p"]), as_f64(&v["theil_sen"])],
            1e-6,
        );
    }

    #[test]
    fn equal_values_do_not_drift() {
        let d = mann_kendall_test(&[5.0; 6]).unwrap();
        assert_eq!((d.s, d.z, d.p, d.slope), (0, 0.0, 1.0, 0.0));
        assert!(mann_kendall_test(&[1.0, 2.0, 3.0]).is_err());
    }

    proptest! {
        #[test]
        fn reversing_the_series_flips_the_sign(x in prop::collection::vec(-100.0_f64..100.0, 4..40)) {
            let back: Vec<f64> = x.iter().rev().copied().collect();
            let a = mann_kendall_test(&x).unwrap();
            let b = mann_kendall_test(&back).unwrap();
            prop_assert!(a.s == -b.s && (a.slope + b.slope).abs() < 1e-9 && (a.z + b.z).abs() < 1e-12);
        }
    }
}

//! Probability distributions.
//!
//! This code uses `libm` instead of a statistics crate. Those crates call the platform's logarithm
//! and exponential, which differ in the last bits between native code and WebAssembly, and such a
//! difference could change a verdict.
//!
//! The relative error is about 1e-13 for parameters up to 1e6.

mod beta;
mod binomial;
mod chi_squared;
mod normal;
mod student;

pub use beta::{beta_quantile, regularized_incomplete_beta};
pub use binomial::{binomial_cdf, clopper_pearson_interval};
pub use chi_squared::{chi2_quantile, chi2_upper_tail};
pub use normal::{normal_cdf, normal_quantile};
pub use student::{t_cdf, t_quantile};

#[cfg(test)]
mod tests {
    use libm::exp;
    use proptest::prelude::*;

    use super::*;

    fn assert_near(a: f64, b: f64, tolerance: f64) {
        assert!((a - b).abs() <= tolerance, "{a} is not {b}");
    }

    #[test]
    fn values_known_in_closed_form() {
        assert_near(regularized_incomplete_beta(2.0, 2.0, 1.0 / 3.0), 7.0 / 27.0, 1e-14);
        assert_near(regularized_incomplete_beta(1.0, 5.0, 0.3), 1.0 - 0.7_f64.powi(5), 1e-14);
        assert_near(regularized_incomplete_beta(0.5, 0.5, 0.5), 0.5, 1e-14);
        assert_near(t_cdf(1.0, 1.0), 0.75, 1e-14); // Cauchy
        assert_near(t_cdf(2.0, 2.0), 0.5 + 2.0 / (2.0 * 6.0_f64.sqrt()), 1e-14);
        assert_near(chi2_upper_tail(3.0, 2.0), exp(-1.5), 1e-14);
        assert_near(chi2_upper_tail(30.0, 2.0), exp(-15.0), 1e-20);
        assert_near(chi2_upper_tail(7.814_727_903_251_178, 3.0), 0.05, 1e-12);
        assert_near(normal_cdf(1.959_963_984_540_054), 0.975, 1e-15);
        assert_near(normal_quantile(0.975), 1.959_963_984_540_054, 1e-14);
        assert_near(normal_quantile(1e-20), -9.262_340_089_798_408, 1e-12);
        assert_near(t_quantile(0.975, 9.0), 2.262_157_162_798_205, 1e-12);
        assert_near(
            regularized_incomplete_beta(1000.5, 20_000.2, 0.05),
            0.944_083_109_655_432_5,
            1e-10,
        );
        assert_near(t_cdf(-5.0, 9.0), 0.000_369_483_954_901_621_3, 1e-14);
        assert_near(binomial_cdf(2, 5, 0.5), 0.5, 1e-14);
        assert_near(binomial_cdf(39, 100, 0.5), 0.017_600_100_108_852_4, 1e-12);
    }

    #[test]
    fn chi2_quantile_matches_reference_values() {
        // scipy.stats.chi2.ppf(0.2, [1, 8, 18])
        for (df, quantile) in [(1.0, 0.064_184_8), (8.0, 4.593_574), (18.0, 12.856_953)] {
            assert!((chi2_quantile(0.2, df) - quantile).abs() < 1e-5, "{df}");
        }
    }

    #[test]
    fn invalid_arguments_give_nan_and_huge_ones_terminate() {
        assert!(
            regularized_incomplete_beta(0.0, 1.0, 0.5).is_nan()
                && regularized_incomplete_beta(1.0, f64::INFINITY, 0.5).is_nan()
        );
        assert!(normal_quantile(1.5).is_nan() && t_quantile(0.0, 3.0).is_nan());
        assert!(chi2_upper_tail(-1.0, 3.0).is_nan() && chi2_upper_tail(1.0, f64::NAN).is_nan());
        assert!((0.0..=1.0).contains(&regularized_incomplete_beta(1e9, 1e9, 0.5)));
    }

    proptest! {
        #[test]
        fn beta_is_a_distribution(a in 0.05_f64..500.0, b in 0.05_f64..500.0, x in 0.0_f64..1.0, y in 0.0_f64..1.0) {
            let (low, high) = if x < y { (x, y) } else { (y, x) };
            prop_assert!(regularized_incomplete_beta(a, b, low) <= regularized_incomplete_beta(a, b, high) + 1e-12);
            prop_assert!((regularized_incomplete_beta(a, b, x) + regularized_incomplete_beta(b, a, 1.0 - x) - 1.0).abs() < 1e-10);
        }

        #[test]
        fn quantiles_invert_their_cdfs(p in 0.0001_f64..0.9999, df in 1.0_f64..100.0) {
            prop_assert!((normal_cdf(normal_quantile(p)) - p).abs() < 1e-13);
            prop_assert!((t_cdf(t_quantile(p, df), df) - p).abs() < 1e-11);
        }
    }
}

//! Probability distributions.
//!
//! This code uses `libm` instead of a statistics crate. Those crates call the platform's logarithm
//! and exponential, which differ in the last bits between native code and WebAssembly, and such a
//! difference could change a verdict.
//!
//! The relative error is about 1e-13 for parameters up to 1e6.

use libm::{erfc, exp, lgamma, log, log1p};

/// P(Z <= z) of the standard normal distribution.
pub(crate) fn normal_cdf(z: f64) -> f64 {
    0.5 * erfc(-z / core::f64::consts::SQRT_2)
}

/// Quantile of the standard normal distribution: negative infinity at 0, infinity at 1, NaN outside
/// [0, 1].
///
/// Source of the quantile: Wichura's AS 241 (Applied Statistics 37, 1988).
pub fn normal_quantile(p: f64) -> f64 {
    if !(0.0..=1.0).contains(&p) {
        return f64::NAN;
    }
    if p == 0.0 || p == 1.0 {
        return if p == 0.0 { f64::NEG_INFINITY } else { f64::INFINITY };
    }
    let q = p - 0.5;
    if q.abs() <= 0.425 {
        let r = 0.180_625 - q * q;
        return q * evaluate_rational_function(r, &CENTRE_NUMERATOR, &CENTRE_DENOMINATOR);
    }
    let r = (-log(if q < 0.0 { p } else { 1.0 - p })).sqrt();
    let z = if r <= 5.0 {
        evaluate_rational_function(r - 1.6, &TAIL_NUMERATOR, &TAIL_DENOMINATOR)
    } else {
        evaluate_rational_function(r - 5.0, &FAR_TAIL_NUMERATOR, &FAR_TAIL_DENOMINATOR)
    };
    if q < 0.0 { -z } else { z }
}

fn evaluate_rational_function(r: f64, numerator: &[f64; 8], denominator: &[f64; 8]) -> f64 {
    let horner = |c: &[f64; 8]| c.iter().rev().fold(0.0, |acc, k| acc * r + k);
    horner(numerator) / horner(denominator)
}

// Coefficients of AS 241 (PPND16), lowest power first.
const CENTRE_NUMERATOR: [f64; 8] = [
    3.387_132_872_796_366_5,
    133.141_667_891_784_38,
    1_971.590_950_306_551_3,
    13_731.693_765_509_46,
    45_921.953_931_549_87,
    67_265.770_927_008_7,
    33_430.575_583_588_13,
    2_509.080_928_730_122_7,
];
const CENTRE_DENOMINATOR: [f64; 8] = [
    1.0,
    42.313_330_701_600_91,
    687.187_007_492_057_9,
    5_394.196_021_424_751,
    21_213.794_301_586_597,
    39_307.895_800_092_71,
    28_729.085_735_721_943,
    5_226.495_278_852_545,
];
const TAIL_NUMERATOR: [f64; 8] = [
    1.423_437_110_749_683_5,
    4.630_337_846_156_546,
    5.769_497_221_460_691,
    3.647_848_324_763_204_5,
    1.270_458_252_452_368_4,
    0.241_780_725_177_450_6,
    0.022_723_844_989_269_184,
    7.745_450_142_783_414e-4,
];
const TAIL_DENOMINATOR: [f64; 8] = [
    1.0,
    2.053_191_626_637_759,
    1.676_384_830_183_803_8,
    0.689_767_334_985_1,
    0.148_103_976_427_480_08,
    0.015_198_666_563_616_457,
    5.475_938_084_995_345e-4,
    1.050_750_071_644_416_9e-9,
];
const FAR_TAIL_NUMERATOR: [f64; 8] = [
    6.657_904_643_501_103,
    5.463_784_911_164_114,
    1.784_826_539_917_291_3,
    0.296_560_571_828_504_87,
    0.026_532_189_526_576_124,
    0.001_242_660_947_388_078_4,
    2.711_555_568_743_487_6e-5,
    2.010_334_399_292_288_1e-7,
];
const FAR_TAIL_DENOMINATOR: [f64; 8] = [
    1.0,
    0.599_832_206_555_888,
    0.136_929_880_922_735_8,
    0.014_875_361_290_850_615,
    7.868_691_311_456_133e-4,
    1.846_318_317_510_054_8e-5,
    1.421_511_758_316_446e-7,
    2.044_263_103_389_939_8e-15,
];

/// P(X > x) of the chi-squared distribution with `df` degrees of freedom.
///
/// Source: incomplete gamma, DLMF 8.7.1 and 8.9.2.
pub(crate) fn chi2_upper_tail(x: f64, df: f64) -> f64 {
    if !(x >= 0.0 && df > 0.0) {
        return f64::NAN;
    }
    if x.is_infinite() {
        return 0.0;
    }
    let a = df / 2.0;
    let y = x / 2.0;
    if y == 0.0 {
        return 1.0;
    }
    let front = exp(a * log(y) - y - lgamma(a));
    if y < a + 1.0 {
        (1.0 - front * lower_gamma_series(a, y)).clamp(0.0, 1.0)
    } else {
        (front * upper_gamma_continued_fraction(a, y)).clamp(0.0, 1.0)
    }
}

/// The `p`-quantile of the chi-squared distribution.
pub(crate) fn chi2_quantile(p: f64, df: f64) -> f64 {
    let mut low = 0.0;
    let mut high = 10.0 * df + 10.0;
    for _ in 0..100 {
        let middle = f64::midpoint(low, high);
        if 1.0 - chi2_upper_tail(middle, df) < p { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// The lower incomplete gamma function divided by y^a exp(-y). It converges fast for y < a + 1.
fn lower_gamma_series(a: f64, y: f64) -> f64 {
    let mut term = 1.0 / a;
    let mut sum = 1.0 / a;
    let mut n = a;
    for _ in 0..100_000 {
        n += 1.0;
        term *= y / n;
        sum += term;
        if term < sum * 1e-16 {
            break;
        }
    }
    sum
}

/// The upper incomplete gamma function divided by y^a exp(-y), by Lentz's method. It converges fast
/// for y >= a + 1.
fn upper_gamma_continued_fraction(a: f64, y: f64) -> f64 {
    let mut b = y + 1.0 - a;
    let mut c = 1e300;
    let mut d = 1.0 / b;
    let mut h = d;
    for i in 1..100_000_u32 {
        let i = f64::from(i);
        let an = -i * (i - a);
        b += 2.0;
        d = 1.0 / (an * d + b);
        c = b + an / c;
        let step = d * c;
        h *= step;
        if (step - 1.0).abs() < 1e-15 {
            break;
        }
    }
    h
}

/// P(T <= t) of Student's t-distribution with `df` degrees of freedom (positive).
pub(crate) fn t_cdf(t: f64, df: f64) -> f64 {
    if t.is_infinite() {
        return if t > 0.0 { 1.0 } else { 0.0 };
    }
    // Near 0, the ratio df / (df + t^2) rounds to 1, so its complement is used there.
    let tail = if t * t < df {
        0.5 - 0.5 * regularized_incomplete_beta(0.5, df / 2.0, t * t / (df + t * t))
    } else {
        0.5 * regularized_incomplete_beta(df / 2.0, 0.5, df / (df + t * t))
    };
    if t > 0.0 { 1.0 - tail } else { tail }
}

/// Quantile of Student's t-distribution with `df` degrees of freedom, by bisection.
pub(crate) fn t_quantile(p: f64, df: f64) -> f64 {
    if !(p > 0.0 && p < 1.0 && df > 0.0) {
        return f64::NAN;
    }
    let (mut low, mut high) = (-1.0, 1.0);
    while t_cdf(low, df) > p && low > -1e200 {
        low *= 2.0;
    }
    while t_cdf(high, df) < p && high < 1e200 {
        high *= 2.0;
    }
    for _ in 0..200 {
        let middle = f64::midpoint(low, high);
        if middle <= low || middle >= high {
            break;
        }
        if t_cdf(middle, df) < p { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// P(B <= k) of the binomial distribution with `n` trials of probability `p`.
pub(crate) fn binomial_cdf(k: u64, n: u64, p: f64) -> f64 {
    if k >= n {
        return 1.0;
    }
    regularized_incomplete_beta((n - k) as f64, k as f64 + 1.0, 1.0 - p)
}

/// Clopper and Pearson's interval of the proportion `hits` / `trials`. Its coverage is at least
/// `level`.
pub fn clopper_pearson_interval(hits: u64, trials: u64, level: f64) -> [f64; 2] {
    let k = hits as f64;
    let rest = trials.saturating_sub(hits) as f64;
    let half = (1.0 - level) / 2.0;
    let low = if k > 0.0 { beta_quantile(k, rest + 1.0, half) } else { 0.0 };
    let high = if rest > 0.0 { beta_quantile(k + 1.0, rest, 1.0 - half) } else { 1.0 };
    [low, high]
}

/// Regularised incomplete beta function I_x(a, b), the distribution function of Beta(a, b) at `x`.
///
/// `x` is clamped to [0, 1]. The result is NaN if `a` or `b` is not positive and finite, or if `x`
/// is NaN.
///
/// Source: continued fraction of the incomplete beta, DLMF 8.17.22, by Lentz's method (Thompson and
/// Barnett 1986).
fn regularized_incomplete_beta(a: f64, b: f64, x: f64) -> f64 {
    if !(a > 0.0 && b > 0.0 && a.is_finite() && b.is_finite()) || x.is_nan() {
        return f64::NAN;
    }
    if x <= 0.0 {
        return 0.0;
    }
    if x >= 1.0 {
        return 1.0;
    }
    let front = exp(lgamma(a + b) - lgamma(a) - lgamma(b) + a * log(x) + b * log1p(-x));
    if x < (a + 1.0) / (a + b + 2.0) {
        (front * beta_continued_fraction(a, b, x) / a).clamp(0.0, 1.0)
    } else {
        (1.0 - front * beta_continued_fraction(b, a, 1.0 - x) / b).clamp(0.0, 1.0)
    }
}

fn beta_continued_fraction(a: f64, b: f64, x: f64) -> f64 {
    const TINY: f64 = 1e-300;
    let nonzero = |v: f64| if v.abs() < TINY { TINY } else { v };
    let mut c = 1.0;
    let mut d = 1.0 / nonzero(1.0 - (a + b) * x / (a + 1.0));
    let mut h = d;
    // The fraction converges in O(sqrt(max(a, b))) steps. The limit matters only for extremely
    // large parameters.
    for m in 1..20_000_u32 {
        let m = f64::from(m);
        let even = m * (b - m) * x / ((a + 2.0 * m - 1.0) * (a + 2.0 * m));
        d = 1.0 / nonzero(1.0 + even * d);
        c = nonzero(1.0 + even / c);
        h *= d * c;
        let odd = -(a + m) * (a + b + m) * x / ((a + 2.0 * m) * (a + 2.0 * m + 1.0));
        d = 1.0 / nonzero(1.0 + odd * d);
        c = nonzero(1.0 + odd / c);
        let step = d * c;
        h *= step;
        if (step - 1.0).abs() < 1e-15 {
            break;
        }
    }
    h
}

/// The `p`-quantile of the distribution Beta(a, b).
pub(crate) fn beta_quantile(a: f64, b: f64, p: f64) -> f64 {
    let (mut low, mut high) = (0.0, 1.0);
    for _ in 0..60 {
        let middle = f64::midpoint(low, high);
        if regularized_incomplete_beta(a, b, middle) < p { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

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

//! Compares groups of repeated runs with t-tests.

use fwit_quantities::sides::Sides;

use crate::descriptive::{arithmetic_mean, sample_variance};
use crate::distributions::{t_cdf, t_quantile};

pub const MIN_REPEATS_FOR_INTERVAL: usize = 3;
/// Repeats with equal values still have the rounding error of their histograms.
const MIN_LOG_VARIANCE: f64 = 0.002 * 0.002;

/// The values must be positive.
pub fn geometric_mean(values: &[f64]) -> Option<f64> {
    match values {
        [] => None,
        [only] => Some(*only),
        _ => Some(libm::exp(
            values.iter().map(|value| libm::log(*value)).sum::<f64>() / values.len() as f64,
        )),
    }
}

/// The variance of the logarithms within groups.
#[derive(Clone, Copy, Debug, Default)]
pub struct PooledVariance {
    sum_of_squares: f64,
    degrees_of_freedom: f64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RatioTest {
    /// The 95 % confidence interval of the ratio of the geometric means.
    pub interval: [f64; 2],
    /// Two-sided.
    pub p: f64,
}

/// The standard error of the difference between two means.
struct StandardError {
    error: f64,
    /// Its degrees of freedom.
    df: f64,
}

fn variance_of(values: &[f64]) -> f64 {
    if values.len() < 2 { 0.0 } else { PooledVariance::of_groups([values]).variance() }
}

/// Beyond it, repeats differ by a quarter or more, and far more than in most groups.
fn max_typical_variance(groups: &[&[f64]]) -> f64 {
    const MAX_RATIO_TO_MEDIAN: f64 = 16.0;
    /// A standard deviation of the logarithms up to this is never called disturbed.
    const ALWAYS_TYPICAL_SD: f64 = 0.125;
    let repeated = groups.iter().filter(|values| values.len() > 1);
    let mut variances = Vec::from_iter(repeated.map(|values| variance_of(values)));
    variances.sort_by(f64::total_cmp);
    let median = variances.get(variances.len() / 2).copied().unwrap_or_default();
    f64::max(MAX_RATIO_TO_MEDIAN * median, ALWAYS_TYPICAL_SD * ALWAYS_TYPICAL_SD)
}

/// For each group, whether it stays out of the pooled variance.
pub fn find_disturbed_groups(groups: &[&[f64]]) -> Vec<bool> {
    let limit = max_typical_variance(groups);
    groups.iter().map(|values| variance_of(values) > limit).collect()
}

impl PooledVariance {
    /// Leaves out the groups that vary far more than most, so that one disturbed run does not hide
    /// the changes of all other rows.
    pub fn of_typical_groups(groups: &[&[f64]]) -> PooledVariance {
        let limit = max_typical_variance(groups);
        PooledVariance::of_groups(
            groups.iter().copied().filter(|values| variance_of(values) <= limit),
        )
    }

    fn of_groups<'a>(groups: impl IntoIterator<Item = &'a [f64]>) -> PooledVariance {
        let mut pooled = PooledVariance::default();
        for values in groups {
            let Some(mean) = geometric_mean(values) else { continue };
            pooled.sum_of_squares +=
                values.iter().map(|value| libm::log(value / mean).powi(2)).sum::<f64>();
            pooled.degrees_of_freedom += values.len() as f64 - 1.0;
        }
        pooled
    }

    fn variance(self) -> f64 {
        (self.sum_of_squares / self.degrees_of_freedom).max(MIN_LOG_VARIANCE)
    }

    /// Tests two of the pooled groups. An overloaded system varies more, so a pair that is noisier
    /// than the pool keeps its own variance.
    pub fn test_ratio(self, baseline: &[f64], other: &[f64]) -> Option<RatioTest> {
        if baseline.len().min(other.len()) < MIN_REPEATS_FOR_INTERVAL {
            return None;
        }
        let StandardError { error, df } = if baseline.len() == other.len() {
            self.pooled_error(baseline, other)
        } else {
            let groups = Sides::new(baseline, other);
            welch_error(groups.map(variance_of), groups.map(<[f64]>::len))
        };
        let change = libm::log(geometric_mean(other)? / geometric_mean(baseline)?);
        let margin = t_quantile(0.975, df) * error;
        Some(RatioTest {
            interval: [change - margin, change + margin].map(libm::exp),
            p: 2.0 * t_cdf(-change.abs() / error, df),
        })
    }

    /// The standard error of the difference of two groups of equal size.
    fn pooled_error(self, baseline: &[f64], other: &[f64]) -> StandardError {
        let own = PooledVariance::of_groups([baseline, other]);
        let is_much_noisier = own.variance() > 2.0 * self.variance();
        let df = if is_much_noisier { own.degrees_of_freedom } else { self.degrees_of_freedom };
        let variance = self.variance().max(own.variance());
        StandardError { error: (variance * 2.0 / baseline.len() as f64).sqrt(), df }
    }
}

/// By Welch's method. In a pooled variance, a large group would hide the noise of a small one.
fn welch_error(variances: Sides<f64>, counts: Sides<usize>) -> StandardError {
    let of_mean = variances.zip(counts).map(|(variance, count)| variance / count as f64);
    let Sides { baseline: a, candidate: b } = of_mean;
    let Sides { baseline: a_df, candidate: b_df } = counts.map(|count| count as f64 - 1.0);
    StandardError { error: (a + b).sqrt(), df: (a + b).powi(2) / (a * a / a_df + b * b / b_df) }
}

/// The two-sided p-value of a t-test on the values themselves, which may be zero. It is Welch's if
/// the sizes differ. `None` with too few repeats.
pub fn test_difference(baseline: &[f64], other: &[f64]) -> Option<f64> {
    if baseline.len().min(other.len()) < MIN_REPEATS_FOR_INTERVAL {
        return None;
    }
    let [mean_a, mean_b] = [baseline, other].map(arithmetic_mean);
    let [variance_a, variance_b] = [baseline, other].map(sample_variance);
    if variance_a + variance_b == 0.0 {
        return Some(if mean_a == mean_b { 1.0 } else { 0.0 });
    }
    let StandardError { error, df: welch_df } =
        welch_error(Sides::new(variance_a, variance_b), Sides::new(baseline.len(), other.len()));
    let df = if baseline.len() == other.len() { 2.0 * (other.len() - 1) as f64 } else { welch_df };
    Some(2.0 * t_cdf(-(mean_b - mean_a).abs() / error, df))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_the_difference_of_values_that_may_be_zero() {
        let p = test_difference(&[0.0, 1.0, 2.0], &[3.0, 4.0, 5.0]).unwrap();
        assert!((p - 0.0213).abs() < 1e-4, "{p}");
        assert_eq!(test_difference(&[0.0; 3], &[0.5; 4]), Some(0.0));
    }

    #[test]
    fn one_pair_gives_students_interval() {
        // Both variances are 1, and tables give t = 2.7764 for 4 degrees of freedom.
        let [a, b] = [[1.0, 2.0, 3.0], [4.0, 5.0, 6.0]].map(|logs| logs.map(f64::exp));
        let pooled = PooledVariance::of_groups([&a[..], &b]);
        let test = pooled.test_ratio(&a, &b).unwrap();
        assert!(
            (test.interval[1].ln() - 3.0 - 2.7764 * (2.0_f64 / 3.0).sqrt()).abs() < 1e-3
                && (test.p - 0.0213).abs() < 1e-4,
            "{test:?}"
        );
        assert_eq!(pooled.test_ratio(&a[..2], &b), None);
    }

    #[test]
    fn a_small_noisy_group_gives_few_false_claims() {
        let mut random = crate::random::RandomStream::new(1, "unequal groups", 0);
        let mut share_of_claims = |ratio: f64| {
            let is_claimed = |_: &u32| {
                let a = Vec::from_iter((0..10).map(|_| random.lognormal(1.0, 0.02)));
                let b = Vec::from_iter((0..3).map(|_| random.lognormal(ratio, 0.1)));
                PooledVariance::of_typical_groups(&[&a, &b]).test_ratio(&a, &b).unwrap().p < 0.05
            };
            (0..1_000).filter(is_claimed).count() as f64 / 1_000.0
        };
        let false_claims = share_of_claims(1.0);
        let power = share_of_claims(2.0);
        println!("false claims {false_claims}, power {power}");
        assert!(false_claims <= 0.1 && power >= 0.95);
    }
}

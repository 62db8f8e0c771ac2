//! Compares groups of repeated runs with a t-test on the logarithms of their values.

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

impl PooledVariance {
    pub fn of_groups<'a>(groups: impl IntoIterator<Item = &'a [f64]>) -> PooledVariance {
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
        let own = PooledVariance::of_groups([baseline, other]);
        let df = if own.variance() > 2.0 * self.variance() { own } else { self }.degrees_of_freedom;
        let error = (self.variance().max(own.variance())
            * (1.0 / baseline.len() as f64 + 1.0 / other.len() as f64))
            .sqrt();
        let (change, margin) = (
            libm::log(geometric_mean(other)? / geometric_mean(baseline)?),
            t_quantile(0.975, df) * error,
        );
        Some(RatioTest {
            interval: [change - margin, change + margin].map(libm::exp),
            p: 2.0 * t_cdf(-change.abs() / error, df),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}

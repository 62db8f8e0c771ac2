//! The shift function: the difference between B and A at each percentile, calculated from pairs.
//!
//! Each pair has one log ratio per percentile, of its two periods' quantiles. The result for a
//! percentile is the Hodges-Lehmann estimate over the pairs with its Wilcoxon interval. The
//! p-values have Hochberg's correction over the percentiles. Source: the hierarchical shift
//! function of Rousselet and Wilcox (rogme), with paired rank methods instead of trimmed means. The
//! shift function is exploratory; the primary metrics have their own correction in `metric_family`.

use super::buckets::{BucketedSample, PercentileVisibility, percentile_visibility};
use super::error::StatsError;
use super::multiplicity::hochberg_adjust;
use super::paired::{
    LogRatioInterval, hodges_lehmann_estimate, hodges_lehmann_interval, sign_flip_p_value,
};

/// The percentiles of the shift function.
const SHIFT_PERCENTILES: [f64; 11] = [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95, 0.99];

/// The difference between B and A at one percentile, as log ratios ln(B / A).
#[derive(Debug, Clone, PartialEq)]
pub struct PercentileLogRatio {
    /// The percentile, from 0 to 1.
    pub p: f64,
    /// Pairs in which both periods have enough samples for this percentile.
    pub pairs: usize,
    /// Hodges-Lehmann estimate; `None` if there are no such pairs.
    pub estimate: Option<f64>,
    /// 95 % interval for this percentile alone; `None` if there are fewer than 6 pairs.
    pub ci95: Option<LogRatioInterval>,
    /// Interval with 95 % coverage for all percentiles together (Bonferroni); `None` if there are
    /// too few pairs for it.
    pub simultaneous: Option<LogRatioInterval>,
    /// p of the sign-flip test with Hochberg's correction over the percentiles; NaN if there are no
    /// such pairs.
    pub p_adjusted: f64,
}

/// Calculates the shift function from pairs of periods (A's, B's).
///
/// # Errors
/// If a quantile is 0 or negative, because it has no log ratio.
pub fn log_ratios_by_percentile(
    pairs: &[(BucketedSample, BucketedSample)],
    seed: u64,
) -> Result<Vec<PercentileLogRatio>, StatsError> {
    let mut points = Vec::with_capacity(SHIFT_PERCENTILES.len());
    for p in SHIFT_PERCENTILES {
        points.push(summarize_log_ratios(p, &log_ratios_at(p, pairs)?, seed)?);
    }
    let unadjusted: Vec<f64> = points.iter().map(|point| point.p_adjusted).collect();
    for (point, adjusted) in points.iter_mut().zip(hochberg_adjust(&unadjusted)?) {
        point.p_adjusted = adjusted;
    }
    Ok(points)
}

/// ln(B / A) of the `p`-quantiles, for each pair in which both periods have enough samples.
fn log_ratios_at(
    p: f64,
    pairs: &[(BucketedSample, BucketedSample)],
) -> Result<Vec<f64>, StatsError> {
    let mut log_ratios = Vec::with_capacity(pairs.len());
    for (index, (a, b)) in pairs.iter().enumerate() {
        let samples = a.sample_count().min(b.sample_count());
        if percentile_visibility(p, samples) == PercentileVisibility::Hidden {
            continue;
        }
        let (Some(qa), Some(qb)) = (a.interpolated_quantile(p), b.interpolated_quantile(p)) else {
            continue;
        };
        if let Some(value) = [qa, qb].into_iter().find(|v| *v <= 0.0) {
            let subject = "shift function";
            return Err(StatsError::InvalidValue { subject, index, value, expected: "positive" });
        }
        log_ratios.push(libm::log(qb) - libm::log(qa));
    }
    Ok(log_ratios)
}

/// The result for one percentile. Its p-value is not yet adjusted for the others.
fn summarize_log_ratios(
    p: f64,
    log_ratios: &[f64],
    seed: u64,
) -> Result<PercentileLogRatio, StatsError> {
    if log_ratios.is_empty() {
        return Ok(PercentileLogRatio {
            p,
            pairs: 0,
            estimate: None,
            ci95: None,
            simultaneous: None,
            p_adjusted: f64::NAN,
        });
    }
    let bonferroni_level = 1.0 - 0.05 / SHIFT_PERCENTILES.len() as f64;
    Ok(PercentileLogRatio {
        p,
        pairs: log_ratios.len(),
        simultaneous: hodges_lehmann_interval(log_ratios, bonferroni_level)?,
        estimate: Some(hodges_lehmann_estimate(log_ratios)?),
        ci95: hodges_lehmann_interval(log_ratios, 0.95)?,
        p_adjusted: sign_flip_p_value(log_ratios, seed)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    fn lognormal_period(s: &mut RandomStream, n: usize, scale: f64, tail: f64) -> BucketedSample {
        let values: Vec<f64> = (0..n)
            .map(|_| {
                let v = s.lognormal(1000.0, 0.3) * scale;
                if v > 1300.0 * scale { v * tail } else { v }
            })
            .collect();
        BucketedSample::from_values(&values, 0.0).unwrap()
    }

    #[test]
    fn a_change_of_the_tail_alone_shows_in_the_tail_alone() {
        let mut s = RandomStream::new(2, "shift", 0);
        let pairs: Vec<_> = (0..10)
            .map(|_| {
                (lognormal_period(&mut s, 2000, 1.0, 1.0), lognormal_period(&mut s, 2000, 1.0, 1.5))
            })
            .collect();
        let points = log_ratios_by_percentile(&pairs, 1).unwrap();
        for point in &points {
            let estimate = point.estimate.unwrap();
            let ci = point.ci95.unwrap();
            assert_eq!(point.pairs, 10);
            if point.p >= 0.9 {
                assert!((estimate - libm::log(1.5)).abs() < 0.05 && ci.low > 0.3, "{point:?}");
                assert!(point.p_adjusted < 0.05);
            } else if point.p <= 0.7 {
                assert!(estimate.abs() < 0.02 && point.p_adjusted > 0.05, "{point:?}");
            }
            let wide = point.simultaneous.unwrap();
            assert!(wide.low <= ci.low && wide.high >= ci.high);
        }
    }

    #[test]
    fn percentiles_without_enough_samples_have_no_estimate() {
        let mut s = RandomStream::new(2, "shift", 1);
        let pairs: Vec<_> = (0..6)
            .map(|_| {
                (lognormal_period(&mut s, 100, 1.0, 1.0), lognormal_period(&mut s, 100, 2.0, 1.0))
            })
            .collect();
        let points = log_ratios_by_percentile(&pairs, 1).unwrap();
        let last = points.last().unwrap();
        assert!(
            last.p == 0.99
                && last.pairs == 0
                && last.estimate.is_none()
                && last.p_adjusted.is_nan()
        );
        assert!((points[4].estimate.unwrap() - libm::log(2.0)).abs() < 0.15);
        assert!(points[4].simultaneous.is_none()); // 6 pairs cannot cover 99.5 %
        assert_eq!(log_ratios_by_percentile(&[], 1).unwrap().len(), SHIFT_PERCENTILES.len());
        let zero = BucketedSample::from_values(&[0.0; 100], 0.0).unwrap();
        assert!(log_ratios_by_percentile(&[(zero.clone(), zero)], 1).is_err());
    }
}

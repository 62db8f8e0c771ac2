//! Finds the end of the warm-up in a series, with the MSER-5 rule.
//!
//! Source: White and Spratt, Winter Simulation Conference 2000 (MSER-5, from White 1997). Hoad,
//! Robinson and Davies, J. Operational Research Society 61, 2010, found it to be the best automatic
//! rule.

use super::error::{StatsError, require_enough_finite_values};

/// Values per batch.
const MSER_BATCH_SIZE: usize = 5;

/// The truncation point that MSER-5 chose.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct WarmupTruncation {
    /// Number of complete batches in the series. Values after the last complete batch are not used.
    pub batches: usize,
    /// Number of batches to exclude at the start.
    pub drop_batches: usize,
    /// Number of values to exclude at the start. In a series with one value per second, these are
    /// seconds.
    pub drop_values: usize,
    /// The statistic at that point: the squared standard error of the mean of the remaining values.
    pub statistic: f64,
    /// The statistic if no values are excluded.
    pub statistic_at_0: f64,
    /// Mean of the remaining values, in the unit of the series.
    pub mean_after: f64,
    /// False if the best point is the last one allowed (half of the series). The series is not
    /// steady then, and a longer measurement is needed.
    pub is_steady: bool,
}

/// Applies MSER-5 to a series in time order (means or rates per second).
///
/// # Errors
/// If there are fewer than 20 values (4 batches), or one is not finite.
pub fn mser5_truncation(x: &[f64]) -> Result<WarmupTruncation, StatsError> {
    require_enough_finite_values("MSER-5 warm-up check", x, 4 * MSER_BATCH_SIZE)?;
    let batch_means: Vec<f64> = x
        .chunks_exact(MSER_BATCH_SIZE)
        .map(|batch| batch.iter().sum::<f64>() / MSER_BATCH_SIZE as f64)
        .collect();
    let remainders = summarize_remainders(&batch_means);

    let max_dropped = batch_means.len() / 2;
    let mut best = 0;
    for (dropped, remainder) in remainders.iter().enumerate().take(max_dropped + 1) {
        if remainder.statistic < remainders[best].statistic {
            best = dropped;
        }
    }
    Ok(WarmupTruncation {
        batches: batch_means.len(),
        drop_batches: best,
        drop_values: best * MSER_BATCH_SIZE,
        statistic: remainders[best].statistic,
        statistic_at_0: remainders[0].statistic,
        mean_after: remainders[best].mean,
        is_steady: best < max_dropped,
    })
}

/// The batches that remain if some are dropped at the start.
struct Remainder {
    mean: f64,
    /// The squared standard error of the mean.
    statistic: f64,
}

/// The remainder for each number of dropped batches, from 0. Goes backwards and updates mean and
/// squared deviations (Welford), so that the total time is linear.
fn summarize_remainders(batch_means: &[f64]) -> Vec<Remainder> {
    let mut remainders = Vec::with_capacity(batch_means.len());
    let mut mean = 0.0_f64;
    let mut squares = 0.0_f64;
    let mut n = 0.0_f64;
    for &value in batch_means.iter().rev() {
        n += 1.0;
        let delta = value - mean;
        mean += delta / n;
        squares += delta * (value - mean);
        remainders.push(Remainder { mean, statistic: squares / (n * n) });
    }
    remainders.reverse();
    remainders
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reference_values::{as_f64, as_f64_list, assert_close, load_reference_values};

    #[test]
    fn matches_reference_values() {
        let v = &load_reference_values()["mser5 calc"];
        let x: Vec<f64> = (0..300_i32)
            .map(|i| {
                10.0 + 20.0 * libm::exp(-f64::from(i) / 15.0)
                    + f64::from(i * 7919 % 101 - 50) / 25.0
            })
            .collect();
        assert_close(&x[..5], &as_f64_list(&v["first5"]), 1e-12);
        let w = mser5_truncation(&x).unwrap();
        assert_eq!((w.batches, w.drop_batches, w.drop_values, w.is_steady), (60, 13, 65, true));
        assert_close(
            &[w.statistic, w.mean_after, w.statistic_at_0],
            &[as_f64(&v["g_at_d"]), as_f64(&v["mean_after"]), as_f64(&v["g_at_0"])],
            1e-12,
        );
    }

    #[test]
    fn trend_is_not_steady_and_constant_series_is() {
        let trend: Vec<f64> = (0..100).map(f64::from).collect();
        let w = mser5_truncation(&trend).unwrap();
        assert!(!w.is_steady && w.drop_values == 50);
        let level = mser5_truncation(&[3.0; 43]).unwrap();
        assert_eq!(
            (level.drop_values, level.is_steady, level.mean_after, level.batches),
            (0, true, 3.0, 8)
        );
        assert!(
            mser5_truncation(&[1.0; 19]).is_err() && mser5_truncation(&[f64::NAN; 30]).is_err()
        );
    }
}

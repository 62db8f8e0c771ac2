//! Pairs of periods: log ratios, and the one-sample methods on them.
//!
//! The sample consists of pairs, not of requests, because the requests of a period are not
//! independent: they share caches, queues and the state of the machine. The difference of a pair is
//! `d = ln(B / A)` (no unit). So exp(d) is a ratio, and swapping the variants only changes the
//! sign.

use super::error::{StatsError, median_of_sorted, require_enough_finite_values, require_in_range};
use super::random::RandomStream;
use super::signed_rank::walsh_rank_and_coverage;

/// Largest number of pairs for which all sign flips are tried.
pub const MAX_PAIRS_FOR_EXACT_FLIPS: usize = 12;
/// Number of random flips for more pairs.
pub const RANDOM_FLIP_COUNT: u32 = 10_000;

/// A confidence interval for a log ratio.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct LogRatioInterval {
    /// Lower bound.
    pub low: f64,
    /// Upper bound.
    pub high: f64,
    /// Actual coverage. For exact intervals, it is slightly above the requested level.
    pub coverage: f64,
}

impl LogRatioInterval {
    /// Whether 0 (no difference) is outside.
    #[cfg(test)]
    pub(crate) fn excludes_zero(&self) -> bool {
        self.low > 0.0 || self.high < 0.0
    }
}

/// ln(b / a) per pair.
///
/// # Errors
/// Different lengths, or a value that is not positive and finite.
pub fn paired_log_ratios(a: &[f64], b: &[f64]) -> Result<Vec<f64>, StatsError> {
    let subject = "paired comparison";
    if a.len() != b.len() {
        return Err(StatsError::LengthMismatch { subject, left: a.len(), right: b.len() });
    }
    for side in [a, b] {
        if let Some(index) = side.iter().position(|v| !(v.is_finite() && *v > 0.0)) {
            return Err(StatsError::InvalidValue {
                subject,
                index,
                value: side[index],
                expected: "positive and finite",
            });
        }
    }
    Ok(a.iter().zip(b).map(|(a, b)| libm::log(*b) - libm::log(*a)).collect())
}

/// Hodges-Lehmann estimate: the median of all Walsh averages.
///
/// Source: Hodges and Lehmann, Ann. Math. Statist. 34, 1963.
pub fn hodges_lehmann_estimate(d: &[f64]) -> Result<f64, StatsError> {
    require_enough_finite_values("Hodges-Lehmann estimate", d, 1)?;
    Ok(median_of_sorted(&walsh_averages(d)))
}

/// The Wilcoxon interval of the Hodges-Lehmann estimate at a level; `None` when the sample is too
/// small for it.
///
/// # Errors
/// No value, one that is not finite, or a level outside (0, 1).
pub fn hodges_lehmann_interval(
    d: &[f64],
    level: f64,
) -> Result<Option<LogRatioInterval>, StatsError> {
    require_enough_finite_values("Hodges-Lehmann interval", d, 1)?;
    require_in_range("a confidence level", level, 1e-9, 1.0 - 1e-9)?;
    Ok(walsh_interval(&walsh_averages(d), d.len(), level))
}

/// (d_i + d_j) / 2 for i <= j, ascending.
fn walsh_averages(d: &[f64]) -> Vec<f64> {
    let mut out = Vec::with_capacity(d.len() * (d.len() + 1) / 2);
    for (i, a) in d.iter().enumerate() {
        out.extend(d[i..].iter().map(|b| f64::midpoint(*a, *b)));
    }
    out.sort_unstable_by(f64::total_cmp);
    out
}

fn walsh_interval(walsh: &[f64], n: usize, level: f64) -> Option<LogRatioInterval> {
    let (k, coverage) = walsh_rank_and_coverage(n, level)?;
    Some(LogRatioInterval {
        low: *walsh.get(k - 1)?,
        high: *walsh.get(walsh.len().checked_sub(k)?)?,
        coverage,
    })
}

/// Two-sided sign-flip permutation test on the mean: all 2^n flips for up to 12 values, otherwise
/// 10,000 random ones from `seed`. The sample itself is counted too, so p is never 0.
///
/// Source: Fisher, *The Design of Experiments*, 1935, 21; Phipson and Smyth, SAGMB 9, 2010 for the
/// count.
pub fn sign_flip_p_value(d: &[f64], seed: u64) -> Result<f64, StatsError> {
    require_enough_finite_values("sign-flip test", d, 1)?;
    let scale: f64 = d.iter().map(|v| v.abs()).sum();
    // Sums of the same numbers in another order can differ by rounding errors, so this has a
    // tolerance.
    let threshold = d.iter().sum::<f64>().abs() - 1e-12 * scale;
    let is_as_extreme = |flips: u64| {
        let sum: f64 =
            d.iter().enumerate().map(|(i, v)| if flips >> i & 1 == 1 { -v } else { *v }).sum();
        sum.abs() >= threshold
    };
    if d.len() <= MAX_PAIRS_FOR_EXACT_FLIPS {
        let all = 1_u64 << d.len();
        return Ok((0..all).filter(|&f| is_as_extreme(f)).count() as f64 / all as f64);
    }
    let mut stream = RandomStream::new(seed, "sign-flip", 0);
    let mut hits = 1_u32;
    for _ in 0..RANDOM_FLIP_COUNT {
        let mut sum = 0.0;
        for chunk in d.chunks(64) {
            let bits = stream.next_u64();
            sum += chunk
                .iter()
                .enumerate()
                .map(|(i, v)| if bits >> i & 1 == 1 { -v } else { *v })
                .sum::<f64>();
        }
        hits += u32::from(sum.abs() >= threshold);
    }
    Ok(f64::from(hits) / f64::from(RANDOM_FLIP_COUNT + 1))
}

#[cfg(test)]
#[path = "paired_tests.rs"]
mod tests;

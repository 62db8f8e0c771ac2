//! The sign-flip permutation test on the log ratios of pairs.

use crate::error::{StatsError, require_enough_finite_values};
use crate::random::RandomStream;

/// Largest number of pairs for which all sign flips are tried.
pub const MAX_PAIRS_FOR_EXACT_FLIPS: usize = 12;
/// Number of random flips for more pairs.
pub const RANDOM_FLIP_COUNT: u32 = 10_000;

/// Two-sided sign-flip permutation test on the mean: all 2^n flips for few values, otherwise
/// random ones from `seed`. The sample itself is counted too, so p is never 0.
///
/// Source: Fisher, *The Design of Experiments*, 1935, 21; Phipson and Smyth, SAGMB 9, 2010 for the
/// count.
pub fn sign_flip_p_value(d: &[f64], seed: u64) -> Result<f64, StatsError> {
    require_enough_finite_values("sign-flip test", d, 1)?;
    let scale: f64 = d.iter().map(|v| v.abs()).sum();
    // Sums of the same numbers in another order can differ by rounding errors, so this has a
    // tolerance.
    let threshold = d.iter().sum::<f64>().abs() - 1e-12 * scale;
    let is_as_extreme = |flips: u64| flipped_sum(d, flips).abs() >= threshold;
    if d.len() <= MAX_PAIRS_FOR_EXACT_FLIPS {
        let all = 1_u64 << d.len();
        return Ok((0..all).filter(|&f| is_as_extreme(f)).count() as f64 / all as f64);
    }
    let mut stream = RandomStream::new(seed, "sign-flip", 0);
    let mut hits = 1_u32;
    for _ in 0..RANDOM_FLIP_COUNT {
        let mut sum = 0.0;
        for chunk in d.chunks(64) {
            sum += flipped_sum(chunk, stream.next_u64());
        }
        hits += u32::from(sum.abs() >= threshold);
    }
    Ok(f64::from(hits) / f64::from(RANDOM_FLIP_COUNT + 1))
}

/// The sum of at most 64 values, with the sign reversed where their bit of `flips` is set.
fn flipped_sum(values: &[f64], flips: u64) -> f64 {
    values.iter().enumerate().map(|(i, v)| if flips >> i & 1 == 1 { -v } else { *v }).sum()
}

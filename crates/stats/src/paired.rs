//! The log ratios of pairs of periods.
//!
//! The sample consists of pairs, not of requests, because the requests of a period are not
//! independent: they share caches, queues and the state of the machine. The difference of a pair is
//! `d = ln(B / A)` (no unit). So exp(d) is a ratio, and swapping the variants only changes the
//! sign.

use crate::descriptive::median_of_sorted;
use crate::distributions::{normal_cdf, normal_quantile};
use crate::error::{StatsError, require_enough_finite_values, require_in_range};
use crate::random::RandomStream;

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
    let WalshRank { rank: k, coverage } = walsh_rank_and_coverage(n, level)?;
    Some(LogRatioInterval {
        low: *walsh.get(k - 1)?,
        high: *walsh.get(walsh.len().checked_sub(k)?)?,
        coverage,
    })
}

/// The maximum number of pairs for the exact distribution.
const MAX_PAIRS_FOR_EXACT_DISTRIBUTION: usize = 50;

/// Wilcoxon's signed-rank distribution: exact up to 50 pairs, and the normal approximation for
/// more.
///
/// Sources: Wilcoxon, Biometrics Bulletin 1, 1945; the counts by the recurrence over subsets of
/// ranks (Hollander, Wolfe and Chicken, *Nonparametric Statistical Methods*, 3.1); intervals from
/// Walsh averages, ibid. 3.3.
///
/// For each sum of ranks, how many of the 2^n sign choices give it.
fn rank_sum_counts(ranks: &[usize]) -> Vec<f64> {
    let mut ways = vec![0.0; ranks.iter().sum::<usize>() + 1];
    ways[0] = 1.0;
    let mut reach = 0;
    for &r in ranks {
        reach += r;
        for s in (r..=reach).rev() {
            ways[s] += ways[s - r];
        }
    }
    ways
}

/// A confidence interval from the `rank`-th smallest to the `rank`-th largest Walsh average.
#[derive(Clone, Copy, Debug, PartialEq)]
struct WalshRank {
    /// Counted from 1.
    rank: usize,
    /// The interval's actual coverage.
    coverage: f64,
}

/// The interval of this level for `n` pairs. `None` if there are too few pairs for the level (fewer
/// than 6 at 95 %, or than 5 at 90 %).
fn walsh_rank_and_coverage(n: usize, level: f64) -> Option<WalshRank> {
    let half = (1.0 - level) / 2.0;
    if n == 0 || !(half > 0.0 && half < 0.5) {
        return None;
    }
    if n > MAX_PAIRS_FOR_EXACT_DISTRIBUTION {
        let nf = n as f64;
        let mean = nf * (nf + 1.0) / 4.0;
        let sd = (nf * (nf + 1.0) * (2.0 * nf + 1.0) / 24.0).sqrt();
        let k = (mean + normal_quantile(half) * sd - 0.5).floor() + 1.0;
        let coverage = 1.0 - 2.0 * normal_cdf((k - 1.0 - mean + 0.5) / sd);
        return (k >= 1.0).then_some(WalshRank { rank: k as usize, coverage });
    }
    let ranks: Vec<usize> = (1..=n).collect();
    let all = libm::exp2(n as f64);
    let mut below = 0.0;
    let mut found = None;
    for (w, ways) in rank_sum_counts(&ranks).into_iter().enumerate() {
        below += ways / all;
        if below > half {
            break;
        }
        found = Some(WalshRank { rank: w + 1, coverage: 1.0 - 2.0 * below });
    }
    found
}

/// Largest number of pairs for which all sign flips are tried.
const MAX_PAIRS_FOR_EXACT_FLIPS: usize = 12;
/// Number of random flips for more pairs.
const RANDOM_FLIP_COUNT: u32 = 10_000;

/// Two-sided sign-flip permutation test on the mean: all 2^n flips for few values, otherwise
/// random ones from `seed`. The sample itself is counted too, so p is never 0.
///
/// Source: Fisher, *The Design of Experiments*, 1935, 21; Phipson and Smyth, SAGMB 9, 2010 for the
/// count.
pub(crate) fn sign_flip_p_value(d: &[f64], seed: u64) -> Result<f64, StatsError> {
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::descriptive::sample_variance;
    use crate::random::RandomStream;
    use crate::reference_values::{as_f64, as_f64_list, assert_close, load_reference_values};

    #[test]
    fn matches_reference_values() {
        let v = &load_reference_values()["paired calc"];
        let d = as_f64_list(&v["log_ratios"]);
        let sd = sample_variance(&d).sqrt();
        assert_close(
            &[hodges_lehmann_estimate(&d).unwrap(), sd],
            &[as_f64(&v["HL"]), as_f64(&v["sd"])],
            1e-8,
        );
        let ci = hodges_lehmann_interval(&d, 0.95).unwrap().unwrap();
        // The 9th and the 47th of the 55 Walsh averages cover 95.12 %, as in R's wilcox.test. The
        // reference file has the 10th and the 46th, which cover only 93.55 %, so its label is wrong.
        assert_close(&[ci.low, ci.high, ci.coverage], &[-0.008, 0.019, 0.951_171_875], 1e-12);
        let walsh = walsh_averages(&d);
        assert_close(&[walsh[9], walsh[45]], &as_f64_list(&v["HL_ci_exact_95.12%"]), 1e-12);
        assert_eq!(sign_flip_p_value(&d, 1), Ok(as_f64(&v["sign_flip_exact_p"])));
    }

    #[test]
    fn handles_too_few_and_invalid_pairs() {
        let five = paired_log_ratios(&[1.0; 5], &[2.0; 5]).unwrap();
        assert_eq!(hodges_lehmann_interval(&five, 0.95), Ok(None));
        assert!(hodges_lehmann_interval(&five, 0.9).unwrap().is_some());
        assert_eq!(sign_flip_p_value(&five, 0), Ok(2.0 / 32.0));
        assert!(sign_flip_p_value(&[], 0).is_err() && paired_log_ratios(&[1.0], &[]).is_err());
        let e = paired_log_ratios(&[1.0, 0.0], &[1.0, 1.0]).unwrap_err().to_string();
        assert!(e.contains("value 0 at position 1 is not positive"), "{e}");
        assert_eq!(sign_flip_p_value(&[0.0; 4], 0), Ok(1.0));
    }

    #[test]
    fn random_flips_agree_with_all_flips() {
        let mut s = RandomStream::new(4, "test", 0);
        let d: Vec<f64> = (0..16).map(|_| s.standard_normal() * 0.03 + 0.012).collect();
        let all = (0..1_u32 << 16)
            .filter(|f| {
                let sum: f64 =
                    d.iter().enumerate().map(|(i, v)| if f >> i & 1 == 1 { -v } else { *v }).sum();
                sum.abs() >= d.iter().sum::<f64>().abs() - 1e-12
            })
            .count();
        let p = sign_flip_p_value(&d, 9).unwrap();
        let exact = all as f64 / 65_536.0;
        assert!((p - exact).abs() < 5.0 * (exact * (1.0 - exact) / 10_000.0).sqrt(), "{p} {exact}");
        assert_eq!(p, sign_flip_p_value(&d, 9).unwrap());
    }

    #[test]
    fn interval_has_its_stated_coverage() {
        let mut s = RandomStream::new(11, "coverage", 0);
        let covered = (0..6000)
            .filter(|_| {
                let d: Vec<f64> = (0..10).map(|_| 0.05 + 0.02 * s.standard_normal()).collect();
                let ci = hodges_lehmann_interval(&d, 0.95).unwrap().unwrap();
                ci.low <= 0.05 && 0.05 <= ci.high
            })
            .count();
        // 95.12 % of 6000 is 5707, and four standard deviations are 67. With an interval one rank
        // narrower, the expected value would be 5613.
        assert!((5640..5774).contains(&covered), "{covered}");
    }

    proptest! {
        #[test]
        fn swapping_the_variants_swaps_the_sign(d in prop::collection::vec(-1.0_f64..1.0, 1..14), shift in -1.0_f64..1.0) {
            let swapped: Vec<f64> = d.iter().map(|v| -v).collect();
            let estimate = hodges_lehmann_estimate(&d).unwrap();
            prop_assert!((estimate + hodges_lehmann_estimate(&swapped).unwrap()).abs() < 1e-12);
            prop_assert_eq!(sign_flip_p_value(&d, 3), sign_flip_p_value(&swapped, 3));
            let interval = |d: &[f64]| hodges_lehmann_interval(d, 0.95).unwrap();
            if let (Some(a), Some(b)) = (interval(&d), interval(&swapped)) {
                prop_assert!((a.low + b.high).abs() < 1e-12 && a.low <= estimate && estimate <= a.high);
            }
            let moved = hodges_lehmann_estimate(&d.iter().map(|v| v + shift).collect::<Vec<_>>()).unwrap();
            prop_assert!((moved - estimate - shift).abs() < 1e-12);
        }
    }

    #[test]
    fn signed_rank_matches_reference_values() {
        let WalshRank { rank: k, coverage } = walsh_rank_and_coverage(10, 0.95).unwrap();
        assert_eq!((k, coverage), (9, 1.0 - 50.0 / 1024.0)); // the 9th and 47th of 55, 95.1 %
    }

    #[test]
    fn handles_smallest_sample_sizes() {
        assert!(
            walsh_rank_and_coverage(5, 0.95).is_none()
                && walsh_rank_and_coverage(6, 0.95)
                    == Some(WalshRank { rank: 1, coverage: 1.0 - 2.0 / 64.0 })
        );
        assert!(
            walsh_rank_and_coverage(4, 0.90).is_none()
                && walsh_rank_and_coverage(5, 0.90).is_some()
        );
        assert!(
            walsh_rank_and_coverage(0, 0.95).is_none()
                && walsh_rank_and_coverage(9, f64::NAN).is_none()
        );
    }

    #[test]
    fn normal_approximation_agrees_with_exact_distribution() {
        let k50 = walsh_rank_and_coverage(50, 0.95).unwrap();
        let k51 = walsh_rank_and_coverage(51, 0.95).unwrap();
        assert_eq!(k50.rank, 435); // tables: T(0.025, 50) = 434
        assert!(
            k51.rank > k50.rank && k51.rank < k50.rank + 30 && (k51.coverage - 0.95).abs() < 0.003,
            "{k51:?}"
        );
    }
}

//! Wilcoxon's signed-rank distribution: exact up to 50 pairs, and the normal approximation for
//! more.
//!
//! Sources: Wilcoxon, Biometrics Bulletin 1, 1945; the counts by the recurrence over subsets of
//! ranks (Hollander, Wolfe and Chicken, *Nonparametric Statistical Methods*, 3.1); intervals from
//! Walsh averages, ibid. 3.3.

use crate::distributions::{normal_cdf, normal_quantile};

/// The maximum number of pairs for the exact distribution.
pub const MAX_PAIRS_FOR_EXACT_DISTRIBUTION: usize = 50;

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
pub struct WalshRank {
    /// Counted from 1.
    pub rank: usize,
    /// The interval's actual coverage.
    pub coverage: f64,
}

/// The interval of this level for `n` pairs. `None` if there are too few pairs for the level (fewer
/// than 6 at 95 %, or than 5 at 90 %).
pub fn walsh_rank_and_coverage(n: usize, level: f64) -> Option<WalshRank> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_reference_values() {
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

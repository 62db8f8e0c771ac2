//! Wilcoxon's signed-rank distribution: exact up to 50 pairs (including ties and zeros), and the
//! normal approximation for more.
//!
//! Sources: Wilcoxon, Biometrics Bulletin 1, 1945; the counts by the recurrence over subsets of
//! ranks (Hollander, Wolfe and Chicken, *Nonparametric Statistical Methods*, 3.1); intervals from
//! Walsh averages, ibid. 3.3.

use super::distributions::{normal_cdf, normal_quantile};

/// The maximum number of pairs for the exact distribution.
pub const MAX_PAIRS_FOR_EXACT_DISTRIBUTION: usize = 50;

/// The result of a two-sided test.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SignedRankResult {
    /// The smaller of the two rank sums.
    pub w: f64,
    /// Two-sided p-value.
    pub p: f64,
    /// Number of pairs with a difference other than zero. Only these are used.
    pub pairs: usize,
}

/// Tests whether the differences are symmetric around 0. Differences of zero are dropped
/// (Wilcoxon's rule). Differences of equal size get their mean rank, and the exact distribution
/// uses these mean ranks. If no difference remains, p is 1. The values must be finite; the callers
/// check this.
pub fn signed_rank_test(differences: &[f64]) -> SignedRankResult {
    let mut d: Vec<f64> = differences.iter().copied().filter(|v| *v != 0.0).collect();
    d.sort_by(|a, b| a.abs().total_cmp(&b.abs()));
    let n = d.len();
    // Twice the mean ranks, which are integers.
    let mut ranks = vec![0_usize; n];
    let mut ties = 0.0;
    let mut i = 0;
    while i < n {
        let mut j = i;
        // Sizes that differ only by the logarithm's rounding count as equal.
        while j + 1 < n && d[j + 1].abs() - d[i].abs() <= 1e-12 * d[i].abs() {
            j += 1;
        }
        let t = (j - i + 1) as f64;
        ties += t * t * t - t;
        ranks[i..=j].fill(i + j + 2);
        i = j + 1;
    }
    let total = n * (n + 1);
    let plus: usize = d.iter().zip(&ranks).filter(|(v, _)| **v > 0.0).map(|(_, r)| *r).sum();
    let smaller = plus.min(total - plus);
    let p = if n == 0 {
        1.0
    } else if n <= MAX_PAIRS_FOR_EXACT_DISTRIBUTION {
        let ways = rank_sum_counts(&ranks);
        let below: f64 = ways[..=smaller].iter().sum();
        (2.0 * below / libm::exp2(n as f64)).min(1.0)
    } else {
        let nf = n as f64;
        let variance = nf * (nf + 1.0) * (2.0 * nf + 1.0) / 24.0 - ties / 48.0;
        let z = (smaller as f64 / 2.0 - nf * (nf + 1.0) / 4.0 + 0.5) / variance.sqrt();
        (2.0 * normal_cdf(z)).min(1.0)
    };
    SignedRankResult { w: smaller as f64 / 2.0, p, pairs: n }
}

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

/// The Walsh averages that bound the interval of this level are the `k`-th smallest and the `k`-th
/// largest, counted from 1. Returns `k` and the exact coverage. `None` if there are too few pairs
/// for the level (fewer than 6 at 95 %, or than 5 at 90 %).
pub fn walsh_rank_and_coverage(n: usize, level: f64) -> Option<(usize, f64)> {
    let half = (1.0 - level) / 2.0;
    if n == 0 || !(half > 0.0 && half < 0.5) {
        return None;
    }
    if n > MAX_PAIRS_FOR_EXACT_DISTRIBUTION {
        let nf = n as f64;
        let (mean, sd) =
            (nf * (nf + 1.0) / 4.0, (nf * (nf + 1.0) * (2.0 * nf + 1.0) / 24.0).sqrt());
        let k = (mean + normal_quantile(half) * sd - 0.5).floor() + 1.0;
        let coverage = 1.0 - 2.0 * normal_cdf((k - 1.0 - mean + 0.5) / sd);
        return (k >= 1.0).then_some((k as usize, coverage));
    }
    let ranks: Vec<usize> = (1..=n).collect();
    let all = libm::exp2(n as f64);
    let (mut below, mut found) = (0.0, None);
    for (w, ways) in rank_sum_counts(&ranks).into_iter().enumerate() {
        below += ways / all;
        if below > half {
            break;
        }
        found = Some((w + 1, 1.0 - 2.0 * below));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;
    use crate::reference_values::{as_f64, as_f64_list, load_reference_values};

    #[test]
    fn matches_reference_values() {
        let v = &load_reference_values()["paired calc"];
        let t = signed_rank_test(&as_f64_list(&v["log_ratios"]));
        assert_eq!((t.w, t.p, t.pairs), (17.0, as_f64(&v["wilcoxon_exact"]["p"]), 10));
        let (k, coverage) = walsh_rank_and_coverage(10, 0.95).unwrap();
        assert_eq!((k, coverage), (9, 1.0 - 50.0 / 1024.0)); // the 9th and 47th of 55, 95.1 %
    }

    #[test]
    fn handles_smallest_sample_sizes() {
        assert!(
            walsh_rank_and_coverage(5, 0.95).is_none()
                && walsh_rank_and_coverage(6, 0.95) == Some((1, 1.0 - 2.0 / 64.0))
        );
        assert!(
            walsh_rank_and_coverage(4, 0.90).is_none()
                && walsh_rank_and_coverage(5, 0.90).is_some()
        );
        assert!(
            walsh_rank_and_coverage(0, 0.95).is_none()
                && walsh_rank_and_coverage(9, f64::NAN).is_none()
        );
        assert_eq!(signed_rank_test(&[1.0, 2.0, 3.0, 4.0, 5.0, 6.0]).p, 2.0 / 64.0);
        assert_eq!(signed_rank_test(&[]).p, 1.0);
        assert_eq!(signed_rank_test(&[0.0, 0.0]), SignedRankResult { w: 0.0, p: 1.0, pairs: 0 });
    }

    #[test]
    fn ties_are_exact() {
        // The ranks are 1.5 1.5 3, so the rank sums of the 8 sign choices are 0 1.5 1.5 3 3 4.5 4.5
        // 6, and W = 1.5.
        let t = signed_rank_test(&[-1.0, 1.0, 2.0]);
        assert_eq!((t.w, t.p), (1.5, 0.75));
    }

    #[test]
    fn normal_approximation_agrees_with_exact_distribution() {
        let mut s = RandomStream::new(1, "signed-rank", 0);
        let d: Vec<f64> = (0..51).map(|_| s.standard_normal() + 0.25).collect();
        let (beyond, exact) = (signed_rank_test(&d).p, signed_rank_test(&d[..50]).p);
        let near = signed_rank_test(&[&d[..50], &[0.0]].concat()).p;
        assert!(near == exact && (beyond - exact).abs() < 0.05, "{beyond} {exact}");
        let (k50, k51) = (
            walsh_rank_and_coverage(50, 0.95).unwrap(),
            walsh_rank_and_coverage(51, 0.95).unwrap(),
        );
        assert_eq!(k50.0, 435); // tables: T(0.025, 50) = 434
        assert!(k51.0 > k50.0 && k51.0 < k50.0 + 30 && (k51.1 - 0.95).abs() < 0.003, "{k51:?}");
    }
}

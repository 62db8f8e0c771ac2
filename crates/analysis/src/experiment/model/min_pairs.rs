//! Computes how many pairs an experiment needs to show a difference.

use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;
use fwit_stats::randomization::smallest_attainable_p;

use super::limits::MIN_PAIRS;

/// The smallest number of pairs that can show a significant difference with this number of
/// variants: the smallest possible p-value, times the number of comparisons, must be at most 0.05.
pub fn min_pairs_for_significance(variant_count: usize) -> u32 {
    /// More than any number of variants needs.
    const SEARCH_LIMIT: u32 = 30;
    let comparisons = variant_count.saturating_sub(1).max(1) as f64;
    let fails = |n: &u32| {
        comparisons * smallest_attainable_p(*n as usize, *n as usize / 2) > SIGNIFICANCE_LEVEL
    };
    (MIN_PAIRS..SEARCH_LIMIT).rev().find(fails).map_or(MIN_PAIRS, |n| n + 1)
}

/// The number of pairs that is enough to show a difference. With balanced order, it is
/// [`min_pairs_for_significance`]. With random order, it is the number at which the orders are
/// balanced enough in 95 % of experiments.
pub fn min_pairs_for_period_order(variants: usize, random_order: bool) -> u32 {
    /// Required share of random orders that can show a difference.
    const MIN_USABLE_ORDER_SHARE: f64 = 0.95;
    /// More than any number of variants needs.
    const SEARCH_LIMIT: u32 = 60;
    let fewest = min_pairs_for_significance(variants);
    if !random_order {
        return fewest;
    }
    let comparisons = variants.saturating_sub(1).max(1) as f64;
    (fewest..SEARCH_LIMIT)
        .find(|pairs| usable_order_share(*pairs as usize, comparisons) >= MIN_USABLE_ORDER_SHARE)
        .unwrap_or(SEARCH_LIMIT)
}

/// The probability that a random order of this many pairs can show a significant difference. The
/// number of pairs in which A runs first is binomial.
fn usable_order_share(pairs: usize, comparisons: f64) -> f64 {
    let mut combinations = 1.0;
    let mut share = 0.0;
    for a_first in 0..=pairs {
        if comparisons * smallest_attainable_p(pairs, a_first) <= SIGNIFICANCE_LEVEL {
            share += combinations / libm::exp2(pairs as f64);
        }
        combinations *= (pairs - a_first) as f64 / (a_first + 1) as f64;
    }
    share
}

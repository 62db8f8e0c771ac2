//! The order of an experiment's variants.
//!
//! Orders are random but balanced. Every pair has both variants, and each variant comes first
//! equally often, so that a trend or a periodic disturbance of the machine does not look like a
//! difference. Source: randomized multiple interleaved trials, Abedi and Brecht, ICPE 2017;
//! balanced squares, Williams, Aust. J. Sci. Res. A 2, 1949.

use fwit_quantities::sides::Sides;

use crate::random::RandomStream;

/// The order of the two periods of a pair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PairOrder {
    /// A first.
    Ab,
    /// B first.
    Ba,
}

/// Orders for `pairs` pairs: half of them AB, half BA, shuffled by `seed`. With an odd number, the
/// remaining one is random.
pub fn balanced_pair_orders(pairs: usize, seed: u64) -> Vec<PairOrder> {
    let mut stream = RandomStream::new(seed, "pair-orders", 0);
    let mut orders: Vec<PairOrder> =
        (0..pairs).map(|i| if i < pairs / 2 { PairOrder::Ab } else { PairOrder::Ba }).collect();
    if pairs % 2 == 1 && stream.uniform_below(2) == 1 {
        orders[pairs - 1] = PairOrder::Ab;
    }
    stream.shuffle(&mut orders);
    orders
}

/// Williams' square for `variants` variants, as rows of variant numbers. Each row has every variant
/// once. Every variant is equally often at each position, and equally often directly before each
/// other variant. An even number of variants needs as many rows, an odd number twice as many,
/// because no single square is balanced then. Empty for 0 variants.
fn williams_square(variants: usize) -> Vec<Vec<usize>> {
    // The first row is 0, 1, k-1, 2, k-2, ... Each further row adds 1 to each variant, mod k.
    let first: Vec<usize> = (0..variants)
        .map(|i| if i % 2 == 1 { i.div_ceil(2) } else { (variants - i / 2) % variants })
        .collect();
    let mut rows: Vec<Vec<usize>> =
        (0..variants).map(|shift| first.iter().map(|a| (a + shift) % variants).collect()).collect();
    if variants % 2 == 1 && variants > 1 {
        let mirrored: Vec<Vec<usize>> =
            rows.iter().map(|r| r.iter().rev().copied().collect()).collect();
        rows.extend(mirrored);
    }
    rows
}

/// Orders for `blocks` blocks of `variants` variants each. They are rows of [`williams_square`] in
/// random order, with randomly permuted variants. Every further square has a new permutation. For
/// two variants, use `balanced_pair_orders`, although this function works too.
pub fn balanced_block_orders(variants: usize, blocks: usize, seed: u64) -> Vec<Vec<usize>> {
    let square = williams_square(variants);
    let mut out = Vec::with_capacity(blocks);
    let mut round = 0;
    while out.len() < blocks && !square.is_empty() {
        let mut stream = RandomStream::new(seed, "block-orders", round);
        let mut names: Vec<usize> = (0..variants).collect();
        stream.shuffle(&mut names);
        let mut rows: Vec<Vec<usize>> =
            square.iter().map(|row| row.iter().map(|a| names[*a]).collect()).collect();
        stream.shuffle(&mut rows);
        rows.truncate(blocks - out.len());
        out.extend(rows);
        round += 1;
    }
    out
}

/// A random order for one pair (or block), independent of the others, for experiments that may be
/// extended. A repeated pair (`attempt` from 2 on) gets a new random order.
pub fn draw_variant_order_for_pair(
    variants: usize,
    pair: usize,
    attempt: u32,
    seed: u64,
) -> Vec<usize> {
    let mut stream = RandomStream::new(seed, "coin-order", (pair as u64) << 8 | u64::from(attempt));
    let mut order: Vec<usize> = (0..variants).collect();
    stream.shuffle(&mut order);
    order
}

/// The A-A control: pairs of consecutive periods of one variant, in time order. The earlier period
/// is alternately the baseline and the candidate, so a steady trend cancels out. With both
/// variants, `n` pairs give `n` control pairs in total (for even n), so the control has the same
/// power as the experiment. The same analysis must find no difference there.
pub fn aa_control_pairs(periods: usize) -> Vec<Sides<usize>> {
    (0..periods / 2)
        .map(
            |i| {
                if i % 2 == 0 { Sides::new(2 * i, 2 * i + 1) } else { Sides::new(2 * i + 1, 2 * i) }
            },
        )
        .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn pair_orders_are_balanced_and_seeded() {
        let orders = balanced_pair_orders(10, 1);
        assert_eq!(orders.iter().filter(|o| **o == PairOrder::Ab).count(), 5);
        assert_eq!(orders, balanced_pair_orders(10, 1));
        let different = (0..20).filter(|&seed| balanced_pair_orders(10, seed) != orders).count();
        assert!(different >= 18, "{different}");
        assert!(balanced_pair_orders(0, 1).is_empty());
        // No position has a fixed order: over many seeds, each pair is AB about half the time.
        for place in 0..10 {
            let ab =
                (0..400).filter(|&s| balanced_pair_orders(10, s)[place] == PairOrder::Ab).count();
            assert!((150..250).contains(&ab), "place {place}: {ab} of 400");
        }
    }

    #[test]
    fn random_orders_are_fair_and_independent() {
        let ab = |pair: usize, seed: u64| draw_variant_order_for_pair(2, pair, 1, seed) == [0, 1];
        let heads = (0..1_000).filter(|seed| ab(3, *seed)).count();
        let same = (0..1_000).filter(|seed| ab(3, *seed) == ab(4, *seed)).count();
        let again = (0..1_000)
            .filter(|s| ab(3, *s) == (draw_variant_order_for_pair(2, 3, 2, *s) == [0, 1]))
            .count();
        assert!([heads, same, again].iter().all(|n| (430..570).contains(n)), "{heads} {same}");
    }

    proptest! {
        #[test]
        fn squares_are_balanced(variants in 1_usize..9) {
            let rows = williams_square(variants);
            let times = rows.len() / variants;
            let mut at = vec![0; variants * variants];
            let mut follows = vec![0; variants * variants];
            for row in &rows {
                for (place, variant) in row.iter().enumerate() {
                    at[place * variants + variant] += 1;
                }
                for w in row.windows(2) {
                    follows[w[0] * variants + w[1]] += 1;
                }
            }
            prop_assert!(at.iter().all(|c| *c == times));
            for (i, count) in follows.iter().enumerate() {
                prop_assert_eq!(*count, if i / variants == i % variants { 0 } else { times });
            }
        }

        #[test]
        fn ab_and_ba_counts_differ_by_at_most_one(pairs in 0_usize..40, seed: u64) {
            let ab = balanced_pair_orders(pairs, seed).iter().filter(|o| **o == PairOrder::Ab).count();
            prop_assert!(ab == pairs / 2 || ab == pairs.div_ceil(2));
        }

        #[test]
        fn every_block_contains_every_variant_once(variants in 0_usize..7, blocks in 0_usize..20, seed: u64) {
            let orders = balanced_block_orders(variants, blocks, seed);
            prop_assert_eq!(orders.len(), if variants == 0 { 0 } else { blocks });
            for mut row in orders {
                row.sort_unstable();
                prop_assert_eq!(row, (0..variants).collect::<Vec<_>>());
            }
        }
    }

    #[test]
    fn control_cancels_a_trend() {
        let trend = |i: usize| 10.0 + i as f64;
        let sum: f64 = aa_control_pairs(8)
            .iter()
            .map(|pair| trend(pair.candidate) - trend(pair.baseline))
            .sum();
        assert_eq!(sum, 0.0);
        assert_eq!((aa_control_pairs(5).len(), aa_control_pairs(1).len()), (2, 0));
    }
}

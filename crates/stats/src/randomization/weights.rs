//! The weights of the pairs in the estimate, for each order that the pairs could have had.
//!
//! An order has one number per pair: +1 if A ran first, -1 if B did.

use crate::random::RandomStream;

/// The maximum number of pairs for which all orders are tried.
pub const MAX_PAIRS_FOR_EXACT_TEST: usize = 13;
/// The number of random orders for more pairs than that.
pub const RANDOM_ORDER_COUNT: usize = 9_999;

/// The weights of a mean in which each pair whose bit is set in `flips` has the opposite sign.
pub(super) fn sign_flip_weights(pairs: usize, flips: u32) -> Vec<f64> {
    let sign = |pair: usize| if flips >> pair & 1 == 1 { -1.0 } else { 1.0 };
    (0..pairs).map(|pair| sign(pair) / pairs as f64).collect()
}

/// The weights of half the difference between the mean of the AB pairs and that of the BA pairs.
pub(super) fn order_weights(orders: &[f64], a_first: usize) -> Vec<f64> {
    let pairs_in_order = |order: f64| if order > 0.0 { a_first } else { orders.len() - a_first };
    orders.iter().map(|order| order / (2.0 * pairs_in_order(*order).max(1) as f64)).collect()
}

/// All other orders with as many AB pairs as the actual one, or random ones if there are too many.
pub(super) fn other_orders(actual: &[f64], a_first: usize, seed: u64) -> Vec<Vec<f64>> {
    let pairs = actual.len();
    let mut others = Vec::new();
    if pairs <= MAX_PAIRS_FOR_EXACT_TEST {
        for bits in (0_u32..1 << pairs).filter(|bits| bits.count_ones() as usize == a_first) {
            let other: Vec<f64> =
                (0..pairs).map(|pair| if bits >> pair & 1 == 1 { 1.0 } else { -1.0 }).collect();
            if other != actual {
                others.push(other);
            }
        }
    } else {
        let mut stream = RandomStream::new(seed, "redraws", 0);
        let mut shuffled = actual.to_vec();
        for _ in 0..RANDOM_ORDER_COUNT {
            stream.shuffle(&mut shuffled);
            others.push(shuffled.clone());
        }
    }
    others
}

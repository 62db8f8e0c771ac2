//! Determines the order of an experiment's periods.

use fwit_stats::design::{
    PairOrder, balanced_block_orders, balanced_pair_orders, draw_variant_order_for_pair,
};

use super::Problems;
use crate::experiment::format::ExperimentFile;
use crate::experiment::model::{MAX_PAIRS, MAX_VARIANTS};

pub(super) fn resolve_period_order(
    file: &ExperimentFile,
    problems: &mut Problems,
) -> Vec<Vec<usize>> {
    let variants = file.variants.len().min(MAX_VARIANTS);
    let pairs = file.design.pairs.min(MAX_PAIRS) as usize;
    if file.design.order.is_empty() {
        if file.design.extendable {
            return (0..pairs)
                .map(|pair| draw_variant_order_for_pair(variants, pair, 1, file.seed))
                .collect();
        }
        if variants != 2 {
            return balanced_block_orders(variants, pairs, file.seed);
        }
        let orders = balanced_pair_orders(pairs, file.seed);
        return orders
            .into_iter()
            .map(|o| if o == PairOrder::Ab { vec![0, 1] } else { vec![1, 0] })
            .collect();
    }
    let complete = |row: &Vec<u32>| {
        row.len() == variants && (0..variants).all(|a| row.iter().any(|b| *b as usize == a))
    };
    if file.design.order.len() != pairs || !file.design.order.iter().all(complete) {
        let message = format!(
            "must be {pairs} lists that contain every variant's number (from 0) once, or empty"
        );
        problems.add("design.order", message);
    }
    file.design.order.iter().map(|row| row.iter().map(|a| *a as usize).collect()).collect()
}

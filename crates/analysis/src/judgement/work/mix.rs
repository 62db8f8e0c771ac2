//! Decides whether two sides have sent different mixes of operations.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;

use super::responses::ResponseCounts;
use super::shares::{ComparedShares, compare_shares};

/// Mixes differ if at least this share of the requests has moved to other operations.
const MIN_MIX_DIFFERENCE: f64 = 0.05;
/// Stricter than the limit for shares of responses, because equal plans must practically never count as
/// different.
const MIN_MIX_STANDARD_ERRORS: f64 = 4.0;
/// An operation that only one side has changes the mix above this share. Even a rare one can make
/// up the slowest percent.
const MIN_NEW_OPERATION_SHARE: f64 = 0.005;

pub(super) fn mixes_differ(sides: Sides<&BTreeMap<String, ResponseCounts>>) -> bool {
    let totals = sides.map(|ops| ops.values().map(|op| op.issued).fold(0, u64::saturating_add));
    let only_in_b = sides.candidate.keys().filter(|op| !sides.baseline.contains_key(*op));
    let mut moved = 0.0;
    for op in sides.baseline.keys().chain(only_in_b) {
        let counts = sides.map(|ops| ops.get(op).map_or(0, |op| op.issued));
        let ComparedShares { shares, standard_errors } = compare_shares(counts, totals);
        let Sides { baseline: before, candidate: after } = shares;
        if standard_errors > MIN_MIX_STANDARD_ERRORS {
            let is_new_or_gone = counts.contains(&0) && before.max(after) > MIN_NEW_OPERATION_SHARE;
            moved += if is_new_or_gone { 1.0 } else { (after - before).abs() / 2.0 };
        }
    }
    moved >= MIN_MIX_DIFFERENCE
}

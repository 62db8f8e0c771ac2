//! Adds the totals of a Locust run to its draft.

use crate::draft::{MAX_OPERATIONS, RunDraft};
use crate::tools::locust_entries::add_ok_and_failed_counts;
use crate::tools::locust_row_stats::{AGGREGATE_NAME, LocustRowStats};
use crate::tools::locust_totals::OperationTotals;

/// Adds counts and percentiles: of each name, and of all together.
pub(super) fn add_totals_to_draft(
    draft: &mut RunDraft,
    by_op: Vec<OperationTotals>,
    all: Option<LocustRowStats>,
) {
    let sum = by_op.iter().fold(0_u64, |sum, op| sum.saturating_add(op.stats.requests));
    match &all {
        Some(all) if !by_op.is_empty() && sum != all.requests => draft.warn(format!(
            "Its names have {sum} requests together, its row “{AGGREGATE_NAME}” has {}.",
            all.requests
        )),
        None => draft.warn(format!("It has no row “{AGGREGATE_NAME}”: it may be cut off.")),
        Some(_) => {}
    }
    if let (Some(all), true) = (&all, by_op.is_empty()) {
        let op_node = draft.op_node_index(AGGREGATE_NAME, None, "");
        add_ok_and_failed_counts(draft, op_node, all.requests, all.failures);
        draft.reported_summaries.push(all.clone().into_summary(Some(AGGREGATE_NAME.into())));
    }
    for (i, OperationTotals { name: op, kind, stats }) in by_op.into_iter().enumerate() {
        let op_node = draft.op_node_index(&op, kind, "");
        add_ok_and_failed_counts(draft, op_node, stats.requests, stats.failures);
        // Names beyond the limit become one operation, which has no percentiles, because they can't
        // be added.
        if i < MAX_OPERATIONS {
            draft.reported_summaries.push(stats.into_summary(Some(op)));
        }
    }
    draft.reported_summaries.extend(all.map(|all| all.into_summary(None)));
}

//! Decides from the evidence whether an item may be updated or deleted.

use fwit_plan::protocol::Operation;

use super::{CreatedItems, MIN_REFUSALS, Permission};
use crate::workload::pool_item::{ItemOrigin, PoolItem};

/// After this many failed repetitions, no more are sent.
const MAX_FAILED_REPETITIONS: u32 = 10;

impl CreatedItems {
    /// Whether the evidence shows that this run has created the item.
    pub fn permission_by_evidence(&self, item: &PoolItem) -> Permission {
        let (op, has_status_201, filled_columns) = match item.origin {
            ItemOrigin::Listed => return Permission::Denied,
            ItemOrigin::Generated => return Permission::Allowed,
            ItemOrigin::Returned { op, has_status_201, filled_columns, .. } => {
                (op, has_status_201, filled_columns)
            }
        };
        let Some(evidence) = self.evidence.get(&op) else { return Permission::Undecided };
        // An upsert may respond with 201 for new records, and with 200 for others.
        let may_have_existed = match has_status_201 {
            true => evidence.has_duplicate_with_201,
            false => evidence.has_duplicate || evidence.has_status_201,
        };
        // Some servers respond to a duplicate with 500.
        let relies_on_status = has_status_201
            && evidence.has_distinct_ids
            && evidence.failed_repetitions >= MIN_REFUSALS;
        let has_untested_column = filled_columns & !evidence.tested_columns != 0;
        if item.is_duplicate || may_have_existed {
            Permission::Denied
        } else if evidence.is_tested && !has_untested_column || relies_on_status {
            Permission::Allowed
        } else if evidence.failed_repetitions < MAX_FAILED_REPETITIONS {
            Permission::Undecided
        } else {
            Permission::Denied
        }
    }

    /// Whether the load may send an operation for an item.
    pub fn permission_in_load(&self, operation: &Operation, item: &PoolItem) -> Permission {
        let ItemOrigin::Returned { op, is_supplied: false, is_literal_or_cell, .. } = item.origin
        else {
            return Permission::Allowed;
        };
        if operation.is_delete() {
            return self.permission_by_evidence(item);
        }
        // An upsert has overwritten its record already. But an “ID” that never changes is probably
        // another value, such as a version, and addresses an unrelated record.
        let Some(evidence) = self.evidence.get(&op) else { return Permission::Allowed };
        let is_id_trusted =
            is_literal_or_cell || evidence.has_distinct_ids || evidence.refusals >= MIN_REFUSALS;
        if is_id_trusted || !operation.overwrites() {
            Permission::Allowed
        } else if evidence.successes < 2 {
            Permission::Undecided
        } else {
            Permission::Denied
        }
    }

    /// The operations with items about which another create would decide.
    pub fn undecided_operations(&self) -> Vec<usize> {
        let has_undecided_item = |op: &usize| {
            self.items.values().any(|known| {
                known.op == *op
                    && self.permission_by_evidence(&known.item.borrow()) == Permission::Undecided
            })
        };
        self.evidence.keys().copied().filter(has_undecided_item).collect()
    }
}

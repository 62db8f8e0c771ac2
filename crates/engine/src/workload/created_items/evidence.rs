//! Collects the evidence of whether a create operation is an upsert.

use std::rc::Rc;

use fwit_plan::protocol::Operation;

use super::{CreatedItems, MIN_REFUSALS};
use crate::workload::pool_item::{ColumnSet, SharedPoolItem};

/// What a create request and its response show about upserts.
pub(crate) struct CompletedCreate<'a> {
    pub operation: &'a Operation,
    /// The item whose create it repeats.
    pub repeats: Option<&'a SharedPoolItem>,
    pub filled_columns: ColumnSet,
    pub status: u16,
    pub is_refusal: bool,
}

impl CreatedItems {
    /// Call it after the response's items were inserted.
    pub fn record_create(
        &mut self,
        op: usize,
        create: &CompletedCreate<'_>,
        items: &[SharedPoolItem],
    ) {
        let exists = |item: &SharedPoolItem| {
            self.items
                .get(&item.borrow().id)
                .is_some_and(|known| !known.may_be_deleted() && Rc::ptr_eq(&known.item, item))
        };
        let is_valid_repetition = create.repeats.is_some_and(exists);
        let needs_repetition = self.needs_repetition(create.operation);
        let evidence = self.evidence.entry(op).or_default();
        let is_equivalent = is_valid_repetition || evidence.successes > 0 && !needs_repetition;
        // An upsert may refuse a write that changes nothing, so a refusal alone proves no creation.
        let is_proving_refusal = create.is_refusal
            && (evidence.has_status_201 || create.operation.create.always_creates);
        if let Some(first) = items.first().map(|item| item.borrow()) {
            if evidence.successes == 0 {
                evidence.first_id.clone_from(&first.id.text);
            }
            let has_duplicate = !create.operation.create.always_creates
                && items.iter().any(|item| item.borrow().is_duplicate);
            let has_status_201 = create.status == 201 && !create.operation.create.always_creates;
            evidence.successes += 1;
            evidence.has_distinct_ids |= evidence.first_id != first.id.text;
            evidence.has_status_201 |= has_status_201;
            evidence.has_duplicate |= has_duplicate;
            evidence.has_duplicate_with_201 |= has_duplicate && has_status_201;
            evidence.is_tested |= is_equivalent;
        } else if is_equivalent && is_proving_refusal {
            evidence.refusals += 1;
            evidence.is_tested |= evidence.refusals >= MIN_REFUSALS;
        }
        let is_useful = is_equivalent && (!items.is_empty() || is_proving_refusal);
        if is_useful {
            evidence.tested_columns |= create.filled_columns;
        }
        evidence.failed_repetitions += u32::from(create.repeats.is_some() && !is_useful);
    }

    /// Whether only a request with the same values, from the same identity, can reveal an upsert.
    pub fn needs_repetition(&self, operation: &Operation) -> bool {
        let has_own_values = operation.create.has_supplied_values || self.has_several_owners;
        has_own_values && !operation.create.always_creates
    }
}

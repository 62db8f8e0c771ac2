//! Lists what a run has created and not deleted. It sends nothing, so it also works while the load
//! runs, for the case that the run is interrupted.

use std::collections::BTreeMap;

use fwit_run_file::workload::{
    CleanupResult, MAX_REMAINING_EXAMPLES, RemainingData, RemainingReason,
};

use crate::records::keys::UndeletableWrite;
use crate::records::ledger::Deletion;
use crate::run_state::SharedRunState;

#[derive(Debug)]
pub struct Remains<'a, T, C> {
    run: &'a SharedRunState<T, C>,
}

impl<'a, T, C> Remains<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        Remains { run }
    }

    /// Of the operations that the cleanup covers.
    pub fn awaiting_cleanup(&self) -> Vec<RemainingData> {
        self.list(true)
    }

    /// Adds what remains of the other operations. `None` without that and without a cleanup.
    pub fn add_left_behind(&self, cleanup: Option<CleanupResult>) -> Option<CleanupResult> {
        let left_behind = self.list(false);
        (cleanup.is_some() || !left_behind.is_empty())
            .then(|| CleanupResult { left_behind, ..cleanup.unwrap_or_default() })
    }

    fn list(&self, is_cleaned_up: bool) -> Vec<RemainingData> {
        let SharedRunState { plan, protocol, session, .. } = self.run;
        let is_listed = Vec::from_iter(protocol.operations().iter().map(|operation| {
            plan.cluster.sim.is_none() && plan.cleans_up_after(operation) == is_cleaned_up
        }));
        // With the first keys in alphabetical order, because the ledger has no order.
        let mut found = BTreeMap::<(usize, RemainingReason), (u64, Vec<String>)>::new();
        let ledger = session.ledger.borrow();
        for (known, is_new) in ledger.existing_items().filter(|(known, _)| is_listed[known.op]) {
            let reason = match (is_new, known.deletion) {
                (false, _) => RemainingReason::NotProvenNew,
                (true, Deletion::Unknown) => RemainingReason::DeleteUnconfirmed,
                (true, _) => RemainingReason::NotDeleted,
            };
            let (count, examples) = found.entry((known.op, reason)).or_default();
            *count += 1;
            let item = known.item.borrow();
            let position = examples.partition_point(|key| key.as_str() < item.key.unmasked());
            if !item.is_private && position < MAX_REMAINING_EXAMPLES {
                examples.insert(position, item.key.unmasked().into());
                examples.truncate(MAX_REMAINING_EXAMPLES);
            }
        }
        let created = session.created.borrow();
        let keys = created.key_counts().map(|(op, count)| (op, RemainingReason::NotDeleted, count));
        let writes = created.undeletable_writes().iter();
        let writes = writes.map(|(&UndeletableWrite { op, reason }, &count)| (op, reason, count));
        for (op, reason, count) in keys.chain(writes).filter(|(op, ..)| is_listed[*op]) {
            found.entry((op, reason)).or_default().0 += count;
        }

        let mut list = Vec::new();
        for ((op, reason), (count, keys)) in found {
            let examples =
                keys.into_iter().map(|key| session.redactor().redact(&key.into())).collect();
            let op = protocol.operations()[op].name.clone();
            RemainingData { op, reason, count, examples }.add_to(&mut list);
        }
        list
    }
}

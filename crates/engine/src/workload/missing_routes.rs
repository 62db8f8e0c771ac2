//! Tells a missing route from a missing key. Servers often respond to both with the same 404.

use std::cell::RefCell;
use std::collections::BTreeSet;

use fwit_plan::protocol::{KeyPool, KeySelection, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;

/// The pools whose keys can't be written: a write, which needs no existing key, has got 404, and none
/// has succeeded since.
#[derive(Debug, Default)]
pub(crate) struct MissingRoutes(RefCell<BTreeSet<KeyPool>>);

impl MissingRoutes {
    pub fn record_response(&self, operation: &Operation, status: u16, outcome: RequestOutcome) {
        let (KeySelection::Any(pool) | KeySelection::Fresh(pool)) = operation.key else { return };
        if operation.kind != OperationKind::Write
            || !operation.has_generated_key
            || pool == KeyPool::None
        {
            return;
        }
        match outcome {
            RequestOutcome::Ok => {
                self.0.borrow_mut().remove(&pool);
            }
            RequestOutcome::Rejected if status == 404 => {
                self.0.borrow_mut().insert(pool);
            }
            _ => {}
        }
    }

    /// Whether a “not found” of this operation says nothing about its key.
    pub fn affects(&self, operation: &Operation) -> bool {
        operation.key.pool().is_some_and(|pool| self.0.borrow().contains(&pool))
    }
}

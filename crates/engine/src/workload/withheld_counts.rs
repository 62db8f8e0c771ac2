//! Counts the current load's requests that were not sent, because their items may not be new.

use std::cell::RefCell;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WithheldOperation {
    pub op: usize,
    /// The operation that provides its keys.
    pub provider: usize,
}

#[derive(Debug, Default)]
pub(crate) struct WithheldCounts(RefCell<BTreeMap<WithheldOperation, u64>>);

impl WithheldCounts {
    /// Counts a request of `op` that was not sent, because the items of `provider` may not be new.
    pub fn count(&self, op: usize, provider: usize) {
        *self.0.borrow_mut().entry(WithheldOperation { op, provider }).or_default() += 1;
    }

    pub fn clear(&self) {
        self.0.borrow_mut().clear();
    }

    /// One text for each count, in the order of the operations.
    pub fn describe_each(
        &self,
        describe: impl Fn(WithheldOperation, u64) -> String,
    ) -> Vec<String> {
        self.0.borrow().iter().map(|(withheld, count)| describe(*withheld, *count)).collect()
    }
}

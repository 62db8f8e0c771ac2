//! Remembers for which operations the browser follows redirects by itself.

use std::cell::RefCell;
use std::collections::BTreeMap;

/// By the operation's name. Invariant: once following is forbidden, it stays so.
#[derive(Debug, Default)]
pub(crate) struct FollowedOperations(RefCell<BTreeMap<String, bool>>);

impl FollowedOperations {
    pub fn is_followed(&self, operation: &str) -> bool {
        self.0.borrow().get(operation) == Some(&true)
    }

    /// Returns `false` if it is forbidden.
    pub fn try_follow(&self, operation: &str) -> bool {
        *self.0.borrow_mut().entry(operation.into()).or_insert(true)
    }

    pub fn forbid(&self, operation: &str) {
        self.0.borrow_mut().insert(operation.into(), false);
    }
}

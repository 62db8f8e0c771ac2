//! Holds the disturbances of a run until its monitor reads them.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::run::view::DisturbanceKind;

/// The beginning or the end of a disturbance.
pub(super) struct DisturbanceChange {
    pub(super) kind: DisturbanceKind,
    pub(super) is_active: bool,
    /// By the worker's clock.
    pub(super) at_ms: f64,
}

/// The changes since the last snapshot, in order. Clones share them.
#[derive(Clone, Default)]
pub(super) struct DisturbanceQueue(Rc<RefCell<Vec<DisturbanceChange>>>);

impl DisturbanceQueue {
    pub(super) fn push(&self, change: DisturbanceChange) {
        self.0.borrow_mut().push(change);
    }

    pub(super) fn take_all(&self) -> Vec<DisturbanceChange> {
        self.0.take()
    }
}

//! What the protocol's setup has achieved in a session.

use std::cell::{Cell, Ref, RefCell};

use super::captured_values::CapturedValues;

/// Once it is complete, it stays so: later periods don't repeat the setup.
#[derive(Default)]
pub(crate) struct SetupState {
    values: RefCell<CapturedValues>,
    is_complete: Cell<bool>,
}

impl SetupState {
    pub fn add_values(&self, names_and_values: &[(String, String)]) {
        self.values.borrow_mut().add(names_and_values);
    }

    pub fn values(&self) -> Ref<'_, CapturedValues> {
        self.values.borrow()
    }

    pub fn mark_complete(&self) {
        self.is_complete.set(true);
    }

    /// Whether all its requests have succeeded. Only then may the teardown be sent.
    pub fn is_complete(&self) -> bool {
        self.is_complete.get()
    }
}

//! How far a client's setup has come, which determines what its teardown must undo.

use std::cell::Cell;

#[derive(Debug, Default)]
pub(crate) struct SetupProgress {
    /// The requests of the setup that have succeeded.
    completed_steps: Cell<usize>,
    has_unconfirmed_step: Cell<bool>,
    is_complete: Cell<bool>,
    /// The requests of the teardown that need not be sent any more.
    finished_teardown_steps: Cell<usize>,
}

impl SetupProgress {
    /// Whether a write of the setup may have taken effect without a usable response.
    pub fn has_unconfirmed_step(&self) -> bool {
        self.has_unconfirmed_step.get()
    }

    pub fn set_step_unconfirmed(&self, is_unconfirmed: bool) {
        self.has_unconfirmed_step.set(is_unconfirmed);
    }

    pub fn record_completed_step(&self) {
        self.completed_steps.update(|count| count + 1);
    }

    pub fn mark_complete(&self) {
        self.is_complete.set(true);
    }

    pub fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// Whether the teardown request with this index is still to be sent. It undoes something only
    /// after `required_steps` requests of the setup have succeeded.
    pub fn is_teardown_step_due(&self, index: usize, required_steps: usize) -> bool {
        let completed = self.completed_steps.get();
        let has_begun = self.is_complete() || completed > 0;
        has_begun && required_steps <= completed && index >= self.finished_teardown_steps.get()
    }

    /// The teardown requests up to this index are not sent again.
    pub fn finish_teardown_step(&self, index: usize) {
        self.finished_teardown_steps.set(index + 1);
    }
}

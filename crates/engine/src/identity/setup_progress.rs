//! How far a client's setup has come, which determines what its teardown must undo.

use std::cell::{Cell, RefCell};

use fwit_plan::protocol::ClientTeardownStep;

#[derive(Debug, Default)]
pub(crate) struct SetupProgress {
    /// The requests of the setup that have succeeded.
    completed_steps: Cell<usize>,
    /// The indexes of those of them that found their record already there.
    conflicting_steps: RefCell<Vec<usize>>,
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

    /// A rule may accept a conflict, as in “create it unless it exists”.
    pub fn record_completed_step(&self, is_conflict: bool) {
        if is_conflict {
            self.conflicting_steps.borrow_mut().push(self.completed_steps.get());
        }
        self.completed_steps.update(|count| count + 1);
    }

    pub fn mark_complete(&self) {
        self.is_complete.set(true);
    }

    pub fn is_complete(&self) -> bool {
        self.is_complete.get()
    }

    /// Whether the teardown request with this index is still to be sent.
    pub fn is_teardown_step_due(&self, index: usize, step: &ClientTeardownStep) -> bool {
        self.has_created_target_of(step) && index >= self.finished_teardown_steps.get()
    }

    /// Whether a write may have created the target of a teardown request that is not safe to send.
    pub fn may_leave_target_of(&self, step: &ClientTeardownStep) -> bool {
        let conflicts = self.conflicting_steps.borrow();
        let has_written =
            |index: &usize| *index < self.completed_steps.get() && !conflicts.contains(index);
        step.related_steps.iter().any(has_written) && !self.has_created_target_of(step)
    }

    fn has_created_target_of(&self, step: &ClientTeardownStep) -> bool {
        let completed = self.completed_steps.get();
        let has_begun = self.is_complete() || completed > 0;
        let conflicts = self.conflicting_steps.borrow();
        let existed_before = step.related_steps.iter().any(|index| conflicts.contains(index));
        has_begun && step.required_steps <= completed && !existed_before
    }

    /// The teardown requests up to this index are not sent again.
    pub fn finish_teardown_step(&self, index: usize) {
        self.finished_teardown_steps.set(index + 1);
    }
}

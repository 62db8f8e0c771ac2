//! How far a client's setup has come, which determines what its teardown must undo.

use std::cell::{Cell, RefCell};

use fwit_plan::protocol::ClientTeardownStep;

const CREATED: u16 = 201;
const NOT_FOUND: u16 = 404;

/// What the response to a successful request says about its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StepEffect {
    Created,
    FoundExisting,
    /// It counts as created, unless [`SetupProgress::require_status_201`] was called.
    Unstated,
}

#[derive(Debug, Default)]
pub(crate) struct SetupProgress {
    /// One for each request of the setup that has succeeded.
    completed_steps: RefCell<Vec<StepEffect>>,
    has_unconfirmed_step: Cell<bool>,
    is_complete: Cell<bool>,
    requires_status_201: Cell<bool>,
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

    pub fn record_completed_step(&self, status: u16) {
        let effect = match status {
            CREATED => StepEffect::Created,
            NOT_FOUND => StepEffect::Unstated,
            // A rule has accepted this refusal, as in “create it unless it exists”.
            400.. => StepEffect::FoundExisting,
            _ => StepEffect::Unstated,
        };
        self.completed_steps.borrow_mut().push(effect);
    }

    /// If the server responds to a step with 201 for some clients, the others have found their
    /// records already there.
    pub fn compare_effects(clients: &[&SetupProgress], step: usize) {
        if clients.iter().all(|client| client.effect_of(step) != Some(StepEffect::Created)) {
            return;
        }
        for client in clients {
            if let Some(effect @ StepEffect::Unstated) =
                client.completed_steps.borrow_mut().get_mut(step)
            {
                *effect = StepEffect::FoundExisting;
            }
        }
    }

    /// For a client that can't be [compared](Self::compare_effects) with the others of its plan. A
    /// record that may have existed then counts as new only after a 201.
    pub fn require_status_201(&self) {
        self.requires_status_201.set(true);
    }

    /// `None` unless it has succeeded.
    fn effect_of(&self, step: usize) -> Option<StepEffect> {
        self.completed_steps.borrow().get(step).copied()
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

    pub fn may_have_created_target_of(&self, step: &ClientTeardownStep) -> bool {
        self.related_effects(step).any(|effect| effect != StepEffect::FoundExisting)
    }

    /// Whether a teardown request is not safe to send, although its target is not known to be old.
    pub fn may_leave_target_of(&self, step: &ClientTeardownStep) -> bool {
        let has_no_create = self.is_complete() && step.related_steps.is_empty();
        (has_no_create || self.may_have_created_target_of(step))
            && !self.has_created_target_of(step)
    }

    fn has_created_target_of(&self, step: &ClientTeardownStep) -> bool {
        let completed = self.completed_steps.borrow().len();
        let has_begun = self.is_complete() || completed > 0;
        has_begun && step.required_steps <= completed && self.is_target_new(step)
    }

    fn is_target_new(&self, step: &ClientTeardownStep) -> bool {
        let of_create = step.create_by_path.and_then(|index| self.effect_of(index));
        if of_create == Some(StepEffect::Created) {
            return true;
        }
        if self.related_effects(step).any(|effect| effect == StepEffect::FoundExisting) {
            return false;
        }
        !self.needs_proof_for(step)
            || of_create.or(self.related_effects(step).next()) == Some(StepEffect::Created)
    }

    fn needs_proof_for(&self, step: &ClientTeardownStep) -> bool {
        self.requires_status_201.get() && step.may_change_existing_record
    }

    fn related_effects(&self, step: &ClientTeardownStep) -> impl Iterator<Item = StepEffect> {
        step.related_steps.iter().filter_map(|index| self.effect_of(*index))
    }

    /// The teardown requests up to this index are not sent again.
    pub fn finish_teardown_step(&self, index: usize) {
        self.finished_teardown_steps.set(index + 1);
    }
}

//! The manual actions that the user is prompted for.

use std::cell::RefCell;

/// Maximum number of actions that the user is prompted for at a time.
const MAX_PENDING_PROMPTS: usize = 20;

/// The page identifies an action by its index, so a finished one leaves `None` behind.
#[derive(Debug, Default)]
pub struct ManualActions(RefCell<Vec<Option<String>>>);

impl ManualActions {
    /// Does nothing if the same prompt is already pending, or too many are.
    pub(crate) fn prompt(&self, message: &str) {
        let mut prompts = self.0.borrow_mut();
        let pending_count = prompts.iter().flatten().count();
        let is_pending = prompts.iter().flatten().any(|other| other == message);
        if !is_pending && pending_count < MAX_PENDING_PROMPTS {
            prompts.push(Some(message.to_string()));
        }
    }

    /// Returns the action's message, unless it was not pending.
    pub(crate) fn finish(&self, index: usize) -> Option<String> {
        self.0.borrow_mut().get_mut(index).and_then(Option::take)
    }

    /// The index and the message of each pending action.
    pub fn pending(&self) -> Vec<(u32, String)> {
        let prompts = self.0.borrow();
        let numbered = (0..).zip(prompts.iter());
        numbered.filter_map(|(index, message)| Some((index, message.clone()?))).collect()
    }
}

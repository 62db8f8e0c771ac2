//! Decides whether the first screen of the form asks for an API key.

use fwit_page_forms::credentials::expects_key;
use leptos::prelude::*;

use crate::page::state::PlanFormState;

/// The methods track what they depend on.
#[derive(Clone, Copy)]
pub(super) struct KeyStatus {
    form: PlanFormState,
    /// Whether there is a key for the form's nodes.
    has_key: Memo<bool>,
}

impl KeyStatus {
    pub fn new(form: PlanFormState) -> KeyStatus {
        let has_key =
            Memo::new(move |_| form.credentials.read().key_for(&[form.draft.get()]).is_some());
        KeyStatus { form, has_key }
    }

    /// Whether the key was found in the text of the box.
    pub fn has_pasted_token(self) -> bool {
        self.has_key.get() && self.form.credentials.read().is_pasted
    }

    /// The field stays while it has a key, so that it does not vanish while the user types.
    pub fn needs_field(self, is_shown: bool) -> bool {
        let stays = is_shown && self.has_key.get() && !self.has_pasted_token();
        self.is_key_asked_for() || stays
    }

    /// By the protocol, or by a node's response to its probe.
    fn is_key_asked_for(self) -> bool {
        let draft = self.form.draft.read();
        let protocol_asks = expects_key(&draft) && !self.has_pasted_token();
        protocol_asks || self.form.node_statuses.read().asks_for_key(&draft)
    }
}

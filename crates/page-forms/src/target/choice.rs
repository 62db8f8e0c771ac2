//! Remembers for which addresses a protocol was chosen, so that no other address gets its writes.

use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::select_protocol;
use serde::{Deserialize, Serialize};

use super::Target;
use super::addresses::{normalize, normalized_addresses};
use crate::request_rows::parse_draft_protocol;

/// The fields of the form that return with a suspended protocol.
const PROTOCOL_SETTINGS: [&str; 4] = ["subscribers", "keys.preload", "cleanup", "key_per_client"];
/// In the protocol menu: the requests of a file or a link.
pub const OWN_PROTOCOL: &str = "own";

/// The addresses for which the user, a file or a link has chosen a protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProtocolChoice {
    /// Empty if it is for the next addresses that the user enters.
    addresses: Vec<String>,
    /// `false` if the user has chosen plain HTTP requests for them.
    has_protocol: bool,
    /// The form with that protocol, while the box has another text. Half-typed addresses must not
    /// reset its settings.
    suspended: Option<PlanDraft>,
}

impl ProtocolChoice {
    /// The draft's protocol, for its nodes.
    pub fn from_draft(draft: &PlanDraft) -> ProtocolChoice {
        let addresses = draft.nodes.iter().map(|node| normalize(&node.url)).collect();
        ProtocolChoice { addresses, has_protocol: true, suspended: None }
    }

    /// Limits a choice that was made with an empty box to the addresses that followed.
    pub fn bind_to_text(&mut self, text: &str) {
        if self.addresses.is_empty() && self.is_active() {
            self.addresses = normalized_addresses(text);
        }
    }

    /// Whether the form has the chosen protocol, and not the requests of the text.
    pub fn is_active(&self) -> bool {
        self.has_protocol && self.suspended.is_none()
    }

    /// The title of the requests that a file or a link has supplied.
    pub fn own_protocol_title(&self, draft: &PlanDraft) -> Option<String> {
        let chosen = self.suspended.as_ref().or(self.has_protocol.then_some(draft))?;
        let file = parse_draft_protocol(chosen);
        (chosen.protocol == CUSTOM_PROTOCOL).then(|| file.map_or("JSON".into(), |file| file.title))
    }

    /// Whether the chosen protocol applies to these addresses.
    pub(super) fn has_protocol_for(&self, addresses: &[String]) -> bool {
        self.has_protocol && (self.is_for(addresses) || self.addresses.is_empty())
    }

    /// The title of the supplied requests, if they are chosen, but for other addresses.
    pub(super) fn lapsed_title(&self, draft: &PlanDraft) -> Option<String> {
        self.own_protocol_title(draft).filter(|_| self.has_protocol)
    }

    /// Whether the user has decided about all of these addresses, for a protocol or against one.
    pub(super) fn is_for(&self, addresses: &[String]) -> bool {
        !addresses.is_empty() && addresses.iter().all(|address| self.addresses.contains(address))
    }
}

impl Target {
    /// Chooses an item of the protocol menu for the addresses in `text`, which must be applied next.
    pub fn choose_protocol(&mut self, name: &str, text: &str) {
        match name {
            CUSTOM_PROTOCOL => self.suspend_choice(),
            OWN_PROTOCOL => self.resume_choice(),
            _ => {
                self.choice.suspended = None;
                select_protocol(&mut self.draft, name);
            }
        }
        self.choice.addresses = normalized_addresses(text);
        self.choice.has_protocol = name != CUSTOM_PROTOCOL;
    }

    pub(super) fn suspend_choice(&mut self) {
        if self.choice.is_active() {
            self.choice.suspended = Some(self.draft.clone());
        }
    }

    pub(super) fn resume_choice(&mut self) {
        let Some(chosen) = self.choice.suspended.take() else { return };
        let draft = &mut self.draft;
        for path in PROTOCOL_SETTINGS {
            draft.set_field_text(path, chosen.field_text(path).unwrap_or_default());
        }
        draft.protocol = chosen.protocol;
        draft.custom = chosen.custom;
        draft.mix = chosen.mix;
        draft.nodes = chosen.nodes;
        draft.trusted_origins = chosen.trusted_origins;
    }
}

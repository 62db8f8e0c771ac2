//! Adjusts the other fields of a draft after its protocol has changed.

use super::{KEY_PER_CLIENT_FIELD, PlanDraft};
use crate::protocol::CUSTOM_PROTOCOL;

impl PlanDraft {
    /// Adjusts the mix to the protocol's operations. Operations that remain keep their weights, as
    /// does one that is being renamed. New ones get the weight 1. If the protocol is invalid,
    /// nothing changes.
    pub fn sync_mix_with_protocol(&mut self) {
        let Some(protocol) = self.resolve_protocol() else { return };
        let old = std::mem::take(&mut self.mix);
        let defaults = protocol.source_file().default_mix();
        let same_count = old.len() == defaults.len();
        let with_weight = |(index, (name, default)): (usize, (String, u32))| {
            let known = old.iter().find(|(other, _)| *other == name);
            let known = known.or_else(|| old.get(index).filter(|_| same_count && default > 0));
            (name, known.map_or_else(|| default.to_string(), |(_, weight)| weight.clone()))
        };
        self.mix = defaults.into_iter().enumerate().map(with_weight).collect();
    }

    /// Like [`PlanDraft::sync_mix_with_protocol`], for when the user has chosen another protocol.
    /// Also turns off the features that the protocol lacks.
    pub fn adapt_to_new_protocol(&mut self) {
        self.sync_mix_with_protocol();
        if self.resolve_protocol().is_some_and(|protocol| !protocol.supports_event_subscriptions())
        {
            self.set_field_text("subscribers", "0");
        }
        if self.resolve_protocol().is_some_and(|protocol| protocol.preload_operation().is_none()) {
            self.set_field_text("keys.preload", "false");
        }
        if !self.offers_key_per_client() {
            self.set_field_text(KEY_PER_CLIENT_FIELD, "false");
        }
    }

    pub fn offers_key_per_client(&self) -> bool {
        self.resolve_protocol()
            .is_some_and(|protocol| crate::protocol::with_key_per_client(&protocol).is_some())
    }

    /// Turns cleanup on for built-in protocols, whose deletes are known to be safe, and otherwise
    /// off.
    pub fn reset_cleanup_to_default(&mut self) {
        let is_built_in = self.protocol != CUSTOM_PROTOCOL && !self.is_simulated();
        self.set_field_text("cleanup", is_built_in.to_string());
    }
}

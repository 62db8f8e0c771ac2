//! Applies presets to a draft.

use fwit_plan::plan::{PlanDraft, name};

use super::DISABLE_STICKINESS_FIELD;
use super::automatic_name::automatic_plan_name;
use super::protocol::apply_preset_mix;

/// The draft of a preset. It keeps the nodes of `draft`, if there are any.
pub fn apply_preset(draft: &PlanDraft, preset_name: &str) -> Option<PlanDraft> {
    let preset = fwit_plan::plan::preset_plan(preset_name)?;
    let mut new = PlanDraft::from_plan(&preset);
    if draft.nodes.iter().any(|n| !n.url.trim().is_empty()) {
        new.nodes.clone_from(&draft.nodes);
    }
    new.trusted_origins.clone_from(&draft.trusted_origins);
    // A preset for a simulated cluster has its own protocol and parameters.
    if !new.is_simulated() {
        new.protocol = draft.protocol.clone();
        new.sim = draft.sim.clone();
        new.custom.clone_from(&draft.custom);
        new.adapt_to_new_protocol();
        new.data.clone_from(&draft.data);
        if draft.sends_sticky_clients_to_leader() {
            new.send_sticky_clients_to_leader();
        }
        new.set_field_text("cleanup", draft.is_switch_on("cleanup").to_string());
        if preset.keys.preload {
            apply_preset_mix(&mut new, preset_name)?;
        }
    }
    new.set_field_text(
        DISABLE_STICKINESS_FIELD,
        draft.field_text(DISABLE_STICKINESS_FIELD).unwrap_or_default(),
    );
    if name::is_default_name(&new.name) {
        new.name = automatic_plan_name(&new);
    }
    Some(new)
}

/// Whether a draft equals the preset, apart from nodes, stickiness and name.
pub fn matches_preset(draft: &PlanDraft, preset_name: &str) -> bool {
    apply_preset(draft, preset_name).is_some_and(|mut preset| {
        preset.name.clone_from(&draft.name);
        preset == *draft
    })
}

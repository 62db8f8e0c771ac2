//! Adapts a draft to its protocol.

use fwit_plan::plan::{PlanDraft, preset_mix_for_protocol};

/// Chooses another protocol. A YCSB workload keeps its shares of reads and updates.
pub fn select_protocol(draft: &mut PlanDraft, protocol: &str) {
    draft.protocol = protocol.into();
    draft.adapt_to_new_protocol();
    draft.reset_cleanup_to_default();
    if let Some(preset_name) = ycsb_preset_name(draft) {
        // If the protocol can't run the workload, the adapted mix stays.
        apply_preset_mix(draft, &preset_name);
    }
}

/// A draft does not record its preset. A YCSB workload shows in its name and its preloaded keys.
fn ycsb_preset_name(draft: &PlanDraft) -> Option<String> {
    let is_ycsb = draft.is_switch_on("keys.preload") && draft.name.starts_with("YCSB");
    is_ycsb.then(|| draft.name.to_lowercase())
}

/// `None` if the draft's protocol can't run the preset.
pub(super) fn apply_preset_mix(draft: &mut PlanDraft, preset_name: &str) -> Option<()> {
    let mix = preset_mix_for_protocol(preset_name, &*draft.resolve_protocol()?)?;
    draft.mix = mix.into_iter().map(|(op, weight)| (op, weight.to_string())).collect();
    Some(())
}

//! The protocol of a draft.

use fwit_plan::plan::{PlanDraft, preset_mix_for_protocol};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, LEADERLESS_PROTOCOLS};

/// Whether the nodes of a draft's protocol report a leader. It also works for invalid drafts.
pub fn has_leader(draft: &PlanDraft) -> bool {
    match draft.protocol.as_str() {
        CUSTOM_PROTOCOL => fwit_plan::json::parse_object::<ProtocolFile>(draft.custom.as_bytes())
            .is_ok_and(|file| file.has_leader()),
        name => !LEADERLESS_PROTOCOLS.contains(&name),
    }
}

/// Chooses another protocol. A YCSB workload keeps its shares of reads and updates.
pub fn select_protocol(draft: &mut PlanDraft, protocol: &str) {
    draft.protocol = protocol.into();
    draft.adapt_to_new_protocol();
    draft.reset_cleanup_to_default();
    if draft.is_switch_on("keys.preload") && draft.name.starts_with("YCSB") {
        apply_preset_mix(draft, &draft.name.to_lowercase());
    }
}

/// `None` if the draft's protocol can't run the preset.
pub(super) fn apply_preset_mix(draft: &mut PlanDraft, preset_name: &str) -> Option<()> {
    let mix = preset_mix_for_protocol(preset_name, &*draft.resolve_protocol()?)?;
    draft.mix = mix.into_iter().map(|(op, weight)| (op, weight.to_string())).collect();
    Some(())
}

//! Tells whether the cluster of a draft has a leader.

use fwit_plan::plan::PlanDraft;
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

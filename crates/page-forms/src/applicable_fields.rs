//! Decides which settings can have an effect on the form's requests. The others are hidden.

use fwit_plan::plan::{KEY_PER_CLIENT_FIELD, PlanDraft};
use fwit_plan::protocol::CUSTOM_PROTOCOL;

use crate::request_list::parse_draft_protocol;

pub fn is_field_applicable(draft: &PlanDraft, path: &str) -> bool {
    if draft.protocol != CUSTOM_PROTOCOL {
        return true;
    }
    let uses_keys = draft.custom.contains("${key");
    match path {
        KEY_PER_CLIENT_FIELD => false,
        "load.failover" => draft.nodes.len() > 1,
        "subscribers" => parse_draft_protocol(draft).is_some_and(|file| file.events.is_some()),
        "keys.value_bytes" => draft.custom.contains("${value"),
        // It also shapes the order of a data file's rows.
        "keys.exponent" => uses_keys || !draft.data.is_empty(),
        _ => uses_keys || !path.starts_with("keys."),
    }
}

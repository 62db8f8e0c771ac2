//! Decides which settings can have an effect on the form's requests. The others are hidden.

use fwit_plan::json::to_compact_string;
use fwit_plan::plan::{KEY_PER_CLIENT_FIELD, KeyDistribution, PlanDraft, RowOrder};
use fwit_plan::protocol::with_key_per_client;

/// Returns a test for the path of a field.
pub fn applicable_fields(draft: &PlanDraft) -> impl Fn(&str) -> bool + '_ {
    let (file, protocol) = (draft.file(), draft.resolve_protocol());
    let own_requests = draft.protocol_file().map(to_compact_string);
    move |path| {
        let uses = |start| own_requests.as_ref().is_none_or(|json| json.contains(start));
        let mut protocol = protocol.iter();
        match path {
            KEY_PER_CLIENT_FIELD => protocol.any(|it| with_key_per_client(it).is_some()),
            "subscribers" => protocol.any(|it| it.supports_event_subscriptions()),
            "keys.preload" => protocol.any(|it| it.preload_operation().is_some()),
            "keys.value_bytes" => uses("${value"),
            "keys.exponent" => {
                uses("${key") && file.keys.distribution != KeyDistribution::Uniform
                    || file.data.values().any(|entry| entry.order == RowOrder::Zipfian)
            }
            "load.duration" | "load.rate" => file.load.stages.is_empty(),
            "load.clients" => file.load.stages.is_empty() || draft.is_open_model(),
            _ => uses("${key") || !path.starts_with("keys."),
        }
    }
}

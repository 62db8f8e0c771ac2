//! Recognizes what fwit itself has written into a run's name.
//!
//! Plans and run files store a name only as text, and don't record which parts of it were
//! generated. A user's name with the same words is therefore treated like a generated one.

use fwit_plan::plan::Plan;
use fwit_plan::plan::fields::{READ_FROM_FIELD, WRITE_TO_FIELD};
use fwit_plan::plan::routing::{STICKY, is_routing_label};
use fwit_plan::plan::settings::short_name_of_path;
use fwit_run_file::text_format::format_count_with_noun;

/// Whether it states the clients, a rate or a URL, as generated names do.
pub(crate) fn looks_generated(name: &str) -> bool {
    [" client", "/s", "://"].iter().any(|part| name.contains(part))
}

pub(crate) fn states_routing(name: &str) -> bool {
    name.contains(STICKY) || name.split(", ").any(is_routing_label)
}

/// Whether a plan's name states the value of its setting with this path. Only the clients and the
/// routing are recognized.
pub(crate) fn states_setting(plan: &Plan, path: &str) -> bool {
    let phrase = match &*short_name_of_path(path) {
        "clients" => format_count_with_noun(plan.load.clients.into(), "client"),
        "sticky" | READ_FROM_FIELD | WRITE_TO_FIELD => plan.routing_label(),
        _ => return false,
    };
    // The number may have no thousands separators.
    plan.name.split(", ").any(|part| part.replace(',', "") == phrase.replace(',', ""))
}

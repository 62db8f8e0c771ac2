//! Recognizes the documented operations that could destroy data or disturb a system.

use fwit_plan::protocol::HttpMethod;
use serde_json::Value;

use crate::id_names::is_key_container_name;
use crate::risks::find_account_risk;

/// Words in the path or the tags of a write that administers a system.
const ADMINISTRATIVE_WORDS: [&str; 27] = [
    "actuator",
    "admin",
    "administration",
    "backup",
    "cluster",
    "drain",
    "drop",
    "eviction",
    "failover",
    "flush",
    "maintenance",
    "manage",
    "management",
    "namespaces",
    "nodes",
    "purge",
    "reboot",
    "reload",
    "reset",
    "restart",
    "restore",
    "seal",
    "shutdown",
    "sys",
    "system",
    "truncate",
    "upgrade",
];

/// Path segments that run commands or open streams, with any method.
const INTERACTIVE_SEGMENTS: [&str; 5] = ["attach", "exec", "portforward", "proxy", "watch"];

pub(super) fn find_risk(method: HttpMethod, path: &str, operation: &Value) -> Option<&'static str> {
    let path = path.to_ascii_lowercase();
    let segments: Vec<&str> = path.split('/').filter(|segment| !segment.is_empty()).collect();
    let id = operation.get("operationId").and_then(Value::as_str).unwrap_or_default();
    let id = id.to_ascii_lowercase().replace(['_', '-'], "");
    let is_bulk_delete = ["deleteall", "deletebyquery", "deletemany", "bulkdelete"]
        .iter()
        .any(|name| id.contains(name));
    if method == HttpMethod::Delete && addresses_collection(&segments) || is_bulk_delete {
        Some("deletes a collection")
    } else if segments.iter().any(|segment| INTERACTIVE_SEGMENTS.contains(segment)) {
        Some("runs commands or opens a stream")
    } else if method.has_body() && is_administrative(&segments, operation) {
        Some("administers the system")
    } else {
        find_account_risk(method, &path)
    }
}

fn is_parameter(segment: &str) -> bool {
    segment.contains('{')
}

/// Whether a path names many records, and not a single one.
fn addresses_collection(segments: &[&str]) -> bool {
    match segments {
        [.., parent, last] if is_parameter(last) => {
            is_key_container_name(last.trim_matches(['{', '}']))
                || !is_parameter(parent) && is_key_container_name(parent)
        }
        [last] if is_parameter(last) => is_key_container_name(last.trim_matches(['{', '}'])),
        // A delete below an item updates that item.
        [.., item, _] if is_parameter(item) => is_key_container_name(item.trim_matches(['{', '}'])),
        _ => true,
    }
}

/// Whether the fixed segments of a path, or the operation's tags, suggest administration.
fn is_administrative(segments: &[&str], operation: &Value) -> bool {
    // `/namespaces/{namespace}/pods` only uses a namespace.
    let is_parent = |index: usize| segments[index] == "namespaces" && index + 2 < segments.len();
    let tags = operation
        .get("tags")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    let names = segments
        .iter()
        .enumerate()
        .filter(|(index, segment)| !is_parameter(segment) && !is_parent(*index));
    let mut words = names
        .map(|(_, segment)| *segment)
        .chain(tags)
        .flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
    words.any(|word| ADMINISTRATIVE_WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)))
}

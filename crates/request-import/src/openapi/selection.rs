//! Lists the operations of an OpenAPI document, and selects those to import. Operations that could
//! destroy data or disturb a system are only imported if the user names them.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::MAX_OPERATIONS;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::refs::resolve_ref;
use crate::existing_records::find_account_risk;
use crate::notes::Notes;
use crate::urls::is_key_container_name;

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
/// Maximum number of operations that a note names.
const MAX_NAMED_OPERATIONS: usize = 5;

/// An operation that the user can choose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationChoice {
    /// Method and path: `GET /pets/{id}`.
    pub label: String,
    /// Its `operationId`; may be empty.
    pub id: String,
    /// Why it is off by default: `deletes a collection`.
    pub risk: Option<String>,
}

pub(super) struct DocumentedOperation<'a> {
    pub choice: OperationChoice,
    pub method: HttpMethod,
    pub path: &'a str,
    /// The path's entry in the document.
    pub item: &'a Value,
    pub operation: &'a Value,
}

pub(super) fn find_operations<'a>(
    document: &'a Value,
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let paths = document
        .get("paths")
        .and_then(Value::as_object)
        .ok_or("The OpenAPI document has no paths.")?;
    let mut found = Vec::new();
    for (path, item) in paths {
        let item = resolve_ref(document, item);
        for (method_name, operation) in item.as_object().into_iter().flatten() {
            let Some(method) =
                HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(method_name))
            else {
                notes.extend(
                    (method_name == "trace").then(|| format!("{method_name} {path} was left out.")),
                );
                continue;
            };
            let choice = OperationChoice {
                label: format!("{} {path}", method.name()),
                id: operation.get("operationId").and_then(Value::as_str).unwrap_or_default().into(),
                risk: find_risk(method, path, operation).map(Into::into),
            };
            found.push(DocumentedOperation { choice, method, path, item, operation });
        }
    }
    Ok(found)
}

fn find_risk(method: HttpMethod, path: &str, operation: &Value) -> Option<&'static str> {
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

/// The operations that `only` selects, or without patterns all harmless ones. A risky operation
/// must be named in full.
pub(super) fn select_operations<'a>(
    all: Vec<DocumentedOperation<'a>>,
    only: &[String],
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let matches = |pattern: &str, found: &DocumentedOperation| {
        [&found.choice.label, &found.choice.id, found.path]
            .iter()
            .any(|name| matches_pattern(pattern, name))
    };
    if let Some(pattern) =
        only.iter().find(|pattern| !all.iter().any(|found| matches(pattern, found)))
    {
        return Err(format!(
            "No operation matches “{pattern}”. Write an operation's ID, a path, or both method and path; --list shows them."
        ));
    }
    let requested = all
        .into_iter()
        .filter(|found| only.is_empty() || only.iter().any(|pattern| matches(pattern, found)));
    let is_named = |choice: &OperationChoice| {
        only.iter().any(|name| *name == choice.label || *name == choice.id)
    };
    let (selected, risky): (Vec<_>, Vec<_>) =
        requested.partition(|found| found.choice.risk.is_none() || is_named(&found.choice));
    if selected.len() > MAX_OPERATIONS {
        return Err(format!(
            "{} operations are too many: a protocol has up to {MAX_OPERATIONS}. Choose some, in the terminal with --only; --list shows them.",
            selected.len()
        ));
    }
    if !risky.is_empty() {
        let describe = |found: &DocumentedOperation| {
            format!("{} ({})", found.choice.label, found.choice.risk.as_deref().unwrap_or_default())
        };
        let named: Vec<String> = risky.iter().take(MAX_NAMED_OPERATIONS).map(describe).collect();
        let more = risky.len() - named.len();
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        notes.push_front(format!(
            "Left out as dangerous: {}{more}. To include one, name its method and path with --only.",
            named.join(", ")
        ));
    }
    Ok(selected)
}

/// `*` in the pattern matches any text.
fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, end) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let rest = text.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    rest.and_then(|rest| {
        middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))
    })
    .is_some()
}

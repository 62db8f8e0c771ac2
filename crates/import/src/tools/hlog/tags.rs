//! Interprets the tags of intervals, which each tool names in its own way.

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;

/// Which latency of a request a tag stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LatencyKind {
    /// From sending the request to the response.
    Service,
    Wait,
    /// From the scheduled start to the response.
    Response,
}

/// Splits `GET-st`, `get.servicetime` or `Intended-GET` into the operation and the kind of latency.
pub(super) fn split_op_and_latency_kind(tag: &str) -> (&str, LatencyKind) {
    // YCSB's name for the response time; the service time has no name.
    if let Some(op) = tag.strip_prefix("Intended-") {
        return (op, LatencyKind::Response);
    }
    let (op, name) = tag.rsplit_once(['-', '.', '_', ' ', ':', '/']).unwrap_or(("", tag));
    let part = match name.to_ascii_lowercase().as_str() {
        "st" | "svc" | "service" | "servicetime" => LatencyKind::Service,
        "wt" | "wait" | "waittime" => LatencyKind::Wait,
        "rt" | "resp" | "response" | "responsetime" => LatencyKind::Response,
        // `get_service_time`
        "time" if !op.is_empty() => return split_op_and_latency_kind(op),
        _ => return (tag, LatencyKind::Service),
    };
    (op, part)
}

/// The operations whose requests the log records more than once: as service time, as wait, and as
/// response time, which is the sum of both.
pub(super) fn ops_with_several_latency_kinds(head: &[u8]) -> BTreeSet<String> {
    let text = String::from_utf8_lossy(head);
    let tags = text.lines().filter_map(|line| line.strip_prefix("Tag=")?.split(',').next());
    let parts: Vec<(&str, LatencyKind)> = tags.map(split_op_and_latency_kind).collect();
    let other =
        |op: &str| parts.iter().any(|(name, part)| *name == op && *part != LatencyKind::Response);
    let responses = parts.iter().filter(|(op, part)| *part == LatencyKind::Response && other(op));
    responses.map(|(op, _)| (*op).to_string()).collect()
}

/// Whether an operation reads or writes, from words in its tag.
pub(super) fn operation_kind_from_tag(tag: &str) -> OperationKind {
    let tag = tag.to_ascii_lowercase();
    let writes = ["set", "put", "post", "patch", "write", "insert", "update", "delete"];
    if writes.iter().any(|w| tag.contains(w)) { OperationKind::Write } else { OperationKind::Read }
}

//! The table of the slowest requests.

mod of_second;

use std::cmp::Reverse;

use fwit_analysis::run::view::{RunView, SlowRequest};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

pub use self::of_second::describe_slowest_in_second;
use crate::number_format::format_elapsed;

/// Each column's heading, and whether it is numeric.
pub const SLOWEST_REQUEST_COLUMNS: [(&str, bool); 7] = [
    ("after", true),
    ("took", true),
    ("operation", false),
    ("node", false),
    ("client", true),
    ("main delay or error", false),
    ("key and id", false),
];

/// The slowest requests of an operation, or of all, slowest first.
pub fn slowest_requests<'a>(
    run: &'a RunView,
    op: Option<&str>,
    limit: usize,
) -> Vec<&'a SlowRequest> {
    let mut list: Vec<&SlowRequest> =
        run.file.slowest.iter().filter(|slow| op.is_none_or(|op| slow.op == op)).collect();
    list.sort_by_key(|slow| (Reverse(slow.took_us), slow.at_us));
    list.truncate(limit);
    list
}

/// The cells of a request. Its time counts from `origin_s`.
pub fn slow_request_cells(slow: &SlowRequest, origin_s: u32) -> [String; 7] {
    let node = match (slow.node.as_str(), slow.responding_node.as_str()) {
        (requested, "") => requested.to_string(),
        (requested, responder) => format!("{requested}, then {responder}"),
    };
    let texts = [slow.key.as_str(), slow.id.as_str()];
    let texts: Vec<&str> = texts.into_iter().filter(|text| !text.is_empty()).collect();
    [
        format_elapsed(slow.at_us as f64 / 1e6 - f64::from(origin_s)),
        Micros(slow.took_us).to_string(),
        slow.op.clone(),
        node,
        slow.client.map(|client| client.to_string()).unwrap_or_default(),
        slowest_part_or_failure_label(slow),
        texts.join(" · "),
    ]
}

/// The part that took most of the time, or how the request failed.
fn slowest_part_or_failure_label(slow: &SlowRequest) -> String {
    if slow.outcome != RequestOutcome::Ok {
        return slow.outcome.label().to_string();
    }
    let names = ["waiting for a connection", "redirects", "browser", "node and network", "page"];
    // A component that exceeds the total cannot be part of the time that the table shows.
    let parts =
        names.into_iter().zip(slow.parts_us).filter(|(_, us)| (1..=slow.took_us).contains(us));
    let largest = parts.max_by_key(|(_, us)| *us);
    largest.map_or_else(String::new, |(name, us)| format!("{name}, {}", Micros(us)))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    fn sample_slow_request(op: &str, took_us: u64) -> SlowRequest {
        SlowRequest {
            op: op.into(),
            at_us: 61_000_000,
            took_us,
            client: Some(3),
            node: "n2".into(),
            responding_node: "n1".into(),
            key: "k".into(),
            outcome: RequestOutcome::Ok,
            id: "req-7".into(),
            parts_us: [0, 5_000, 0, took_us, 10],
        }
    }

    #[test]
    fn sorts_slowest_first_across_operations() {
        let mut run = sample_run_view("a", 1.0);
        run.file.slowest = vec![
            sample_slow_request("get", 9_000),
            sample_slow_request("get", 7_000),
            sample_slow_request("set", 8_000),
        ];
        let ops: Vec<&str> =
            slowest_requests(&run, None, 2).iter().map(|slow| slow.op.as_str()).collect();
        assert_eq!(ops, ["get", "set"]);
        assert_eq!(slowest_requests(&run, Some("set"), 20).len(), 1);
        assert_eq!(
            slow_request_cells(&run.file.slowest[0], 0),
            [
                "1:01",
                "9.00 ms",
                "get",
                "n2, then n1",
                "3",
                "node and network, 9.00 ms",
                "k · req-7"
            ]
        );
    }
}

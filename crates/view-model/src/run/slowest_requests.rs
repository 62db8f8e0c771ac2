//! Selects the slowest requests of a run.

use std::cmp::Reverse;

use fwit_analysis::run::view::{RunView, SlowRequest};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::nodes::describe_election_outcome;
use super::time_origin::time_origin_s;
use crate::number_format::{format_elapsed, format_stopwatch_time};

/// The slowest requests of an operation, or of all, slowest first.
pub(crate) fn slowest_requests<'a>(
    requests: &'a [SlowRequest],
    op: Option<&str>,
    limit: usize,
) -> Vec<&'a SlowRequest> {
    let mut list: Vec<&SlowRequest> =
        requests.iter().filter(|slow| op.is_none_or(|op| slow.op == op)).collect();
    list.sort_by_key(|slow| (Reverse(slow.took_us), slow.at_us));
    list.truncate(limit);
    list
}

/// The columns of the table of the slowest requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SlowRequestColumn {
    After,
    Took,
    Operation,
    Node,
    Client,
    Cause,
    KeyAndId,
}

impl SlowRequestColumn {
    pub const ALL: [Self; 7] = [
        Self::After,
        Self::Took,
        Self::Operation,
        Self::Node,
        Self::Client,
        Self::Cause,
        Self::KeyAndId,
    ];

    pub fn heading(self) -> &'static str {
        match self {
            Self::After => "after",
            Self::Took => "took",
            Self::Operation => "operation",
            Self::Node => "node",
            Self::Client => "client",
            Self::Cause => "main delay or error",
            Self::KeyAndId => "key and id",
        }
    }

    pub fn is_number(self) -> bool {
        matches!(self, Self::After | Self::Took | Self::Client)
    }

    /// The request's time counts from `origin_s`.
    pub fn text(self, slow: &SlowRequest, origin_s: u32) -> String {
        match self {
            Self::After => format_elapsed(slow.at_us as f64 / 1e6 - f64::from(origin_s)),
            Self::Took => Micros(slow.took_us).to_string(),
            Self::Operation => slow.op.clone(),
            Self::Node if slow.responding_node.is_empty() => slow.node.clone(),
            Self::Node => format!("{}, then {}", slow.node, slow.responding_node),
            Self::Client => slow.client.map(|client| client.to_string()).unwrap_or_default(),
            Self::Cause => slowest_part_or_failure_label(slow),
            Self::KeyAndId => {
                let texts = [slow.key.as_str(), slow.id.as_str()];
                Vec::from_iter(texts.into_iter().filter(|text| !text.is_empty())).join(" · ")
            }
        }
    }
}

/// The part that took most of the time, or how the request failed.
fn slowest_part_or_failure_label(slow: &SlowRequest) -> String {
    if slow.outcome != RequestOutcome::Ok {
        return slow.outcome.label().to_string();
    }
    let [wait_us, redirect_us, browser_us, service_us, page_us] = slow.parts_us;
    let parts = [
        ("waiting for a connection", wait_us),
        ("redirects", redirect_us),
        ("browser", browser_us),
        ("node and network", service_us),
        ("page", page_us),
    ];
    // A component that exceeds the total cannot be part of the time that the table shows.
    let parts = parts.into_iter().filter(|(_, us)| (1..=slow.took_us).contains(us));
    let largest = parts.max_by_key(|(_, us)| *us);
    largest.map_or_else(String::new, |(name, us)| format!("{name}, {}", Micros(us)))
}

/// The slowest request in a second, and what happened in that second, for a selected point of a
/// chart.
pub fn describe_slowest_in_second(run: &RunView, second: u32) -> Option<String> {
    let (op, node, us) = run.seconds.iter().find(|s| s.t_s == second)?.slowest.as_ref()?;
    let start_s = f64::from(second);
    let overlaps = |from: f64, until: f64| from < start_s + 1.0 && until >= start_s;
    let elections = run.file.leadership.iter().flat_map(|leadership| leadership.elections());
    let changes = elections.filter(|e| overlaps(e.at_s, e.at_s + e.no_leader_s));
    let changes = changes.map(|e| describe_election_outcome(&e));
    let events = run.file.timeline.iter().filter(|event| overlaps(event.at_s, event.until_s));
    let events_text: Vec<String> =
        changes.chain(events.map(|event| event.description.clone())).collect();
    let then = match events_text.as_slice() {
        [] => String::new(),
        list => format!(" Then: {}.", list.join("; ")),
    };
    let destination = if node.is_empty() { String::new() } else { format!(" to {node}") };
    let time = match second.checked_sub(time_origin_s(&[run])) {
        Some(second) => format!("at {}", format_stopwatch_time(1_000_000 * u64::from(second))),
        None => "in this second of the warm-up".into(),
    };
    Some(format!("Slowest request {time}: “{op}”{destination}, {}.{then}", Micros(u64::from(*us))))
}

/// W3C Trace Context has 16 bytes in hexadecimal.
const TRACE_ID_CHARS: usize = 32;

/// The trace ID in a request's ID: the whole of it, or a part of a `traceparent`.
pub(crate) fn extract_trace_id(request_id: &str) -> Option<&str> {
    let trace = request_id.split('-').find(|part| part.len() == TRACE_ID_CHARS)?;
    trace.bytes().all(|byte| byte.is_ascii_hexdigit()).then_some(trace)
}

/// The address of a trace. `None` unless the viewer's address is http or https and contains
/// `{trace_id}`.
pub(crate) fn trace_viewer_url(url_template: &str, request_id: &str) -> Option<String> {
    let url_template = url_template.trim();
    let is_web = ["http://", "https://"].iter().any(|scheme| url_template.starts_with(scheme));
    // Hexadecimal digits need no encoding in an address.
    (is_web && url_template.contains("{trace_id}")).then(|| {
        extract_trace_id(request_id).map(|trace| url_template.replace("{trace_id}", trace))
    })?
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{PerSecondView, TimelineEvent, TimelineEventKind};
    use fwit_quantities::sample::RequestOutcome;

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
        let ops: Vec<&str> = slowest_requests(&run.file.slowest, None, 2)
            .iter()
            .map(|slow| slow.op.as_str())
            .collect();
        assert_eq!(ops, ["get", "set"]);
        assert_eq!(slowest_requests(&run.file.slowest, Some("set"), 20).len(), 1);
        assert_eq!(
            SlowRequestColumn::ALL.map(|column| column.text(&run.file.slowest[0], 0)),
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

    #[test]
    fn second_description_lists_its_events() {
        let mut run = sample_run_view("a", 1.0);
        let slowest = Some(("set".into(), "n1".into(), 900_000));
        run.seconds = vec![PerSecondView { t_s: 12, slowest, ..PerSecondView::default() }];
        let event = |at_s, description: &str| TimelineEvent {
            at_s,
            until_s: at_s + 1.0,
            kind: TimelineEventKind::Fault,
            description: description.into(),
        };
        run.file.timeline = vec![event(12.5, "pause n1"), event(20.0, "pause n2")];
        assert_eq!(
            describe_slowest_in_second(&run, 12).unwrap(),
            "Slowest request at 0:12: “set” to n1, 900 ms. Then: pause n1."
        );
        assert_eq!(describe_slowest_in_second(&run, 13), None);
    }

    #[test]
    fn links_only_valid_trace_ids() {
        let id = "0af7651916cd43dd8448eb211c80319c";
        let viewer = "https://traces.example/{trace_id}";
        let link = Some(format!("https://traces.example/{id}"));
        assert_eq!(trace_viewer_url(viewer, id), link);
        assert_eq!(trace_viewer_url(viewer, &format!("00-{id}-b7ad6b7169203331-01")), link);
        for (viewer, id) in [
            (viewer, "req-7"),
            (viewer, "../../../../../../../../../../../"),
            ("https://traces.example/", id),
            ("javascript:alert('{trace_id}')", id),
        ] {
            assert_eq!(trace_viewer_url(viewer, id), None, "{viewer} {id}");
        }
    }
}

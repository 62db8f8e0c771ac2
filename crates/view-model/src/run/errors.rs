//! Describes a run's failed requests, with advice.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{ErrorGroup, RunFile, RunView, StatsRow};
use fwit_plan::plan::threshold::{Threshold, parse_threshold};
use fwit_quantities::statistic::Statistic;

use crate::number_format::format_percent;

/// Failures that no threshold limits, so that the run passes despite them.
pub(crate) enum UnlimitedFailures<'a> {
    Passes {
        flow: &'a str,
        share: f64,
    },
    Requests {
        share: f64,
    },
    /// Thresholds limit only the errors of other operations.
    Operation {
        name: &'a str,
        share: f64,
    },
}

impl<'a> UnlimitedFailures<'a> {
    pub fn find(run: &'a RunView) -> Option<UnlimitedFailures<'a>> {
        for row in &run.flows {
            let Some(flow) = row.op.as_deref() else { continue };
            if row.errors() > 0 && !has_flow_limit(run, flow) {
                return Some(UnlimitedFailures::Passes { flow, share: row.error_share() });
            }
        }
        if run.total.errors() > 0 && list_error_limits(run).is_empty() {
            return Some(UnlimitedFailures::Requests { share: run.total.error_share() });
        }
        let row = run.by_op.iter().find(|row| row.errors() > 0 && !has_error_limit(run, row))?;
        Some(UnlimitedFailures::Operation { name: row.op.as_deref()?, share: row.error_share() })
    }

    pub fn describe(&self) -> String {
        match self {
            UnlimitedFailures::Passes { flow, share } => format!(
                "But {} of the passes through “{flow}” failed, and no threshold limits that.",
                format_percent(*share)
            ),
            UnlimitedFailures::Requests { share } => format!(
                "But {} of the requests failed, and no threshold limits errors.",
                format_percent(*share)
            ),
            UnlimitedFailures::Operation { name, share } => format!(
                "But {} of the requests of “{name}” failed, and no threshold limits that.",
                format_percent(*share)
            ),
        }
    }
}

/// Whether a threshold on errors applies to this operation. One on a flow, or in another tool's
/// syntax, may.
fn has_error_limit(run: &RunView, operation: &StatsRow) -> bool {
    list_error_limits(run).iter().any(|limit| match limit {
        ErrorLimit::AllRequests | ErrorLimit::Unparsed(_) => true,
        ErrorLimit::Named(name) => {
            let mut rows = run.flows.iter().chain([operation]);
            rows.any(|row| row.op.as_ref() == Some(name))
        }
    })
}

/// What a threshold on errors applies to.
enum ErrorLimit {
    AllRequests,
    /// An operation or a flow.
    Named(String),
    /// A threshold in another tool's syntax that mentions errors. Its text is all there is.
    Unparsed(String),
}

fn list_error_limits(run: &RunView) -> Vec<ErrorLimit> {
    let rows = run.by_op.iter().chain(&run.flows);
    let names = Vec::from_iter(rows.filter_map(|row| row.op.as_deref()));
    let limit_of = |text: &str| match parse_threshold(text, &names) {
        Ok(Threshold { statistic: Statistic::ERRORS, op, .. }) => {
            Some(op.map_or(ErrorLimit::AllRequests, ErrorLimit::Named))
        }
        Ok(_) => None,
        Err(_) => text.contains("errors").then(|| ErrorLimit::Unparsed(text.into())),
    };
    run.file.thresholds.iter().filter_map(|result| limit_of(&result.text)).collect()
}

/// A limit on all requests does not count the passes through a flow.
fn has_flow_limit(run: &RunView, flow: &str) -> bool {
    list_error_limits(run).iter().any(|limit| match limit {
        ErrorLimit::AllRequests => false,
        ErrorLimit::Named(name) => name == flow,
        ErrorLimit::Unparsed(text) => text.contains(&format!("{flow}.errors")),
    })
}

/// Substrings of known error messages, each with an explanation and a fix.
const KNOWN_ERROR_ADVICE: [(&str, &str); 5] = [
    (
        "HTTP 403: AccessDenied",
        "S3 also denies a read of a missing key unless the credentials have s3:ListBucket. If only some reads fail, grant that.",
    ),
    (
        "database space exceeded",
        "etcd's database has reached its quota. Compact and defragment it, then disarm the alarm \
         (etcdctl alarm disarm), or raise --quota-backend-bytes.",
    ),
    (
        "invalid auth token",
        "The API key is an etcd token that has expired. Get a new one from /v3/auth/authenticate, \
         or start etcd with a longer --auth-token-ttl.",
    ),
    (
        "\"MOVED ",
        "These nodes are a Redis Cluster, and webdis does not follow it from node to node. Use a \
         Redis without cluster mode.",
    ),
    (
        "NOREPLICAS",
        "Redis refuses writes because too few replicas are connected (min-replicas-to-write).",
    ),
];

const UNAUTHORIZED: u16 = 401;
const CREDENTIALS_ADVICE: &str = "Every response was a 401, so the credentials are missing or wrong. Pass an API key in the form, or with --key-env VARIABLE.";

/// Advice for known errors of servers.
///
/// A run has only the text of a server's response, so messages are recognized by a substring.
pub fn advice_for_run(file: &RunFile) -> Vec<&'static str> {
    let mut advice = advice_for_errors(&file.errors);
    // fwit's flags don't help with another tool's run.
    if advice.is_empty() && file.source.is_none() && file.statuses.keys().eq([&UNAUTHORIZED]) {
        advice.push(CREDENTIALS_ADVICE);
    }
    advice
}

/// Advice for the messages in these groups, without duplicates.
fn advice_for_errors(groups: &[ErrorGroup]) -> Vec<&'static str> {
    let occurs = |(part, _): &&(&str, &str)| groups.iter().any(|group| group.text.contains(part));
    KNOWN_ERROR_ADVICE.iter().filter(occurs).map(|(_, advice)| *advice).collect()
}

/// The error groups of the selected operations and nodes whose span, from first to last failure,
/// overlaps the selected time range.
pub fn error_groups_in_selection<'a>(
    file: &'a RunFile,
    selection: &RunSelection,
) -> Vec<&'a ErrorGroup> {
    let ops = selection.selected_operations(file);
    let second = |us: u64| (us / 1_000_000) as u32;
    let overlaps = |g: &ErrorGroup| {
        let time_range = selection.seconds.filter(|_| has_timestamps(g));
        time_range.is_none_or(|(from, to)| second(g.first_us) < to && second(g.last_us) >= from)
    };
    let all = file.errors.iter().filter(|g| {
        ops.as_ref().is_none_or(|ops| ops.contains(&g.op))
            && selection.includes_node(g.failing_node())
    });
    all.filter(|g| overlaps(g)).collect()
}

/// The start of the message, as the end of a sentence.
pub(crate) fn quote_error(group: &ErrorGroup) -> String {
    const MAX_QUOTED_CHARS: usize = 160;
    match group.text.char_indices().nth(MAX_QUOTED_CHARS) {
        Some((end, _)) => format!("{}…", &group.text[..end]),
        None => format!("{}.", group.text.trim_end_matches('.')),
    }
}

/// Whether the file has the times of these failures. Files of other tools may lack them.
pub fn has_timestamps(group: &ErrorGroup) -> bool {
    group.last_us > 0 || !group.samples.is_empty()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::summary::build_run_view;
    use fwit_plan::protocol::OperationKind;
    use fwit_quantities::sample::RequestOutcome;
    use fwit_run_file::fixtures::sample_run;

    use super::*;

    #[test]
    fn a_limit_on_one_operation_does_not_cover_another() {
        let mut run = build_run_view(&sample_run());
        let row_of = |name: &str| StatsRow { op: Some(name.into()), ..run.total.clone() };
        run.by_op = vec![row_of("get"), row_of("set")];
        let cases = [
            ("errors < 1%", true),
            ("get.errors < 1%", true),
            ("set.errors < 1%", false),
            ("get.p95 < 1s", false),
        ];
        for (text, is_limited) in cases {
            let result = serde_json::json!({ "text": text, "words": "" });
            run.file.thresholds = vec![serde_json::from_value(result).unwrap()];
            assert_eq!(has_error_limit(&run, &run.by_op[0]), is_limited, "{text}");
        }
    }

    fn sample_error_group(
        outcome: RequestOutcome,
        node: &str,
        count: u64,
        from_s: u64,
        to_s: u64,
    ) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome,
            op: "get".into(),
            node: node.into(),
            text: String::new(),
            count,
            first_us: from_s * 1_000_000,
            last_us: to_s * 1_000_000,
            samples: Vec::new(),
        }
    }

    #[test]
    fn known_messages_come_with_advice() {
        let with = |text: &str| ErrorGroup {
            text: text.into(),
            ..sample_error_group(RequestOutcome::Rejected, "n1", 1, 0, 1)
        };
        let moved = with(r#"HTTP 200: {"SET":[false,"MOVED 866 127.0.0.1:7002"]}"#);
        let full = with("HTTP 429: etcdserver: mvcc: database space exceeded");
        let messages = advice_for_errors(&[moved.clone(), moved, full]);
        assert_eq!(messages.len(), 2);
        assert!(messages[0].contains("defragment") && messages[1].contains("Redis Cluster"));
        assert!(advice_for_errors(&[with("HTTP 500")]).is_empty());
    }

    #[test]
    fn credentials_are_blamed_only_if_no_request_was_authorized() {
        let mut file = fwit_run_file::fixtures::sample_run();
        file.statuses = [(401, 50)].into();
        assert!(advice_for_run(&file).concat().contains("--key-env"));
        file.statuses.insert(200, 1);
        assert!(advice_for_run(&file).is_empty());
    }

    #[test]
    fn selection_keeps_overlapping_error_groups() {
        let groups = [
            sample_error_group(RequestOutcome::Timeout, "n1", 5, 3, 4),
            sample_error_group(RequestOutcome::Network, "n1", 1, 8, 9),
            sample_error_group(RequestOutcome::Timeout, "n2", 9, 1, 20),
        ];
        let mut file = RunFile { errors: groups.into(), ..fwit_run_file::fixtures::sample_run() };
        // The filter for writes then matches no operation.
        file.operations.retain(|op| op.kind == OperationKind::Read);
        let count = |selection: &RunSelection| error_groups_in_selection(&file, selection).len();
        let mut selection = RunSelection { seconds: Some((5, 8)), ..RunSelection::default() };
        assert_eq!(count(&selection), 1);
        selection.seconds = Some((4, 9));
        assert_eq!(count(&selection), 3);
        selection.nodes = vec!["n1".into()];
        assert_eq!(count(&selection), 2);
        selection.ops = vec!["set".into()];
        assert_eq!(count(&selection), 0);
        for (kind, expected) in [(OperationKind::Read, 3), (OperationKind::Write, 0)] {
            let selection = RunSelection { kind: Some(kind), ..RunSelection::default() };
            assert_eq!(count(&selection), expected);
        }
    }
}

//! The checks that the planned requests were sent and succeeded: in total, and by operation, node
//! and flow.

use fwit_plan::plan::threshold;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::statistic::Statistic;
use fwit_run_file::flows::FlowResult;
use fwit_run_file::format::{ErrorGroup, NodeRecord, OutcomeCounts, RunFile};
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::timeline::{RunEndReason, TimelineEventKind};
use fwit_run_file::warning::{WarningKind, WarningLevel};
use fwit_run_file::workload::LoginResult;

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::{Check, CheckKind, StatusAndDetail};
use crate::judgement::failures::{MOSTLY_FAILED_SHARE, are_most_requests};
use crate::run::outages::{OutageScope, find_outages};
use crate::run::silent_nodes::{SilentNodes, is_unresponsive};
use crate::run::useless_responses::describe_useless_operation;

/// With fewer requests, an operation's failures may be due to chance.
const MIN_REQUESTS_TO_FAIL: u64 = 20;

fn describe_failure_count(counts: &OutcomeCounts) -> String {
    let ended = counts.successes().saturating_add(counts.errors());
    format!(
        "{} of {} failed",
        format_integer(counts.errors()),
        format_count_with_noun(ended, "request")
    )
}

/// For how long in the measured window no request succeeded, s.
fn total_outage_s(file: &RunFile) -> f64 {
    let outages = find_outages(file).into_iter().filter(|it| it.scope == OutageScope::All);
    outages.map(|outage| outage.until_s - outage.from_s.max(file.window.warmup_s)).sum()
}

/// Fails if no request succeeded, or more than half of those without an error threshold failed.
pub(super) fn evaluate_error_share(file: &RunFile) -> StatusAndDetail {
    let total: OutcomeCounts = file.totals.values().sum();
    // Requests of the warm-up may have ended in the measured time.
    if total.issued == 0 && file.counts.iter().all(|counts| counts.successes_for_rate() == 0) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    if total.issued > 0 && total.aborted == total.issued {
        return (NotChecked, "fwit aborted every request".into());
    }
    if total.successes() == 0 {
        return (
            Failed,
            format!("no request succeeded{}", describe_most_frequent_error(file, |_| true)),
        );
    }
    let thresholds = ErrorThresholds::of_run(file);
    let has_no_threshold = |op: &str| !thresholds.covers(op);
    let rest: OutcomeCounts =
        file.totals.iter().filter(|(op, _)| has_no_threshold(op)).map(|(_, c)| c).sum();
    let ended = rest.successes().saturating_add(rest.errors());
    let is_all = file.totals.keys().all(|op| has_no_threshold(op));
    let has_enough = is_all || ended >= MIN_REQUESTS_TO_FAIL;
    if has_enough && are_most_requests(rest.errors() as f64 / ended as f64) {
        let scope = if is_all { "" } else { " in operations without a threshold" };
        let error = describe_most_frequent_error(file, has_no_threshold);
        return (Failed, format!("{}{scope}{error}", describe_failure_count(&rest)));
    }
    if total.not_found == total.successes() {
        let requests = format_count_with_noun(total.not_found, "request");
        let advice = "Check the path, or write the keys first";
        return (NotChecked, format!("all {requests} without an error found nothing. {advice}"));
    }
    // Clients pause after failed connections, so an outage adds few errors.
    if total_outage_s(file) > MOSTLY_FAILED_SHARE * file.window.measured_s {
        return (
            Inconclusive,
            "no request succeeded in more than half of the measured time".into(),
        );
    }
    let not_found = format_integer(total.not_found);
    let conflicts = format_integer(total.conflict);
    (
        Passed,
        format!("{}; not found {not_found}, conflict {conflicts}", describe_failure_count(&total)),
    )
}

/// The operations whose errors the plan expects, because it has a threshold for them.
///
/// The operation or flow of each error threshold; `None` for one that covers all operations.
struct ErrorThresholds(Vec<Option<String>>);

impl ErrorThresholds {
    fn of_run(file: &RunFile) -> ErrorThresholds {
        let flows = file.flows.iter().map(|flow| flow.name.as_str());
        let ops = Vec::from_iter(file.operations.iter().map(|op| op.name.as_str()).chain(flows));
        // A capacity search skips the plan's thresholds, but they still say which errors are
        // expected.
        let skipped = file.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
        let texts = file.thresholds.iter().map(|threshold| &threshold.text).chain(skipped);
        let parsed = texts.filter_map(|text| threshold::parse_threshold(text, &ops).ok());
        ErrorThresholds(parsed.filter(|t| t.statistic == Statistic::ERRORS).map(|t| t.op).collect())
    }

    /// Whether a threshold applies to the operation: its own, or one for all operations.
    fn covers(&self, op: &str) -> bool {
        self.0.contains(&None) || self.has_own_for(op)
    }

    fn has_own_for(&self, op: &str) -> bool {
        self.0.iter().flatten().any(|name| name == op)
    }
}

/// Maximum number of operations named in a message.
const MAX_LISTED_OPERATIONS: usize = 5;

/// Fails if all requests of an operation failed, unless the plan has `OPERATION.errors` for it.
pub(super) fn evaluate_failing_operations(file: &RunFile) -> StatusAndDetail {
    if has_no_outcomes(file) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let thresholds = ErrorThresholds::of_run(file);
    let failing = file.totals.iter().filter(|(op, counts)| {
        counts.successes() == 0 && counts.errors() > 0 && !thresholds.has_own_for(op)
    });
    let (certain, rare): (Vec<_>, Vec<_>) =
        failing.partition(|(_, counts)| counts.errors() >= MIN_REQUESTS_TO_FAIL);
    if !certain.is_empty() {
        return (Failed, describe_failing_operations(file, &certain));
    }
    if let Some(problem) = describe_useless_operation(file) {
        return (Inconclusive, problem);
    }
    if !rare.is_empty() {
        let failures = describe_failing_operations(file, &rare);
        let limit = format!("This check fails only after {MIN_REQUESTS_TO_FAIL} such requests");
        return (Inconclusive, format!("{failures}. {limit}"));
    }
    for (op, counts) in &file.totals {
        if counts.conflict >= MIN_REQUESTS_TO_FAIL && counts.conflict == counts.successes() {
            let conflicts = format_count_with_noun(counts.conflict, "conflict");
            return (Inconclusive, format!("“{op}” never succeeded: {conflicts}"));
        }
    }
    let succeeded = file.totals.values().filter(|counts| counts.successes() > 0).count();
    let operations = format_count_with_noun(succeeded as u64, "operation");
    (Passed, format!("{operations} had successful requests"))
}

fn describe_failing_operations(file: &RunFile, failing: &[(&String, &OutcomeCounts)]) -> String {
    let mut parts = Vec::new();
    for (op, counts) in failing.iter().take(MAX_LISTED_OPERATIONS) {
        let requests = format_count_with_noun(counts.errors(), "request");
        let error = describe_most_frequent_error(file, |name| name == op.as_str());
        parts.push(format!("“{op}” failed in all of its {requests}{error}"));
    }
    if failing.len() > MAX_LISTED_OPERATIONS {
        parts.push(format!("and {} more", failing.len() - MAX_LISTED_OPERATIONS));
    }
    parts.join("; ")
}

/// `, most often “HTTP 500” at n1`, for the errors of these operations.
fn describe_most_frequent_error(file: &RunFile, is_included: impl Fn(&str) -> bool) -> String {
    let groups = file.errors.iter().filter(|group| is_included(&group.op));
    let most_frequent = ErrorGroup::most_frequent(groups);
    let Some(group) = most_frequent.filter(|group| !group.is_unexplained()) else {
        return String::new();
    };
    format!(", most often {}", group.text_and_node())
}

/// Maximum number of nodes named in a message.
const MAX_LISTED_NODES: usize = 3;

/// The other nodes may carry the load, so this check never fails.
pub(super) fn evaluate_failing_nodes(file: &RunFile) -> StatusAndDetail {
    if has_no_outcomes(file) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let problems = Vec::from_iter(
        file.nodes
            .iter()
            .filter_map(|node| Some(describe_problem(&node.name, &find_problem(file, node)?))),
    );
    let lost = SilentNodes::find(file).describe_lost();
    let lost = lost.map(|sentence| sentence.trim_end_matches('.').to_owned());
    if problems.is_empty() {
        let succeeded = file.nodes.iter().filter(|node| has_succeeded(file, node)).count();
        let nodes = format_count_with_noun(succeeded as u64, "node");
        let exception = lost.map(|clause| format!(", but {clause}"));
        return (
            Passed,
            format!("{nodes} had successful requests{}", exception.unwrap_or_default()),
        );
    }
    let more = problems.len().saturating_sub(MAX_LISTED_NODES);
    let mut listed = Vec::from_iter(problems.into_iter().take(MAX_LISTED_NODES));
    listed.extend((more > 0).then(|| format!("and {more} more")));
    listed.extend(lost);
    (Inconclusive, listed.join("; "))
}

fn describe_problem(node: &str, problem: &NodeProblem) -> String {
    match problem {
        NodeProblem::Unused => format!("{node} completed no request, because it had no client"),
        NodeProblem::NeverResponded => format!("{node} never responded"),
        NodeProblem::FailedAll { errors, most_frequent } => {
            let requests = format_count_with_noun(*errors, "request");
            let error = most_frequent.map(|group| format!(", most often “{}”", group.text));
            format!("{node} failed all of its {requests}{}", error.unwrap_or_default())
        }
    }
}

/// A fault is recorded when its command or request has ended, so failures may begin earlier, s.
const FAULT_TIME_TOLERANCE_S: f64 = 2.0;

struct NodeRequests {
    /// A follower succeeds by redirecting a request, and the leader by executing it.
    has_succeeded: bool,
    /// Those that ended at it.
    errors: u64,
}

fn requests_of(file: &RunFile, node: &NodeRecord) -> NodeRequests {
    let mut first_hops = OutcomeCounts::default();
    let mut last_hops = OutcomeCounts::default();
    for entry in file.counts.iter().filter(|entry| entry.node == node.name) {
        first_hops.merge(&entry.counts);
        last_hops.merge(entry.last_hop.as_ref().unwrap_or(&entry.counts));
    }
    NodeRequests {
        has_succeeded: first_hops.successes() > 0 || last_hops.successes() > 0,
        errors: last_hops.errors(),
    }
}

fn has_succeeded(file: &RunFile, node: &NodeRecord) -> bool {
    requests_of(file, node).has_succeeded
}

enum NodeProblem<'a> {
    Unused,
    NeverResponded,
    FailedAll { errors: u64, most_frequent: Option<&'a ErrorGroup> },
}

fn find_problem<'a>(file: &'a RunFile, node: &NodeRecord) -> Option<NodeProblem<'a>> {
    let NodeRequests { has_succeeded, errors } = requests_of(file, node);
    if has_succeeded {
        return None;
    }
    // Its clients may have moved to other nodes during the warm-up.
    let has_never_responded = is_unresponsive(file, node);
    if errors == 0 {
        // A follower may get no request because the clients stick to the leader.
        let is_unused = !file.plan.has_leader() && !node.discovered && !file.routes_around(node);
        let unused = is_unused.then_some(NodeProblem::Unused);
        return has_never_responded.then_some(NodeProblem::NeverResponded).or(unused);
    }
    let groups = || file.errors.iter().filter(|group| *group.failing_node() == node.name);
    let first_failure_s =
        groups().map(|group| group.first_us).min().unwrap_or_default() as f64 / 1e6;
    let mut faults = file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    let follows_fault = faults.any(|fault| fault.at_s <= first_failure_s + FAULT_TIME_TOLERANCE_S);
    if follows_fault && !has_never_responded {
        return None;
    }
    Some(NodeProblem::FailedAll { errors, most_frequent: ErrorGroup::most_frequent(groups()) })
}

pub(super) fn flow_check(flow: &str) -> Check {
    Check::new(CheckKind::Flow, format!("flow {flow} completes"))
}

/// Whether more than half of the passes failed. Those don't count whose flow or step has a threshold
/// for errors. One for all requests says nothing about passes, because the other steps dilute it.
fn have_most_passes_failed(flow: &FlowResult, file: &RunFile) -> bool {
    let thresholds = ErrorThresholds::of_run(file);
    let unexpected = flow.steps.iter().filter(|step| !thresholds.has_own_for(&step.op));
    let failed: f64 = unexpected.map(|step| step.failed as f64).sum();
    // A pass may fail early, while those that will succeed are still running.
    let others = flow.completed.max(flow.begun_on_time) as f64;
    // A capacity search overloads the cluster on purpose.
    file.capacity.is_none()
        && !thresholds.has_own_for(&flow.name)
        && are_most_requests(failed / (failed + others))
}

pub(super) fn evaluate_flow(flow: &FlowResult, file: &RunFile) -> StatusAndDetail {
    let completed = format!("{} completed", format_count_with_noun(flow.completed, "pass"));
    match flow.most_failing_step() {
        Some((index, step)) => {
            let extent = if step.failed == flow.failed() { "" } else { ", most often" };
            let has_failed = flow.completed == 0 || have_most_passes_failed(flow, file);
            let status = if has_failed { Failed } else { Passed };
            (
                status,
                format!(
                    "{completed}; {} failed{extent} at step {}, “{}”",
                    format_integer(flow.failed()),
                    index + 1,
                    step.op
                ),
            )
        }
        None if flow.completed > 0 => (Passed, completed),
        None if flow.cut_off > 0 => (
            Inconclusive,
            format!(
                "none was completed; {} ended before the last step",
                format_count_with_noun(flow.cut_off, "pass")
            ),
        ),
        None => (Inconclusive, "no pass ended in the measured time".into()),
    }
}

/// The check that the load ran as planned.
pub(super) fn evaluate_load_completed(file: &RunFile) -> StatusAndDetail {
    if let Some(problems) = file.joined.as_ref().and_then(JoinedParts::describe_problems) {
        return (NotChecked, problems);
    }
    let lost = file.browsers.iter().filter(|browser| !browser.is_complete()).count();
    let is_aborted = file.thresholds.iter().any(|threshold| threshold.stopped);
    match file.ended {
        _ if lost > 0 => {
            (NotChecked, format!("{lost} of {} browsers did not finish", file.browsers.len()))
        }
        RunEndReason::Recovered => {
            (NotChecked, "fwit was closed, killed or crashed during the run".into())
        }
        _ if let Some(withheld) = file.describe_withheld_load() => (NotChecked, withheld.into()),
        _ if let Some(missed) = file.describe_missed_routing() => (NotChecked, missed),
        RunEndReason::Stopped if is_aborted => (Inconclusive, "a threshold ended it early".into()),
        RunEndReason::Stopped => (Inconclusive, "it was stopped early".into()),
        RunEndReason::Completed => match file.unsent_load() {
            Some(unsent) => {
                let is_most = are_most_requests(file.unexpected_unsent_share());
                let status =
                    if is_most || file.is_shrunk_by_machine() { NotChecked } else { Inconclusive };
                (status, format!("{unsent}: {}", file.traffic.unsent_cause))
            }
            None => (Passed, describe_complete_load(file).into()),
        },
    }
}

fn describe_complete_load(file: &RunFile) -> &'static str {
    let limits = file.health.warnings.iter().filter(|warning| warning.level == WarningLevel::Limit);
    let has_limit = |kind| limits.clone().any(|limit| limit.kind == kind);
    if has_limit(WarningKind::TooFewClients) {
        "it ran to its end, but passes waited for a free client"
    } else {
        "it ran as planned"
    }
}

/// The check that reads return values.
pub(super) fn evaluate_reads_return_values(file: &RunFile) -> StatusAndDetail {
    let reads = counts_for_operation_kind(file, OperationKind::Read);
    let all = format_count_with_noun(reads.issued, "read");
    match (reads.ok, reads.issued) {
        (0, 0) => (Inconclusive, "no read was sent".into()),
        (0, _) => {
            let not_found = format_integer(reads.not_found);
            let advice = "Do the reads ask for the keys that the writes store?";
            (
                NotChecked,
                format!("none of {all} returned a value ({not_found} not found). {advice}"),
            )
        }
        (found, _) => (Passed, format!("{} of {all}", format_integer(found))),
    }
}

const NOTHING_MEASURED_MESSAGE: &str = "no request was measured";

/// The counts of all operations of a kind. Includes the warm-up, because `verify` covers it too.
pub(super) fn counts_for_operation_kind(file: &RunFile, kind: OperationKind) -> OutcomeCounts {
    let is_of_kind = |name: &str| file.operations.iter().any(|o| o.name == name && o.kind == kind);
    let all = file.totals.iter().chain(&file.warmup_totals);
    all.filter(|(op, _)| is_of_kind(op)).map(|(_, counts)| counts).sum()
}

/// Whether no request of the measured time has succeeded or failed.
fn has_no_outcomes(file: &RunFile) -> bool {
    file.totals.values().all(|counts| counts.successes() == 0 && counts.errors() == 0)
}

/// The check of logins.
pub(super) fn evaluate_login(login: &LoginResult) -> StatusAndDetail {
    let logins = format_count_with_noun(login.succeeded.into(), "login");
    match login {
        LoginResult { error: Some(error), .. } => (Failed, format!("the run was stopped: {error}")),
        LoginResult { succeeded: 0, .. } => {
            (NotChecked, "the run ended before a login succeeded".into())
        }
        LoginResult { retried: 0, .. } => (Passed, logins),
        LoginResult { retried, .. } => {
            (Passed, format!("{logins}; {retried} more failed temporarily"))
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_run_file::fixtures::sample_run_with_slowdown;

    use super::*;
    use crate::run::sample::sample_run_with_lost_node;

    #[test]
    fn the_check_of_the_nodes_passes_but_names_a_lost_one() {
        let evaluate = |back_s| evaluate_failing_nodes(&sample_run_with_lost_node(back_s));
        let (status, detail) = evaluate(u32::MAX);
        assert!(status == Passed && detail.contains(", but n1 failed to respond"), "{detail}");
        assert_eq!(evaluate(7), (Passed, "2 nodes had successful requests".into()));
    }

    #[test]
    fn a_node_that_never_responded_does_not_hide_a_lost_one() {
        let mut file = sample_run_with_lost_node(u32::MAX);
        file.nodes[0].rtt_us = Some(1_000);
        let silent = NodeRecord { name: "n9".into(), status_requests: 3, ..NodeRecord::default() };
        file.nodes.push(silent);
        let (status, detail) = evaluate_failing_nodes(&file);
        assert_eq!(status, Inconclusive);
        assert!(detail.starts_with("n9 never responded; n1 failed to respond"), "{detail}");
    }

    #[test]
    fn a_limited_load_has_not_run_as_planned() {
        for (level, kind, expected, end) in [
            (WarningLevel::Hint, WarningKind::RequestsWithheld, Passed, "as planned"),
            (WarningLevel::Limit, WarningKind::RequestsWithheld, NotChecked, "Limited"),
            (WarningLevel::Limit, WarningKind::TooFewClients, Passed, "a free client"),
        ] {
            let mut file = sample_run_with_slowdown("a", 1.0);
            file.health.add_warning(level, kind, "Limited.");
            let (status, detail) = evaluate_load_completed(&file);
            assert!(status == expected && detail.ends_with(end), "{status:?}: {detail}");
        }
    }
}

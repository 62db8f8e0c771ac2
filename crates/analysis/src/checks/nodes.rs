//! The check that no node fails every request.

use fwit_run_file::count_format::format_count_with_noun;
use fwit_run_file::format::{NodeRecord, OutcomeCounts, RunFile};
use fwit_run_file::timeline::TimelineEventKind;

use super::CheckStatus::{Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use super::requests::NOTHING_MEASURED_MESSAGE;

/// Maximum number of nodes named in a message.
const MAX_LISTED_NODES: usize = 3;
/// A fault is recorded when its command or request has ended, so failures may begin earlier, s.
const FAULT_TIME_TOLERANCE_S: f64 = 2.0;

/// The other nodes may carry the load, so this check never fails.
pub(super) fn evaluate_failing_nodes(file: &RunFile) -> StatusAndDetail {
    if file.totals.values().all(|counts| counts.successes() == 0 && counts.errors() == 0) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let problems =
        Vec::from_iter(file.nodes.iter().filter_map(|node| describe_problem(file, node)));
    if problems.is_empty() {
        let succeeded =
            file.nodes.iter().filter(|node| requests_of(file, node).has_succeeded).count();
        return (
            Passed,
            format!("{} had successful requests", format_count_with_noun(succeeded as u64, "node")),
        );
    }
    let more = problems.len().saturating_sub(MAX_LISTED_NODES);
    let mut listed = Vec::from_iter(problems.into_iter().take(MAX_LISTED_NODES));
    listed.extend((more > 0).then(|| format!("and {more} more")));
    (Inconclusive, listed.join("; "))
}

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

fn describe_problem(file: &RunFile, node: &NodeRecord) -> Option<String> {
    let NodeRequests { has_succeeded, errors } = requests_of(file, node);
    if has_succeeded {
        return None;
    }
    // Its clients may have moved to other nodes during the warm-up.
    let has_never_responded = node.status_requests > 0
        && node.rtt_us.is_none()
        && file.nodes.iter().any(|other| other.rtt_us.is_some());
    if errors == 0 {
        return has_never_responded.then(|| format!("{} never responded", node.name));
    }
    let groups = || file.errors.iter().filter(|group| *group.failing_node() == node.name);
    let first_failure_s =
        groups().map(|group| group.first_us).min().unwrap_or_default() as f64 / 1e6;
    let mut faults = file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    if !has_never_responded
        && faults.any(|fault| fault.at_s <= first_failure_s + FAULT_TIME_TOLERANCE_S)
    {
        return None;
    }
    let error = groups()
        .max_by_key(|group| group.count)
        .map(|group| format!(", most often “{}”", group.text));
    Some(format!(
        "{} failed all of its {}{}",
        node.name,
        format_count_with_noun(errors, "request"),
        error.unwrap_or_default()
    ))
}

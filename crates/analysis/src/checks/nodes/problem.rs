//! Finds out whether a node failed for a reason other than an injected fault.

use fwit_run_file::format::{ErrorGroup, NodeRecord, OutcomeCounts, RunFile};
use fwit_run_file::timeline::TimelineEventKind;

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

pub(super) fn has_succeeded(file: &RunFile, node: &NodeRecord) -> bool {
    requests_of(file, node).has_succeeded
}

pub(super) enum NodeProblem<'a> {
    NeverResponded,
    FailedAll { errors: u64, most_frequent: Option<&'a ErrorGroup> },
}

pub(super) fn find_problem<'a>(file: &'a RunFile, node: &NodeRecord) -> Option<NodeProblem<'a>> {
    let NodeRequests { has_succeeded, errors } = requests_of(file, node);
    if has_succeeded {
        return None;
    }
    // Its clients may have moved to other nodes during the warm-up.
    let has_never_responded = node.status_requests > 0
        && node.rtt_us.is_none()
        && file.nodes.iter().any(|other| other.rtt_us.is_some());
    if errors == 0 {
        return has_never_responded.then_some(NodeProblem::NeverResponded);
    }
    let groups = || file.errors.iter().filter(|group| *group.failing_node() == node.name);
    let first_failure_s =
        groups().map(|group| group.first_us).min().unwrap_or_default() as f64 / 1e6;
    let mut faults = file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    let follows_fault = faults.any(|fault| fault.at_s <= first_failure_s + FAULT_TIME_TOLERANCE_S);
    if follows_fault && !has_never_responded {
        return None;
    }
    Some(NodeProblem::FailedAll { errors, most_frequent: groups().max_by_key(|group| group.count) })
}

//! Decides what the search for latency groups has found.

use super::MIN_CLIENTS_FOR_GROUPS;
use super::view::{LatencyByRequestLabel, LatencyGroupsView, OperationGrouping};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GroupingFinding {
    SeveralGroups,
    /// The data has no clients' means.
    NoClients,
    TooFewClients,
    /// The clients have too few requests for any test.
    TooFewRequests,
    /// The clients form one group, but the requests of an operation don't.
    OnlyRequestsDiffer,
    /// Neither clients nor requests form groups.
    NoGroups,
}

impl GroupingFinding {
    pub(super) fn find(view: &LatencyGroupsView) -> GroupingFinding {
        let clients = view.of_client.len();
        if view.has_multiple_groups() {
            GroupingFinding::SeveralGroups
        } else if clients == 0 {
            GroupingFinding::NoClients
        } else if clients < MIN_CLIENTS_FOR_GROUPS {
            GroupingFinding::TooFewClients
        } else if view.evidence.is_empty() {
            GroupingFinding::TooFewRequests
        } else if view.requests.iter().any(has_groups) {
            GroupingFinding::OnlyRequestsDiffer
        } else {
            GroupingFinding::NoGroups
        }
    }
}

fn has_groups(requests: &OperationGrouping) -> bool {
    requests.bimodal_split.is_some()
        || requests.labels.first().is_some_and(LatencyByRequestLabel::explains_latency_groups)
}

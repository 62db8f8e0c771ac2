//! Recognizes fwit's local cluster.

use fwit_plan::plan::{PlanDraft, default_nodes};

use super::addresses::normalize;

/// The protocol of fwit's local cluster.
pub const DEFAULT_PROTOCOL: &str = "insi";

/// Whether all nodes are those of fwit's local cluster.
pub fn is_local_cluster(draft: &PlanDraft) -> bool {
    !draft.is_simulated() && are_local_nodes(draft.nodes.iter().map(|node| normalize(&node.url)))
}

pub(super) fn are_local_nodes(mut addresses: impl ExactSizeIterator<Item = String>) -> bool {
    let local = Vec::from_iter(default_nodes().iter().map(|node| node.url.to_string()));
    addresses.len() > 0 && addresses.all(|address| local.contains(&address))
}

//! Replaces the nodes of a draft.

use fwit_plan::plan::{NodeConfig, NodeDraft, PlanDraft, default_nodes, sim_node_index};

use super::automatic_name::edit_draft_updating_name;
use super::protocol::select_protocol;

/// Switches a draft back to the user's cluster: to its previous addresses, or to those of the local
/// cluster.
pub fn use_own_cluster(draft: &mut PlanDraft) {
    edit_draft_updating_name(draft, |draft| {
        select_protocol(draft, "insi");
        draft.nodes.retain(|n| sim_node_index(&n.url).is_none());
        if draft.nodes.is_empty() {
            let node = |n: NodeConfig| NodeDraft {
                raft: None,
                admin: None,
                name: n.name,
                url: n.url.to_string(),
                extra_addresses: String::new(),
            };
            draft.nodes = default_nodes().into_iter().map(node).collect();
        }
    });
}

/// Replaces the nodes of a draft. Nodes without a name get one.
pub fn draft_with_nodes(mut draft: PlanDraft, nodes: &[(String, String)]) -> PlanDraft {
    edit_draft_updating_name(&mut draft, |draft| {
        draft.nodes.clear();
        for (name, url) in nodes {
            let name = if name.is_empty() { next_unused_node_name(draft) } else { name.clone() };
            draft.nodes.push(NodeDraft {
                raft: None,
                admin: None,
                name,
                url: url.clone(),
                extra_addresses: String::new(),
            });
        }
    });
    draft
}

/// The first unused name for a node: `n1`, `n2` …
pub fn next_unused_node_name(draft: &PlanDraft) -> String {
    let taken = |name: &str| draft.nodes.iter().any(|n| n.name.trim() == name);
    (1..).map(|i| format!("n{i}")).find(|name| !taken(name)).unwrap_or_default()
}

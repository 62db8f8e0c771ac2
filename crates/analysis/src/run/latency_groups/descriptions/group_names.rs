//! Names groups of clients after their nodes.

use crate::run::latency_groups::view::{LEADER_ROLE, LatencyGroup};

/// Sets the name and the node list (`place`) of every group.
pub(in crate::run::latency_groups) fn assign_group_names(groups: &mut [LatencyGroup]) {
    for index in 0..groups.len() {
        groups[index].name = distinguishing_name(groups, index);
        groups[index].place = describe_place(&groups[index]);
    }
}

/// By its role if no other group has that, or else by its nodes if it shares none.
fn distinguishing_name(groups: &[LatencyGroup], index: usize) -> String {
    let group = &groups[index];
    let others = || groups[..index].iter().chain(&groups[index + 1..]);
    if let Some(role) = &group.role
        && others().all(|other| other.role != group.role)
    {
        return format!("{role} group");
    }
    let nodes = node_names(group);
    let shares_a_node = others().flat_map(node_names).any(|node| nodes.contains(&node));
    if nodes.is_empty() || shares_a_node {
        return format!("group {}", index + 1);
    }
    format!("group on {}", nodes.join(", "))
}

/// `n2, n3 (followers)`.
fn describe_place(group: &LatencyGroup) -> String {
    let role = match (group.role.as_deref(), group.nodes.len()) {
        (Some(LEADER_ROLE), _) => " (leader)",
        (Some(_), 1) => " (follower)",
        (Some(_), _) => " (followers)",
        (None, _) => "",
    };
    let mut names = node_names(group);
    names.sort_unstable();
    format!("{}{role}", names.join(", "))
}

fn node_names(group: &LatencyGroup) -> Vec<&str> {
    group.nodes.iter().map(|(name, _)| name.as_str()).collect()
}

//! Finds the nodes that only one group of clients uses.

use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::RunView;

use crate::number_format::join_with_and;

const MAX_NAMED_NODES: usize = 4;

/// The analysis exports a group's role only as its label.
pub(super) fn is_on_leader(group: &LatencyGroup) -> bool {
    group.role.as_deref() == Some("leader")
}

/// The nodes that only one group's clients use.
pub(super) enum Place<'a> {
    Leader,
    /// All other groups are on the leader.
    Followers,
    /// Sorted by name.
    Nodes(Vec<&'a str>),
}

impl<'a> Place<'a> {
    /// `None` if the group's nodes have clients of other groups too, and so explain nothing.
    pub fn find(run: &RunView, group: &'a LatencyGroup) -> Option<Place<'a>> {
        let names = group.nodes.iter().map(|(name, _)| name.as_str());
        let mut names = Vec::from_iter(names.filter(|name| !name.is_empty()));
        let others = || run.latency_groups.groups.iter().filter(|other| *other != group);
        let is_shared =
            others().flat_map(|other| &other.nodes).any(|(name, _)| names.contains(&name.as_str()));
        if names.is_empty() || is_shared {
            return None;
        }

        if is_on_leader(group) {
            return Some(Place::Leader);
        }
        if group.role.is_some() && others().all(is_on_leader) {
            return Some(Place::Followers);
        }
        names.sort_unstable();
        Some(Place::Nodes(names))
    }

    /// ` on the leader`.
    pub fn describe(&self) -> String {
        match self {
            Place::Leader => " on the leader".into(),
            Place::Followers => " on followers".into(),
            Place::Nodes(names) if names.len() > MAX_NAMED_NODES => {
                format!(" on {} nodes", names.len())
            }
            Place::Nodes(names) => format!(" on {}", join_with_and(names)),
        }
    }
}

//! Finds the addresses that lead to several members of the cluster, as a load balancer's does. The
//! role in such a status says nothing about the member that gets the next request. It also finds
//! nodes that are members of different clusters.

use std::cell::RefCell;
use std::collections::BTreeMap;

/// Bounds the memory if each status has another ID.
const MAX_MEMBERS: usize = 64;

#[derive(Debug, Default)]
pub struct MembersByNode(RefCell<BTreeMap<u16, Members>>);

#[derive(Debug, Default)]
struct Members {
    /// The newest comes last.
    ids: Vec<String>,
    are_several: bool,
}

impl MembersByNode {
    /// Returns whether this status is the first to show several members. If a fault may have replaced
    /// the member, only the return of an earlier one shows that.
    pub(super) fn record(&self, node: u16, id: &str, may_be_replaced: bool) -> bool {
        let mut nodes = self.0.borrow_mut();
        let Members { ids, are_several } = nodes.entry(node).or_default();
        if ids.last().is_some_and(|last| last == id) {
            return false;
        }
        let has_returned = ids.iter().any(|known| known == id);
        if !has_returned && ids.len() < MAX_MEMBERS {
            ids.push(id.into());
        }
        let is_first = !*are_several && (has_returned || ids.len() > 1 && !may_be_replaced);
        *are_several |= is_first;
        is_first
    }

    pub(super) fn has_id(&self, node: u16) -> bool {
        self.0.borrow().contains_key(&node)
    }

    /// `None` unless there are several.
    pub fn count_at(&self, node: u16) -> Option<u32> {
        let nodes = self.0.borrow();
        nodes.get(&node).filter(|members| members.are_several).map(|it| it.ids.len() as u32)
    }
}

/// `nodes` are names, each with the ID of its cluster. `None` if they all have the same.
pub fn describe_different_clusters(
    nodes: impl IntoIterator<Item = (String, String)>,
) -> Option<String> {
    let mut clusters = Vec::<(String, String)>::new();
    for (name, id) in nodes {
        match clusters.iter_mut().find(|(known, _)| *known == id) {
            Some((_, names)) => *names += &format!(", {name}"),
            None => clusters.push((id, name)),
        }
    }
    let groups = Vec::from_iter(clusters.iter().map(|(_, names)| format!("({names})")));
    (groups.len() > 1).then(|| {
        format!(
            "These nodes belong to different clusters: {}. Keep only the nodes of one cluster.",
            groups.join(" and ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_member_is_not_taken_for_a_load_balancer() {
        for (ids, may_be_replaced, expected) in [
            ("aaa", false, None),
            ("abc", false, Some(3)),
            ("aabb", true, None),
            ("aba", true, Some(2)),
        ] {
            let members = MembersByNode::default();
            let record = |id: &char| members.record(0, &id.to_string(), may_be_replaced);
            assert_eq!(ids.chars().filter(record).count(), usize::from(expected.is_some()));
            assert_eq!(members.count_at(0), expected, "{ids}");
        }
    }
}

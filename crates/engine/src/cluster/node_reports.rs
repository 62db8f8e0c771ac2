//! What the statuses of the nodes have revealed, besides who the leader is.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::units::Micros;

#[derive(Debug, Default)]
pub struct NodeReports {
    /// Whether the latest status that names a leader has an address of no known node.
    is_unidentified: Cell<bool>,
    /// The nodes that pass requests on, but are no members, such as Consul's client agents.
    non_members: RefCell<BTreeSet<u16>>,
    /// The nodes that did not redirect while they named this Raft address.
    not_redirecting: RefCell<BTreeSet<(u16, String)>>,
    /// When each node last responded to a status request with 429.
    rate_limited_at: RefCell<BTreeMap<u16, Micros>>,
    /// Whether a node has ever reported that it is the leader.
    leader_ever_reported: Cell<bool>,
}

impl NodeReports {
    pub(crate) fn record_no_redirect(&self, node: u16, raft_address: &str) {
        self.not_redirecting.borrow_mut().insert((node, raft_address.into()));
    }

    pub(crate) fn may_redirect(&self, node: u16, raft_address: &str) -> bool {
        !self.not_redirecting.borrow().contains(&(node, raft_address.into()))
    }

    pub(crate) fn record_leader_report(&self) {
        self.leader_ever_reported.set(true);
    }

    pub(crate) fn was_leader_ever_reported(&self) -> bool {
        self.leader_ever_reported.get()
    }

    pub(crate) fn record_rate_limit(&self, node: u16, now: Micros) {
        self.rate_limited_at.borrow_mut().insert(node, now);
    }

    pub(crate) fn was_rate_limited_since(&self, node: u16, since: Micros) -> bool {
        self.rate_limited_at.borrow().get(&node).is_some_and(|at| *at >= since)
    }

    /// `leader` is `None` if the status has named an address of no known node.
    pub(crate) fn record_named_leader(&self, leader: Option<u16>) {
        self.is_unidentified.set(leader.is_none());
    }

    pub fn is_leader_unidentified(&self) -> bool {
        self.is_unidentified.get()
    }

    /// Whether a search that finds no leader says nothing about the cluster.
    pub(crate) fn is_leader_hidden(&self) -> bool {
        self.is_leader_unidentified() || self.first_non_member().is_some()
    }

    pub(crate) fn record_membership(&self, node: u16, is_member: bool) {
        let mut non_members = self.non_members.borrow_mut();
        if is_member {
            non_members.remove(&node);
        } else {
            non_members.insert(node);
        }
    }

    pub(crate) fn is_member(&self, node: u16) -> bool {
        !self.non_members.borrow().contains(&node)
    }

    pub(crate) fn first_non_member(&self) -> Option<u16> {
        self.non_members.borrow().first().copied()
    }
}

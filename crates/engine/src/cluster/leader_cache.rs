//! The state of the leader search that all clients share, and its cached result.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::task::Waker;

use fwit_quantities::units::Micros;

/// The state of the shared search.
#[derive(Debug, Default)]
pub struct LeaderCache {
    pub(crate) searching: Cell<bool>,
    pub(crate) waiting: RefCell<Vec<Waker>>,
    /// When the last search ended, and its result.
    pub(crate) last_result: Cell<Option<(Micros, Option<u16>)>>,
    /// Whether the latest status that names a leader has an address of no known node.
    pub is_unidentified: Cell<bool>,
    /// The nodes that pass requests on, but are no members, such as Consul's client agents.
    pub(crate) non_members: RefCell<BTreeSet<u16>>,
    /// The nodes that did not redirect while they named this Raft address.
    pub(crate) not_redirecting: RefCell<BTreeSet<(u16, String)>>,
    /// When each node last responded to a status request with 429.
    pub(crate) rate_limited_at: RefCell<BTreeMap<u16, Micros>>,
    /// Whether a node has ever reported that it is the leader.
    pub(crate) leader_ever_reported: Cell<bool>,
    /// The node that has redirected a request since the last search. The request went to the last
    /// known leader, because the target of the redirect is hidden. So the node is asked again.
    pub(crate) redirected_by: Cell<Option<u16>>,
}

impl LeaderCache {
    /// Whether a search that finds no leader says nothing about the cluster.
    pub(crate) fn is_leader_hidden(&self) -> bool {
        self.is_unidentified.get() || !self.non_members.borrow().is_empty()
    }

    /// The result of the last search.
    pub fn cached_leader(&self) -> Option<u16> {
        self.last_result.get()?.1
    }

    /// Invalidates the cached leader. The next client that needs it asks the nodes.
    pub(crate) fn invalidate_if_leader_is(&self, leader: u16) {
        if self.cached_leader() == Some(leader) {
            self.last_result.set(None);
        }
    }
}

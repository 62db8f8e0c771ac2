//! What the searches for the leader have found. All clients share one search at a time.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::task::Poll;

use fwit_quantities::units::Micros;

use crate::signal::WaitingTasks;

#[derive(Debug, Default)]
pub struct LeaderCache {
    searching: Cell<bool>,
    waiting: WaitingTasks,
    last_result: Cell<Option<SearchResult>>,

    /// The node that has redirected a request since the last search. The request went to the last
    /// known leader, because the target of the redirect is hidden. So the node is asked again.
    redirected_by: Cell<Option<u16>>,
}

#[derive(Clone, Copy, Debug)]
struct SearchResult {
    ended: Micros,
    leader: Option<u16>,
}

/// Ends a search and wakes the waiting clients when it is dropped, even if the search was cancelled.
pub(super) struct SearchInProgress<'a>(&'a LeaderCache);

impl Drop for SearchInProgress<'_> {
    fn drop(&mut self) {
        self.0.searching.set(false);
        self.0.waiting.wake_all();
    }
}

impl LeaderCache {
    /// `None` if another search is in progress.
    pub(super) fn begin_search(&self) -> Option<SearchInProgress<'_>> {
        if self.searching.replace(true) {
            return None;
        }
        Some(SearchInProgress(self))
    }

    /// May return before the search has ended, so the caller must look at the result again.
    pub(super) async fn wait_for_search(&self) {
        let mut is_registered = false;
        poll_fn(|context| {
            if std::mem::replace(&mut is_registered, true) {
                return Poll::Ready(());
            }
            self.waiting.register(context.waker());
            Poll::Pending
        })
        .await;
    }

    pub(crate) fn record_result(&self, now: Micros, leader: Option<u16>) {
        self.last_result.set(Some(SearchResult { ended: now, leader }));
    }

    /// Whether a search has ended at this time or later.
    pub(super) fn has_result_since(&self, since: Micros) -> bool {
        self.last_result.get().is_some_and(|result| result.ended >= since)
    }

    /// The result of the last search.
    pub fn cached_leader(&self) -> Option<u16> {
        self.last_result.get()?.leader
    }

    /// Invalidates the cached leader. The next client that needs it asks the nodes.
    pub(crate) fn invalidate_if_leader_is(&self, leader: u16) {
        if self.cached_leader() == Some(leader) {
            self.last_result.set(None);
        }
    }

    pub(super) fn record_redirect_from(&self, node: u16) {
        self.redirected_by.set(Some(node));
    }

    pub(super) fn take_redirecting_node(&self) -> Option<u16> {
        self.redirected_by.take()
    }
}

/// What the statuses of the nodes have revealed, besides who the leader is.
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
    /// Whether the address of a node leads to several members.
    has_shared_address: Cell<bool>,
    /// The ID of the cluster in each node's latest status.
    cluster_ids: RefCell<BTreeMap<u16, String>>,
}

impl NodeReports {
    pub(super) fn record_cluster_id(&self, node: u16, id: &str) {
        self.cluster_ids.borrow_mut().insert(node, id.into());
    }

    pub(super) fn cluster_ids(&self) -> BTreeMap<u16, String> {
        self.cluster_ids.borrow().clone()
    }

    pub(super) fn record_no_redirect(&self, node: u16, raft_address: &str) {
        self.not_redirecting.borrow_mut().insert((node, raft_address.into()));
    }

    pub(super) fn may_redirect(&self, node: u16, raft_address: &str) -> bool {
        !self.not_redirecting.borrow().contains(&(node, raft_address.into()))
    }

    pub(super) fn record_leader_report(&self) {
        self.leader_ever_reported.set(true);
    }

    pub(super) fn record_shared_address(&self) {
        self.has_shared_address.set(true);
        self.leader_ever_reported.set(false);
    }

    pub(crate) fn was_leader_ever_reported(&self) -> bool {
        self.leader_ever_reported.get()
    }

    pub(super) fn record_rate_limit(&self, node: u16, now: Micros) {
        self.rate_limited_at.borrow_mut().insert(node, now);
    }

    pub(super) fn was_rate_limited_since(&self, node: u16, since: Micros) -> bool {
        self.rate_limited_at.borrow().get(&node).is_some_and(|at| *at >= since)
    }

    /// `leader` is `None` if the status has named an address of no known node.
    pub(super) fn record_named_leader(&self, leader: Option<u16>) {
        self.is_unidentified.set(leader.is_none());
    }

    pub fn is_leader_unidentified(&self) -> bool {
        self.is_unidentified.get()
    }

    /// Whether a search that finds no leader says nothing about the cluster.
    pub(crate) fn is_leader_hidden(&self) -> bool {
        self.is_leader_unidentified()
            || self.first_non_member().is_some()
            || self.has_shared_address.get()
    }

    pub(super) fn record_membership(&self, node: u16, is_member: bool) {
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

/// What the responses to status requests have shown about the distance to the cluster.
#[derive(Debug, Default)]
pub struct StatusResponses {
    /// `None` until a node has responded.
    longest_round_trip: Cell<Option<Micros>>,
}

impl StatusResponses {
    pub(super) fn record_round_trip(&self, time: Micros) {
        self.longest_round_trip.update(|longest| longest.max(Some(time)));
    }

    pub fn has_any_node_responded(&self) -> bool {
        self.longest_round_trip.get().is_some()
    }

    /// Roughly the highest round-trip time to a node. Zero before the first response.
    pub(crate) fn max_rtt(&self) -> Micros {
        self.longest_round_trip.get().unwrap_or_default()
    }
}

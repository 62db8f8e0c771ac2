//! What the searches for the leader have found. All clients share one search at a time.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::task::{Poll, Waker};

use fwit_quantities::units::Micros;

#[derive(Debug, Default)]
pub struct LeaderCache {
    searching: Cell<bool>,
    waiting: RefCell<Vec<Waker>>,
    /// When the last search ended, and its result.
    last_result: Cell<Option<(Micros, Option<u16>)>>,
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
    /// The node that has redirected a request since the last search. The request went to the last
    /// known leader, because the target of the redirect is hidden. So the node is asked again.
    redirected_by: Cell<Option<u16>>,
}

/// Ends a search and wakes the waiting clients when it is dropped, even if the search was cancelled.
pub(crate) struct SearchInProgress<'a>(&'a LeaderCache);

impl Drop for SearchInProgress<'_> {
    fn drop(&mut self) {
        self.0.searching.set(false);
        self.0.waiting.take().into_iter().for_each(Waker::wake);
    }
}

impl LeaderCache {
    /// `None` if another search is in progress.
    pub(crate) fn begin_search(&self) -> Option<SearchInProgress<'_>> {
        if self.searching.replace(true) {
            return None;
        }
        Some(SearchInProgress(self))
    }

    /// May return before the search has ended, so the caller must look at the result again.
    pub(crate) async fn wait_for_search(&self) {
        let mut is_registered = false;
        poll_fn(|context| {
            if std::mem::replace(&mut is_registered, true) {
                return Poll::Ready(());
            }
            self.waiting.borrow_mut().push(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    pub(crate) fn record_result(&self, now: Micros, leader: Option<u16>) {
        self.last_result.set(Some((now, leader)));
    }

    /// Whether a search has ended at this time or later.
    pub(crate) fn has_result_since(&self, since: Micros) -> bool {
        self.last_result.get().is_some_and(|(ended, _)| ended >= since)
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

    pub(crate) fn record_redirect_from(&self, node: u16) {
        self.redirected_by.set(Some(node));
    }

    pub(crate) fn take_redirecting_node(&self) -> Option<u16> {
        self.redirected_by.take()
    }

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

//! What the searches for the leader have found. All clients share one search at a time.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

use fwit_quantities::units::Micros;

#[derive(Debug, Default)]
pub struct LeaderCache {
    searching: Cell<bool>,
    waiting: RefCell<Vec<Waker>>,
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
        self.last_result.set(Some(SearchResult { ended: now, leader }));
    }

    /// Whether a search has ended at this time or later.
    pub(crate) fn has_result_since(&self, since: Micros) -> bool {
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

    pub(crate) fn record_redirect_from(&self, node: u16) {
        self.redirected_by.set(Some(node));
    }

    pub(crate) fn take_redirecting_node(&self) -> Option<u16> {
        self.redirected_by.take()
    }
}

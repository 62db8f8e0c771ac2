//! Finds the leader from the status of the node that redirected a request, or from the status of
//! all nodes. All clients that need the leader share one search.

use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::pin::pin;
use std::task::{Poll, Waker};

use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;

use super::environment::{Call, Clock, Transport, Wire, next_or_never, within};
use super::leader::LeaderFinder;
use super::shared::Shared;
use fwit_model::protocol::NodeStatus;
use fwit_quantities::units::Micros;

/// How long a search waits for further statuses after the first one. If the first one took long,
/// three times as long as that.
const GRACE: Micros = Micros(1_000_000);
/// Interval at which all nodes are asked for their role during a run, and the time limit of one
/// request. With distant nodes, the interval is five times their response time, so that the
/// requests use at most a fifth of a slot.
pub const POLL: Micros = Micros(1_000_000);
const POLL_PATIENCE: Micros = Micros(2_000_000);
/// Interval at which the leader is updated while requests are redirected to it.
const REFRESH: Micros = Micros(1_000_000);

/// Ends a search, even if it is dropped before its end.
struct Search<'a> {
    finder: &'a LeaderFinder,
}

impl Drop for Search<'_> {
    fn drop(&mut self) {
        self.finder.searching.set(false);
        self.finder.waiting.take().into_iter().for_each(Waker::wake);
    }
}

impl<T: Transport, C: Clock> Shared<T, C> {
    /// The next node for a request that `from` redirected, or refused because it does not lead.
    /// After the first hop, this is the last known leader, unless that is `from`. Otherwise, a
    /// search that ended after the hop was `sent` counts, or a new search. `None` if no node leads.
    pub async fn leader_beside(&self, from: u16, first_hop: bool, sent: Micros) -> Option<u16> {
        if first_hop && let Some(known) = self.leader.known().filter(|known| *known != from) {
            self.leader.redirected_by.set(Some(from));
            return Some(known);
        }
        self.search(sent, Some(from)).await
    }

    /// The leader, from a search that ended after `since`. `None` if no leader is found.
    pub async fn find_leader(&self, since: Micros) -> Option<u16> {
        self.search(since, None).await
    }

    /// Keeps the leader up to date while requests are redirected to it, because the targets of
    /// redirects are hidden. Never returns.
    pub async fn refresh_leader(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + REFRESH).await;
            if let Some(node) = self.leader.redirected_by.take() {
                self.search(self.clock.now(), Some(node)).await;
            }
        }
    }

    /// Asks all nodes for their role repeatedly, to record who led when. Without a leader, asks the
    /// nodes that clients have left. Never returns.
    pub async fn watch_roles(&self) {
        if !self.protocol.finds_leader() {
            return self.watch_absent().await;
        }
        let ask = |node| async move {
            let sent = self.clock.now();
            let answered = within(&self.clock, POLL_PATIENCE, self.ask(node)).await;
            // The request may only have waited for a slot, because the node is busy.
            let lately = self.roles.borrow().heard_lately(node, self.clock.now());
            if answered.is_none() && !lately {
                self.node_was_down(node, sent);
                self.silent(node);
            }
            (node, answered.flatten().map(|_| self.clock.now().since(sent)))
        };
        // The shortest response time of each node, because a single slow response does not mean
        // that the node is distant.
        let mut least: BTreeMap<u16, Micros> = BTreeMap::new();
        let mut asked = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        loop {
            self.roles.borrow_mut().polls += 1;
            // A silent node does not delay the others.
            let nodes = self.topology.borrow().nodes.len() as u16;
            for node in (0..nodes).filter(|node| busy.insert(*node)).collect::<Vec<_>>() {
                asked.push(ask(node));
            }
            let farthest = least.values().max().map_or(0, |us| us.0.min(POLL.0));
            let pause = POLL.max(Micros(5 * farthest));
            let mut next = pin!(self.clock.sleep_until(self.clock.now() + pause));
            while let Either::Left(((node, took), _)) =
                select(pin!(next_or_never(&mut asked)), next.as_mut()).await
            {
                busy.remove(&node);
                if let Some(took) = took {
                    let known = least.entry(node).or_insert(took);
                    *known = took.min(*known);
                }
            }
        }
    }

    /// Records that a node did not send its status.
    fn silent(&self, node: u16) {
        self.roles.borrow_mut().leader_reported(node, None, None, self.clock.now());
    }

    /// Searches for the leader, or waits for the search in progress. A node that redirected is
    /// asked first.
    async fn search(&self, since: Micros, redirected: Option<u16>) -> Option<u16> {
        let finder = &self.leader;
        loop {
            if let Some((at, found)) = finder.last.get()
                && at >= since
            {
                return found;
            }
            if !finder.searching.replace(true) {
                let search = Search { finder };
                finder.searches.set(finder.searches.get() + 1);
                self.trust.borrow_mut().begin_search();
                let mut found = None;
                if let Some(node) = redirected {
                    found = self.leader_of(node).await;
                }
                if found.is_none() {
                    found = self.ask_all(true).await;
                }
                // If a status names an untrusted leader, a redirect would lead there too.
                let stranger = self.trust.borrow().saw_stranger();
                if let (None, Some(node), false) = (found, redirected, stranger) {
                    found = self.learn(node).await;
                }
                finder.last.set(Some((self.clock.now(), found)));
                self.trust.borrow_mut().end_search(found.is_some() || redirected.is_some());
                drop(search);
                return found;
            }
            let mut registered = false;
            poll_fn(|cx| {
                if registered {
                    return Poll::Ready(());
                }
                registered = true;
                finder.waiting.borrow_mut().push(cx.waker().clone());
                Poll::Pending
            })
            .await;
        }
    }

    /// The leader that a node's status names, if the run knows that leader.
    async fn leader_of(&self, node: u16) -> Option<u16> {
        let asked = within(&self.clock, self.plan.load.timeout, self.ask(node)).await;
        let status = asked.flatten()?;
        if status.leads == Some(true) {
            return Some(node);
        }
        self.topology.borrow().named_by(&status).filter(|leader| *leader != node)
    }

    /// Finds the leader that a node redirects to. It sends a harmless request that follows
    /// redirects.
    async fn learn(&self, node: u16) -> Option<u16> {
        let request = self.protocol.learning()?;
        let (address, base) = self.topology.borrow().first_address(node)?;
        let _permit = self.slots.acquire_first(address).await;
        self.recorder.borrow_mut().status_request(node);
        let call =
            Call { address, base: &base, request: &request, wants_text: &|_| false, follow: true };
        let sent = self.transport.send(&call);
        let reply = within(&self.clock, self.plan.load.timeout, sent).await?.ok()?;
        let served_by = reply.served_by.as_deref();
        let leader = self.node_at(&reply.final_url?, &request.path, served_by, node)?;
        Some(leader).filter(|leader| *leader != node)
    }

    /// Asks every node for its status, and records the responses. Returns the node that reports
    /// that it leads, or else a leader that a status names. With `hurry`, does not wait for the
    /// other nodes. Waits at most for the plan's timeout, and shorter for silent nodes once others
    /// have answered.
    pub async fn ask_all(&self, hurry: bool) -> Option<u16> {
        let nodes = self.topology.borrow().nodes.len() as u16;
        let mut asked: FuturesUnordered<_> =
            (0..nodes).map(|node| async move { (node, self.ask(node).await) }).collect();
        let (mut leader, mut elsewhere, mut hosts) = (None, Vec::new(), Vec::new());
        let start = self.clock.now();
        let mut patience = self.plan.load.timeout;
        loop {
            let limit = self.clock.sleep_until(start + patience);
            let (node, status) = match select(asked.next(), pin!(limit)).await {
                Either::Left((Some(answer), _)) => answer,
                Either::Left((None, _)) | Either::Right(_) => break,
            };
            let leads = status.as_ref().and_then(|s| s.leads);
            if let Some(place) = self.leads.borrow_mut().get_mut(usize::from(node)) {
                *place = leads;
            }
            let Some(status) = status else { continue };
            let took = self.clock.now().since(start);
            patience = patience.min(took + GRACE.max(Micros(3 * took.0)));
            if leads == Some(true) {
                leader = leader.or(Some(node));
                if hurry {
                    break;
                }
            }
            match status.leader_url {
                Some(url) => elsewhere.push((url, node)),
                None => hosts.extend(status.leader_host),
            }
        }
        // If a status only names an address on another port, its host identifies a node, unless
        // several nodes are on that host.
        let by_host = |host: &String| self.topology.borrow().only_at(host);
        leader = leader.or_else(|| hosts.iter().find_map(by_host));
        leader.or_else(|| elsewhere.iter().find_map(|(url, from)| self.node_named(url, *from)))
    }

    /// Asks one node for its status. The request gets the next free slot, before all waiting
    /// requests, because they may depend on the result.
    pub async fn ask(&self, node: u16) -> Option<NodeStatus> {
        let (address, base) = self.topology.borrow().first_address(node)?;
        let permit = self.slots.acquire_first(address).await;
        self.recorder.borrow_mut().status_request(node);
        let request = self.protocol.status_request();
        let call =
            Call { address, base: &base, request: &request, wants_text: &|_| true, follow: false };
        let sent = self.clock.now();
        let Ok(reply) = self.transport.send(&call).await else {
            self.node_was_down(node, sent);
            self.silent(node);
            return None;
        };
        drop(permit);
        let took = self.clock.now().since(sent);
        self.round_trip.set(self.round_trip.get().max(took));
        self.recorder.borrow_mut().status_answered(node, took);
        self.answered.set(true);
        match reply.wire {
            Wire::Later(ticket) => {
                self.status_tickets.borrow_mut().insert(ticket, node);
            }
            Wire::Known(timing) => self.recorder.borrow_mut().connection(node, &timing),
            Wire::Absent => {}
        }
        let status = reply.text.as_deref().and_then(|text| self.protocol.read_status(text));
        if status.as_ref().is_some_and(|status| status.leads == Some(true)) {
            self.leader.declared.set(true);
        }
        self.topology.borrow_mut().answered(node);
        let leader = status.as_ref().and_then(|status| match status.leads {
            Some(leads) => leads.then_some(node),
            None => self.topology.borrow().named_by(status),
        });
        let term = status.as_ref().and_then(|status| status.term);
        self.roles.borrow_mut().leader_reported(node, leader, term, self.clock.now());
        status
    }
}

//! Finds the leader from the status of the node that redirected a request, or from the status of
//! all nodes. All clients that need the leader share one search.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;

use futures_util::StreamExt;
use futures_util::future::{Either, join_all, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{NodeStatus, OperationKind};
use fwit_quantities::units::Micros;

use crate::environment::{
    Clock, RedirectMode, TimingAvailability, Transport, TransportRequest, with_timeout,
};
use crate::future_list::next_or_never;
use crate::run_state::SharedRunState;

/// How long a search waits for further statuses after the first one, or three times the first one's
/// response time if that is longer.
const STATUS_GRACE_PERIOD: Micros = Micros(1_000_000);
/// The shortest interval at which all nodes are polled for their role during a run.
pub const ROLE_POLL_INTERVAL: Micros = Micros(1_000_000);
/// Interval at which the leader is updated while requests are redirected to it.
const LEADER_REFRESH_INTERVAL: Micros = Micros(1_000_000);

pub(super) const TOO_MANY_REQUESTS: u16 = 429;

const ROLE_POLL_TIMEOUT: Micros = Micros(2_000_000);
/// Rounds are at least this many round trips apart, so that polling uses at most a fifth of a
/// connection.
const MIN_ROUND_TRIPS_PER_ROUND: u64 = 5;

/// Interval and timeout of the probes that check whether an abandoned node responds again.
const PROBE_INTERVAL: Micros = Micros(1_000_000);
const PROBE_TIMEOUT: Micros = Micros(3_000_000);

/// For which statuses a search waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatusWait {
    /// Only until a node reports that it is the leader.
    UntilLeader,
    AllNodes,
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The next node for a request that `from` redirected, or rejected because it is not the
    /// leader. After the first hop, this is the last known leader, unless that is `from`. Otherwise
    /// it is the result of a search that ended after the hop was `sent`, or of a new search. `None`
    /// if there is no leader.
    pub(crate) async fn find_leader_after_redirect(
        &self,
        from: u16,
        first_hop: bool,
        sent: Micros,
    ) -> Option<u16> {
        if first_hop
            && let Some(known) =
                self.routing.leader_cache.cached_leader().filter(|known| *known != from)
        {
            self.routing.leader_cache.record_redirect_from(from);
            return Some(known);
        }
        self.run_or_join_leader_search(sent, Some(from)).await
    }

    /// The leader, from a search that ended after `since`. `None` if no leader is found.
    pub(crate) async fn find_leader(&self, since: Micros) -> Option<u16> {
        self.run_or_join_leader_search(since, None).await
    }

    /// Keeps the leader up to date while requests are redirected to it, because the targets of
    /// redirects are hidden. Never returns.
    pub(crate) async fn refresh_leader_periodically(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + LEADER_REFRESH_INTERVAL).await;
            if let Some(node) = self.routing.leader_cache.take_redirecting_node() {
                self.run_or_join_leader_search(self.clock.now(), Some(node)).await;
            }
        }
    }

    /// Searches for the leader, or waits for the search in progress. A node that redirected is
    /// asked first.
    async fn run_or_join_leader_search(
        &self,
        since: Micros,
        redirected: Option<u16>,
    ) -> Option<u16> {
        let cache = &self.routing.leader_cache;
        while !cache.has_result_since(since) {
            if let Some(_search) = cache.begin_search() {
                return self.search_for_leader(redirected).await;
            }
            cache.wait_for_search().await;
        }
        cache.cached_leader()
    }

    async fn search_for_leader(&self, redirected: Option<u16>) -> Option<u16> {
        let trust = &self.routing.trust;
        trust.borrow_mut().begin_leader_search();
        let mut found = None;
        if let Some(node) = redirected {
            found = self.fetch_leader_from_node(node).await;
        }
        if found.is_none() {
            found = self.find_leader_from_statuses(StatusWait::UntilLeader).await;
        }
        // If a status names an untrusted leader, a redirect would lead there too.
        let saw_untrusted_leader = trust.borrow().current_search_found_untrusted();
        if found.is_none()
            && !saw_untrusted_leader
            && let Some(node) = redirected
        {
            found = self.find_leader_by_following_redirect(node).await;
        }
        self.routing.leader_cache.record_result(self.clock.now(), found);
        trust.borrow_mut().end_leader_search(found.is_some() || redirected.is_some());
        found
    }

    /// The leader that a node's status names, if the run knows that leader.
    async fn fetch_leader_from_node(&self, node: u16) -> Option<u16> {
        let response =
            with_timeout(&self.clock, self.plan.load.timeout, self.fetch_node_status(node)).await;
        let status = response.flatten()?;
        if status.is_leader == Some(true) {
            return Some(node);
        }
        self.routing
            .topology
            .borrow()
            .leader_named_in_status(&status)
            .filter(|leader| *leader != node)
    }

    /// Finds the leader that a node redirects to. It sends a harmless request that follows
    /// redirects.
    async fn find_leader_by_following_redirect(&self, node: u16) -> Option<u16> {
        let request = self.protocol.leader_probe_request()?;
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let _permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        let call =
            TransportRequest::new(address, &base, &request).with_redirects(RedirectMode::Any);
        let sent = self.auth().send(&call);
        let reply = with_timeout(&self.clock, self.plan.load.timeout, sent).await?.ok()?;
        let served_by = reply.served_by.as_deref();
        let leader =
            self.node_from_redirect_url(&reply.final_url?, &request.path, served_by, node)?;
        Some(leader).filter(|leader| *leader != node)
    }

    /// Requests the status of every node, and records the responses. Returns the node that reports
    /// that it is the leader, or else a leader that a status names. Waits at most for the plan's
    /// timeout, and less once some nodes have responded.
    pub(crate) async fn find_leader_from_statuses(&self, wait: StatusWait) -> Option<u16> {
        if !self.protocol.sends_status_requests() {
            return None;
        }
        let nodes = self.routing.topology.borrow().nodes.len() as u16;
        let mut requests: FuturesUnordered<_> = (0..nodes)
            .map(|node| async move { (node, self.fetch_node_status(node).await) })
            .collect();
        let mut leader = None;
        let mut leader_urls = Vec::new();
        let mut hosts = Vec::new();
        let start = self.clock.now();
        let mut timeout = self.plan.load.timeout;
        loop {
            let limit = self.clock.sleep_until(start + timeout);
            let (node, status) = match select(requests.next(), pin!(limit)).await {
                Either::Left((Some(response), _)) => response,
                Either::Left((None, _)) | Either::Right(_) => break,
            };
            let leads = status.as_ref().and_then(|s| s.is_leader);
            self.routing.topology.borrow_mut().record_role(node, leads);
            let Some(status) = status else { continue };
            let elapsed = self.clock.now().since(start);
            timeout = timeout.min(elapsed + STATUS_GRACE_PERIOD.max(Micros(3 * elapsed.0)));
            if leads == Some(true) {
                leader = leader.or(Some(node));
                if wait == StatusWait::UntilLeader {
                    break;
                }
            }
            match status.leader_url {
                Some(url) => leader_urls.push((url, node)),
                None => hosts.extend(status.leader_host),
            }
        }
        leader.or_else(|| self.adopt_most_named_leader(&hosts)).or_else(|| {
            leader_urls.iter().find_map(|(url, from)| self.leader_node_from_url(url, *from))
        })
    }

    /// The node whose Raft address most statuses name, because a restarted node may still name an
    /// earlier leader. It determines the roles of the nodes that report none.
    fn adopt_most_named_leader(&self, hosts: &[String]) -> Option<u16> {
        let most_named =
            hosts.iter().max_by_key(|host| hosts.iter().filter(|other| other == host).count())?;
        let leader = self.routing.topology.borrow().node_with_raft_address(most_named)?;
        self.routing.topology.borrow_mut().infer_missing_roles(leader);
        Some(leader)
    }

    /// If the protocol has no leader, probes the nodes that clients have abandoned instead. Never
    /// returns.
    pub(crate) async fn poll_node_roles(&self) {
        if !self.protocol.supports_leader_discovery() {
            return self.probe_unreachable_nodes().await;
        }
        let poll_node = |node| async move { (node, self.poll_node_role(node).await) };
        // The shortest response time of each node, because a single slow response does not mean
        // that the round-trip time is high.
        let mut min_latency: BTreeMap<u16, Micros> = BTreeMap::new();
        let mut requests = FuturesUnordered::new();
        let mut busy = BTreeSet::new();
        loop {
            self.recording.leadership.borrow_mut().count_poll();
            // An unresponsive node does not delay the others.
            let node_count = self.routing.topology.borrow().nodes.len() as u16;
            for node in 0..node_count {
                if busy.insert(node) {
                    requests.push(poll_node(node));
                }
            }

            let max_rtt = min_latency.values().max().copied().unwrap_or_default();
            let mut next_round =
                pin!(self.clock.sleep_until(self.clock.now() + round_interval(max_rtt)));
            while let Either::Left(((node, latency), _)) =
                select(pin!(next_or_never(&mut requests)), next_round.as_mut()).await
            {
                busy.remove(&node);
                if let Some(latency) = latency {
                    let shortest = min_latency.entry(node).or_insert(latency);
                    *shortest = latency.min(*shortest);
                }
            }
        }
    }

    /// Returns the response time, if the node has sent its status.
    async fn poll_node_role(&self, node: u16) -> Option<Micros> {
        let sent = self.clock.now();
        let response =
            with_timeout(&self.clock, ROLE_POLL_TIMEOUT, self.fetch_node_status(node)).await;
        // The request may only have waited for a permit, because the node is busy.
        let responded_recently =
            self.recording.responsiveness.borrow().has_responded_recently(node, self.clock.now());
        if response.is_none() && !responded_recently {
            self.record_node_downtime(node, sent);
            self.record_missing_status(node);
        }
        response.flatten().map(|_| self.clock.now().since(sent))
    }

    /// Whether a node sends any response to a status request.
    async fn is_node_reachable(&self, node: u16) -> bool {
        self.probe_status_code(node).await.is_some()
    }

    /// The HTTP status of a status request. `None` without a response.
    pub(super) async fn probe_status_code(&self, node: u16) -> Option<u16> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let request = self.protocol.status_request();
        let probe = async {
            let _permit = self.routing.permits.acquire_with_priority(address).await;
            self.recording.recorder.borrow_mut().record_status_request(node);
            let call = TransportRequest::new(address, &base, &request);
            self.auth().send(&call).await.ok().map(|response| response.status)
        };
        with_timeout(&self.clock, PROBE_TIMEOUT, probe).await.flatten()
    }

    /// Probes abandoned nodes until they respond again. Never returns.
    async fn probe_unreachable_nodes(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + PROBE_INTERVAL).await;
            let absent = self.routing.unreachable_nodes.unresponsive_nodes();
            join_all(absent.into_iter().map(|node| async move {
                if self.is_node_reachable(node).await {
                    self.routing.unreachable_nodes.mark_recovered(node, self.clock.now());
                }
            }))
            .await;
        }
    }

    /// The nodes that respond to a status request.
    pub(crate) async fn find_reachable_nodes(&self) -> Vec<u16> {
        let nodes = 0..self.routing.topology.borrow().nodes.len() as u16;
        let reachable =
            join_all(nodes.map(|node| async move { (node, self.is_node_reachable(node).await) }));
        reachable
            .await
            .into_iter()
            .filter(|(_, reachable)| *reachable)
            .map(|(node, _)| node)
            .collect()
    }

    /// Requests one node's status. If that names the leader by an unknown Raft address, the node's
    /// redirect reveals whose it is.
    pub(super) async fn fetch_node_status(&self, node: u16) -> Option<NodeStatus> {
        let status = self.request_status(node).await?;
        let is_unknown = status.is_leader.is_none()
            && self.routing.topology.borrow().leader_named_in_status(&status).is_none();
        if let Some(host) = status.leader_host.as_ref().filter(|_| is_unknown)
            && let Some(leader) = Box::pin(self.probe_redirect_target(node, host)).await
        {
            // An election in between would link the address to the wrong node.
            let again = self.request_status(node).await?;
            if again.leader_host == status.leader_host {
                self.routing.topology.borrow_mut().set_raft_address(leader, host);
                self.record_status(node, Some(&again));
            }
            return Some(again);
        }
        Some(status)
    }

    /// The probe is a write without effect, so a plan that only reads does not send it.
    async fn probe_redirect_target(&self, node: u16, named: &str) -> Option<u16> {
        let reports = &self.routing.node_reports;
        let is_needed = self.plan.operations_in_mix().any(|op| op.kind != OperationKind::Read)
            && reports.may_redirect(node, named);
        let request = self.protocol.leader_probe_request().filter(|_| is_needed)?;
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let _permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        let call =
            TransportRequest::new(address, &base, &request).with_redirects(RedirectMode::Manual);
        let reply = self.auth().send(&call).await.ok()?;
        let target = reply.leader.and_then(|url| {
            self.routing.topology.borrow().find_node(&BaseUrl::parse(&url).ok()?, None)
        });
        if target.is_none() && reply.status < TOO_MANY_REQUESTS {
            reports.record_no_redirect(node, named);
        }
        target
    }

    /// The request gets the next free permit, ahead of all waiting requests, because they may
    /// depend on the result.
    async fn request_status(&self, node: u16) -> Option<NodeStatus> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        let request = self.protocol.status_request();
        let call = TransportRequest::with_text(address, &base, &request);
        let sent = self.clock.now();
        let Ok(reply) = self.auth().send(&call).await else {
            self.record_node_downtime(node, sent);
            self.record_missing_status(node);
            return None;
        };
        drop(permit);
        let elapsed = self.clock.now().since(sent);
        self.routing.status_responses.record_round_trip(elapsed);
        self.recording.recorder.borrow_mut().record_status_response(node, elapsed);

        match reply.network_timing {
            TimingAvailability::Pending(ticket) => {
                self.recording.expect_status_timing(ticket, node);
            }
            TimingAvailability::Known(timing) => {
                self.recording.recorder.borrow_mut().record_connection_info(node, &timing);
            }
            TimingAvailability::Absent => {}
        }
        let status = reply.text.as_deref().and_then(|text| self.protocol.parse_node_status(text));
        if status.as_ref().is_some_and(|status| status.is_leader == Some(true)) {
            self.routing.node_reports.record_leader_report();
        }
        self.routing.topology.borrow_mut().mark_responded(node);
        // The node is alive, and its last status still applies.
        if reply.status == TOO_MANY_REQUESTS {
            self.routing.node_reports.record_rate_limit(node, self.clock.now());
            return None;
        }
        self.record_status(node, status.as_ref());
        status
    }

    fn record_missing_status(&self, node: u16) {
        self.recording.leadership.borrow_mut().record_leader_report(
            node,
            None,
            None,
            self.clock.now(),
        );
    }

    fn record_status(&self, node: u16, status: Option<&NodeStatus>) {
        let Some(status) = status else { return self.record_missing_status(node) };
        let topology = self.routing.topology.borrow();
        let mut leadership = self.recording.leadership.borrow_mut();
        let leader = status
            .is_leader
            .map_or_else(|| topology.leader_named_in_status(status), |leads| leads.then_some(node));
        if status.is_leader.is_none()
            && status.term.is_none()
            && (leader.is_some() || status.leader_host.is_some())
        {
            leadership.require_votes(topology.nodes.len());
            self.routing.node_reports.record_named_leader(leader);
        }
        self.routing.node_reports.record_membership(node, !status.is_non_member);
        self.faults.set_unsupported(status.lacks_faults);
        leadership.record_leader_report(node, leader, status.term, self.clock.now());
    }
}

fn round_interval(max_rtt: Micros) -> Micros {
    let rtt = max_rtt.min(ROLE_POLL_INTERVAL);
    ROLE_POLL_INTERVAL.max(Micros(MIN_ROUND_TRIPS_PER_ROUND * rtt.0))
}

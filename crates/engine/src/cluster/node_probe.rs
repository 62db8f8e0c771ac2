//! Asks single nodes for their status: whether they respond, and which node leads.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, join_all, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::{NodeStatus, OperationKind, Protocol};
use fwit_quantities::units::Micros;

use super::fault_state::FaultState;
use crate::environment::{
    Clock, RedirectMode, TimingAvailability, Transport, TransportRequest, with_timeout,
};
use crate::events::placement::SubscriberPlacement;
use crate::future_list::next_or_never;
use crate::identity::authenticator::Authenticator;
use crate::load::permits::ConnectionPermit;
use crate::run_state::{RecordingState, RoutingState, SharedRunState};

/// The shortest interval at which all nodes are polled for their role during a run.
pub const ROLE_POLL_INTERVAL: Micros = Micros(1_000_000);

pub(super) const TOO_MANY_REQUESTS: u16 = 429;

const ROLE_POLL_TIMEOUT: Micros = Micros(2_000_000);

/// Rounds are at least this many round trips apart, so that polling uses at most a fifth of a
/// connection.
const MIN_ROUND_TRIPS_PER_ROUND: u64 = 5;

/// Interval and timeout of the probes that check whether an abandoned node responds again.
const PROBE_INTERVAL: Micros = Micros(1_000_000);

const PROBE_TIMEOUT: Micros = Micros(3_000_000);

/// The connection for one request that asks a node about itself.
pub(crate) struct StatusConnection {
    pub address: usize,
    pub base: Rc<str>,
    /// Must be held until the response has arrived.
    pub permit: Option<ConnectionPermit>,
}

/// Sends status requests, and records what their responses show.
#[derive(Debug)]
pub(crate) struct NodeProbe<'a, T, C> {
    auth: Authenticator<'a, T, C>,
    plan: &'a Plan,
    protocol: &'a Protocol,
    clock: &'a C,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
    faults: &'a FaultState,
    subscribers: SubscriberPlacement<'a, C>,
}

impl<'a, T: Transport, C: Clock> NodeProbe<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        NodeProbe {
            auth: run.auth(),
            plan: &run.plan,
            protocol: &run.protocol,
            clock: &run.clock,
            routing: &run.routing,
            recording: &run.recording,
            faults: &run.faults,
            subscribers: SubscriberPlacement::new(run),
        }
    }

    /// Requests one node's status. If that names the leader by an unknown Raft address, the node's
    /// redirect reveals whose it is.
    pub async fn fetch_node_status(&self, node: u16) -> Option<NodeStatus> {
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
        let StatusConnection { address, base, permit: _permit } =
            self.connect_for_status(node).await?;
        let call =
            TransportRequest::new(address, &base, &request).with_redirects(RedirectMode::Manual);
        let reply = self.auth.send(&call).await.ok()?;
        let target = reply.leader.and_then(|url| {
            self.routing.topology.borrow().find_node(&BaseUrl::parse(url.unmasked()).ok()?, None)
        });
        if target.is_none() && reply.status < TOO_MANY_REQUESTS {
            reports.record_no_redirect(node, named);
        }
        target
    }

    /// The request gets the next free permit, ahead of all waiting requests, because they may
    /// depend on the result.
    pub async fn connect_for_status(&self, node: u16) -> Option<StatusConnection> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        Some(StatusConnection { address, base, permit })
    }

    async fn request_status(&self, node: u16) -> Option<NodeStatus> {
        let StatusConnection { address, base, permit } = self.connect_for_status(node).await?;
        let request = self.protocol.status_request();
        let call = TransportRequest::with_text(address, &base, &request);
        let sent = self.clock.now();
        let Ok(reply) = self.auth.send(&call).await else {
            self.subscribers.record_node_downtime(node, sent);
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
        let status = reply.unmasked_text().and_then(|text| self.protocol.parse_node_status(text));
        let status = status.map(|status| self.without_unproven_role(node, status));
        if status.is_none() {
            self.routing.node_health.record_refusal(node, reply.status);
        }
        if status.as_ref().is_some_and(|status| status.is_leader == Some(true)) {
            self.routing.node_reports.record_leader_report();
        }
        self.routing.topology.borrow_mut().mark_responded(node);
        // The node is alive, and its last status still applies.
        if reply.status == TOO_MANY_REQUESTS {
            self.routing.node_reports.record_rate_limit(node, self.clock.now());
            return None;
        }
        match &status {
            Some(status) if !status.is_non_member => {
                self.routing.node_health.record_status(node, elapsed);
            }
            _ => self.routing.node_health.mark_down(node),
        }
        self.record_status(node, status.as_ref());
        status
    }

    /// An address that leads to several members has no role. A leader that it names by a URL is another
    /// node.
    fn without_unproven_role(&self, node: u16, status: NodeStatus) -> NodeStatus {
        let RoutingState { members, topology, leader_cache, node_reports, .. } = self.routing;
        if let Some(id) = status.id.as_ref().or(status.name.as_ref())
            && members.record(node, id, !self.plan.chaos.is_empty())
        {
            node_reports.record_shared_address();
            topology.borrow_mut().record_role(node, None);
            leader_cache.invalidate_if_leader_is(node);
            self.recording.leadership.borrow_mut().forget_roles();
            self.recording.history.borrow_mut().withdraw_role(node, self.protocol.operations());
        }
        match members.count_at(node) {
            Some(_) => NodeStatus { is_leader: None, leader_host: None, ..status },
            None => status,
        }
    }

    fn record_missing_status(&self, node: u16) {
        self.routing.node_health.mark_down(node);
        self.recording.leadership.borrow_mut().record_leader_report(
            node,
            None,
            None,
            self.clock.now(),
        );
    }

    pub fn record_status(&self, node: u16, status: Option<&NodeStatus>) {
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
        if let Some(id) = &status.cluster_id {
            self.routing.node_reports.record_cluster_id(node, id);
        }
        self.routing.node_reports.record_membership(node, !status.is_non_member);
        self.faults.set_unsupported(status.lacks_faults);
        leadership.record_leader_report(node, leader, status.term, self.clock.now());
    }

    /// If the protocol has no leader, probes the nodes that clients have abandoned instead. Never
    /// returns.
    pub async fn poll_node_roles(&self) {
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
            with_timeout(self.clock, ROLE_POLL_TIMEOUT, self.fetch_node_status(node)).await;
        // The request may only have waited for a permit, because the node is busy.
        let responded_recently =
            self.recording.responsiveness.borrow().has_responded_recently(node, self.clock.now());
        if response.is_none() && !responded_recently {
            self.subscribers.record_node_downtime(node, sent);
            self.record_missing_status(node);
        }
        response.flatten().map(|_| self.clock.now().since(sent))
    }

    /// Whether a node sends any response to a status request.
    async fn is_node_reachable(&self, node: u16) -> bool {
        self.probe_status_code(node).await.is_some()
    }

    /// The HTTP status of a status request. `None` without a response.
    pub async fn probe_status_code(&self, node: u16) -> Option<u16> {
        let request = self.protocol.status_request();
        let probe = async {
            let StatusConnection { address, base, permit: _permit } =
                self.connect_for_status(node).await?;
            let call = TransportRequest::new(address, &base, &request);
            self.auth.send(&call).await.ok().map(|response| response.status)
        };
        with_timeout(self.clock, PROBE_TIMEOUT, probe).await.flatten()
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

    /// The number of the cluster's nodes. Without a leader, a server that a redirect has led to is none.
    pub fn cluster_size(&self) -> usize {
        match self.protocol.names_leader() {
            true => self.routing.topology.borrow().nodes.len(),
            false => self.plan.cluster.nodes.len(),
        }
    }

    /// The nodes that respond to a status request.
    pub async fn find_reachable_nodes(&self) -> Vec<u16> {
        let nodes = 0..self.cluster_size() as u16;
        let reachable =
            join_all(nodes.map(|node| async move { (node, self.is_node_reachable(node).await) }));
        reachable
            .await
            .into_iter()
            .filter(|(_, reachable)| *reachable)
            .map(|(node, _)| node)
            .collect()
    }
}

fn round_interval(max_rtt: Micros) -> Micros {
    let rtt = max_rtt.min(ROLE_POLL_INTERVAL);
    ROLE_POLL_INTERVAL.max(Micros(MIN_ROUND_TRIPS_PER_ROUND * rtt.0))
}

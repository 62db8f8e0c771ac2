//! The state that the clients of a run share.

use std::cell::{Cell, Ref, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::PROXY_AUTHORIZATION;
use fwit_plan::plan::{BaseUrl, ClusterConfig, Plan};
use fwit_plan::protocol::{KeyPool, Protocol};
use fwit_quantities::sample::{HttpVersion, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::error_groups::{ErrorGroupKey, ErrorSample};
use fwit_stats::random::RandomStream;

use crate::cluster::fault_state::{FaultState, proves_membership};
use crate::cluster::leader_cache::{LeaderCache, NodeReports, StatusResponses};
use crate::cluster::leadership::{
    LeadershipTracker, LongestOutage, NodeResponsiveness, WriteGapTracker, WriteOutageTracker,
};
use crate::cluster::topology::{ClusterTopology, TopologyNode};
use crate::cluster::trust::OriginTrust;
use crate::consistency::history::OperationHistory;
use crate::environment::{Clock, ConcurrencyLimits, Transport, TransportRequestCounts};
use crate::events::ledger::EventDeliveryLedger;
use crate::identity::state::Identities;
use crate::load::arrivals::ArrivalCount;
use crate::load::parking::ClientParking;
use crate::load::permits::PermitPool;
use crate::load::request_limit::RequestLimit;
use crate::load::route::UnreachableNodes;
use crate::monitoring::disturbance_monitor::DisturbanceMonitor;
use crate::monitoring::server_metrics::ServerMetricsLog;
use crate::monitoring::timeline::RunTimeline;
use crate::recorder::Recorder;
use crate::records::SharedPoolItem;
use crate::run_windows::RunWindows;
use crate::workload::session::WorkloadSession;

/// If a network timing has not arrived this long after the response, the browser has dropped it.
const NETWORK_TIMING_TIMEOUT: Micros = Micros(2_000_000);

/// Concurrent requests per address with HTTP/2 or HTTP/3. Browsers assume a limit of 100 streams
/// until the server sends another one.
const MAX_MULTIPLEXED_STREAMS: u32 = 100;

/// The state that the clients of a run share. Borrows are never held across an `await`.
#[derive(Debug)]
pub struct SharedRunState<T, C> {
    pub plan: Plan,
    pub protocol: Arc<Protocol>,
    pub transport: T,
    pub clock: C,
    pub run_id: String,
    pub session: Rc<WorkloadSession>,
    pub(crate) identities: Identities,
    pub routing: RoutingState,
    pub workload: WorkloadState,
    pub recording: RecordingState,
    pub faults: FaultState,
    sent_before_run: SentBeforeRun,
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The state for a run of this plan. With any credentials, requests only go to origins
    /// that the plan names or trusts.
    pub fn new(
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        session: Rc<WorkloadSession>,
    ) -> SharedRunState<T, C> {
        session.salt_uuids_for_load(&plan, || clock.unix_time_ms());
        let protocol = plan.cluster.protocol.clone();
        session.add_literal_secrets(&protocol.literal_secrets());
        let restricts_origins = session.has_credentials(&protocol)
            || plan.has_identity_per_client()
            || transport.allows_only_plan_origins();
        let shared = SharedRunState {
            sent_before_run: SentBeforeRun::read(&session, &transport),
            routing: RoutingState::new(
                &plan.cluster,
                transport.concurrency_limits(),
                restricts_origins,
            ),
            workload: WorkloadState::new(&plan, &run_id),
            recording: RecordingState::new(&plan, transport.may_resend_writes()),
            faults: FaultState::new(&plan),
            identities: session.provide_identities(&plan),
            protocol,
            transport,
            clock,
            run_id,
            session,
            plan,
        };
        let Plan { subscribers, load, .. } = &shared.plan;
        shared.recording.ledger.replace(EventDeliveryLedger::new(
            shared.max_clients(),
            *subscribers,
            load.timeout,
        ));
        shared.start_load();
        shared
    }

    /// Whether no client has a request waiting or in flight.
    pub(crate) fn is_drained(&self) -> bool {
        self.recording.recorder.borrow().requests_in_system() == 0
            && !self.session.items.borrow().has_repetition_in_flight()
    }

    /// A node's URL for results. That of a discovered node is text from a server.
    pub fn label_for_url(&self, node: &TopologyNode, url: &BaseUrl) -> String {
        if node.discovered { self.session.mask(&url.to_string()) } else { url.to_string() }
    }

    pub fn node_name(&self, node: u16) -> String {
        let topology = self.routing.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |n| n.name.clone())
    }

    /// What the load and everything around it have sent so far.
    pub fn traffic_counts(&self) -> TrafficCounts {
        let recorder = self.recording.recorder.borrow();
        let SentBeforeRun { by_session: sends_before, by_transport: own_before } =
            self.sent_before_run;
        let own = self.transport.own_requests();
        let sent = self.session.sent_request_count() - sends_before + own.followed_redirects
            - own_before.followed_redirects;
        let mut traffic = TrafficCounts {
            retries: own.retries - own_before.retries,
            unmeasured: sent.saturating_sub(recorder.issued_count() + recorder.traffic.redirects),
            ..recorder.traffic.clone()
        };
        traffic.combine_rare_redirects();
        traffic.other_pages.has_credentials =
            !traffic.other_pages.is_empty() && self.load_sends_credentials();
        traffic
    }

    /// Whether the load's requests have an API key, a token or a cookie.
    fn load_sends_credentials(&self) -> bool {
        let mut secret_headers = self.session.inputs.secret_headers.names();
        self.session.has_credentials(&self.protocol)
            || secret_headers.any(|name| name != PROXY_AUTHORIZATION)
            || self.protocol.has_credentials_in_requests()
    }

    /// Starts the load now. Earlier records are removed.
    pub(crate) fn start_load(&self) {
        let start = self.clock.now();
        let from = start + self.plan.load.warmup;
        let to = from + self.plan.load.duration;
        let windows = RunWindows { start, measured_from: from, measured_to: to };
        self.recording.reset_observations(windows);
        self.session.progress.clear();
        self.session.withheld.clear();

        self.update_active_clients();
        let nodes =
            self.routing.topology.borrow().nodes.iter().map(|node| node.name.clone()).collect();
        let ops = self.protocol.operations().iter().map(|op| op.name.clone()).collect();
        let clients = self.max_clients() as usize;
        let mut recorder = Recorder::new(ops, nodes, clients, windows);
        recorder.copy_connection_info(&self.recording.recorder.borrow());
        self.recording.recorder.replace(recorder);
        self.update_limits_of_multiplexed_addresses();
    }

    // Maps the leaders that statuses and redirects name to nodes of the run. An unknown leader becomes
    // a node only if requests may go to its origin.

    /// The leader that the status of `reporting_node` names by its base URL. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub(crate) fn leader_node_from_url(&self, url: &str, reporting_node: u16) -> Option<u16> {
        self.find_or_add_leader_node(&BaseUrl::parse(url).ok()?, None, reporting_node)
    }

    /// The node at the URL to which `redirecting_node` redirected a request. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub(crate) fn node_from_redirect_url(
        &self,
        url: &str,
        path: &str,
        served_by: Option<&str>,
        redirecting_node: u16,
    ) -> Option<u16> {
        let base = self.routing.topology.borrow().base_url_from_response_url(url, path).ok()?;
        self.find_or_add_leader_node(&base, served_by, redirecting_node)
    }

    fn find_or_add_leader_node(
        &self,
        base: &BaseUrl,
        served_by: Option<&str>,
        reporting_node: u16,
    ) -> Option<u16> {
        let mut planned = self.plan.cluster.nodes.iter();
        if let Some(node) = planned.position(|node| node.admin.as_ref() == Some(base)) {
            return Some(node as u16);
        }
        // Requests to a known node use the node's own address, and not the one that was found.
        if let Some(known) = self.routing.topology.borrow().find_node(base, served_by) {
            return self.routing.topology.borrow().can_be_leader(known).then_some(known);
        }
        if !self.routing.trust.borrow().is_allowed(base) {
            self.routing.trust.borrow_mut().record_untrusted_leader(
                self.session.mask(&base.origin()),
                &self.node_name(reporting_node),
            );
            return None;
        }
        let name =
            served_by.filter(|name| !name.is_empty()).map_or_else(|| base.to_string(), Into::into);
        let (node, new) = self
            .routing
            .topology
            .borrow_mut()
            .find_or_add_node(base, Some(&self.session.mask(&name)))?;
        if new {
            self.routing.permits.add_address(self.transport.concurrency_limits().per_address);
            self.recording.recorder.borrow_mut().add_node(self.node_name(node));
        }
        Some(node)
    }

    /// If the last search only found a leader that is not trusted, counts a request that fails for
    /// this reason, and returns the reason.
    pub(crate) fn record_untrusted_leader_failure(&self, issued: Micros) -> Option<String> {
        let mut trust = self.routing.trust.borrow_mut();
        // Only the CLI has this flag.
        let remedy = if self.transport.allows_only_plan_origins() { " (--trust)" } else { "" };
        let message = format!("{}{remedy}", trust.last_untrusted_leader()?);
        trust.failed_requests += u64::from(self.recording.is_measured(issued));
        Some(message)
    }

    /// The longest write outage of the measured window so far. `None` if no write was attempted.
    pub fn longest_outage(&self) -> Option<LongestOutage> {
        self.recording
            .write_outages
            .borrow()
            .longest_until(self.clock.now(), &self.recording.disturbances.borrow())
    }

    /// Updates the outages and the observations of a rolling fault when a write is issued. It
    /// counts from when it was due, because hanging reads may have occupied all connections since
    /// then.
    pub(crate) fn observe_write_attempt(&self, due: Micros) {
        self.recording.write_outages.borrow_mut().record_attempt(due);
        self.faults.observe_rolling(|seen| seen.outages.record_attempt(due));
    }

    /// The same when any request ends.
    pub(crate) fn observe_request_end(&self, is_write: bool, sample: &RequestSample) {
        let record = |outages: &mut WriteOutageTracker| {
            if is_write {
                outages.record_end(
                    sample.due,
                    sample.outcome,
                    sample.done,
                    &self.recording.disturbances.borrow(),
                );
            }
        };
        record(&mut self.recording.write_outages.borrow_mut());
        self.faults.observe_rolling(|seen| {
            seen.record_request(sample.outcome, sample.done.since(sample.issued));
            record(&mut seen.outages);
            let operation = &self.protocol.operations()[usize::from(sample.op)];
            if let Some(node) = sample.responding_node
                && proves_membership(&self.protocol, operation, sample.outcome)
            {
                seen.record_served(node);
            }
        });
    }

    /// Periodic tasks, a few times per second: records network timings, and adapts the connection
    /// limits to the HTTP version.
    pub(crate) fn run_periodic_tasks(&self) {
        self.update_active_clients();
        let now = self.clock.now();
        self.recording.history.borrow_mut().linearizability.resolve_due_leader_reads(
            now,
            self.recording.leadership.borrow().leader_and_start_time(),
        );
        self.record_resource_timings();
        let mut recorder = self.recording.recorder.borrow_mut();
        recorder.expire_pending_timings(now - NETWORK_TIMING_TIMEOUT);
        recorder.advance_gauges(now);
        drop(recorder);
        self.update_limits_of_multiplexed_addresses();
    }

    /// Records the network timings that have arrived.
    pub(crate) fn record_resource_timings(&self) {
        let mut recorder = self.recording.recorder.borrow_mut();
        for (ticket, timing) in self.transport.drain_resource_timings() {
            match (self.recording.take_status_node(ticket), &timing) {
                (Some(node), Some(timing)) if timing.is_detailed() => {
                    recorder.record_connection_info(node, timing);
                }
                _ => recorder.record_network_timing(ticket, timing.as_ref()),
            }
        }
    }

    /// A connection of HTTP/2 or HTTP/3 carries many requests. A browser opens only one.
    fn update_limits_of_multiplexed_addresses(&self) {
        let connections = match self.transport.concurrency_limits() {
            ConcurrencyLimits::BROWSER => 1,
            limits => limits.per_address,
        };
        let recorder = self.recording.recorder.borrow();
        let topology = self.routing.topology.borrow();
        let nodes = recorder.node_tallies().iter().zip(&topology.nodes);
        let multiplexed = nodes.filter(|(node, _)| {
            matches!(node.http_version, HttpVersion::Http2 | HttpVersion::Http3)
        });
        for address in multiplexed.flat_map(|(_, node)| &node.addresses) {
            let streams =
                self.transport.stream_limit(&topology.addresses[*address].url).unwrap_or(u32::MAX);
            self.routing.permits.set_address_limit(
                *address,
                connections.saturating_mul(streams.min(MAX_MULTIPLEXED_STREAMS)),
            );
        }
    }

    /// Counts a request that failed because this machine ran out of a resource.
    pub(crate) fn record_local_resource_error(&self, message: String, issued: Micros) {
        self.recording.record_resource_error(message, issued);
    }

    /// Counts a failed request among the errors.
    pub(crate) fn record_error(
        &self,
        key: ErrorGroupKey,
        client: u32,
        status: u16,
        issued: Micros,
    ) {
        let now = self.clock.now();
        let RunWindows { start, measured_from, .. } = self.recording.windows.get();
        if issued < measured_from {
            return;
        }
        let sample =
            ErrorSample { at_us: now.since(start).0, client, status, took_us: now.since(issued).0 };
        self.recording.recorder.borrow_mut().errors.record(key, sample);
    }
}

/// Where a run's requests can go: the nodes, their connections, and the leader.
#[derive(Debug)]
pub struct RoutingState {
    /// Nodes and addresses.
    pub topology: RefCell<ClusterTopology>,
    /// Where requests may go, and the leaders that were named elsewhere.
    pub trust: RefCell<OriginTrust>,
    /// The limits on requests in flight.
    pub permits: PermitPool,
    /// Nodes that clients have abandoned, if the protocol has no leader.
    pub unreachable_nodes: UnreachableNodes,
    /// The search for the leader, and its last result.
    pub leader_cache: LeaderCache,
    pub node_reports: NodeReports,
    pub status_responses: StatusResponses,
}

impl RoutingState {
    fn new(
        cluster: &ClusterConfig,
        limits: ConcurrencyLimits,
        restricts_origins: bool,
    ) -> RoutingState {
        let topology = ClusterTopology::new(cluster);
        let limits_per_address = topology.connection_limits_per_address(limits.per_address);
        RoutingState {
            trust: RefCell::new(OriginTrust::new(cluster, restricts_origins)),
            permits: PermitPool::new(&limits_per_address, limits.total),
            unreachable_nodes: UnreachableNodes::default(),
            leader_cache: LeaderCache::default(),
            node_reports: NodeReports::default(),
            status_responses: StatusResponses::default(),
            topology: RefCell::new(topology),
        }
    }
}

/// What a run's clients send, and how many of them do.
#[derive(Debug)]
pub struct WorkloadState {
    /// The topic that this run publishes to.
    pub topic: String,
    /// For the generated values of requests outside the load.
    pub(crate) unmeasured_rng: RefCell<RandomStream>,
    /// The keys of named pools that were written, for the verification.
    pub(crate) written_items: RefCell<HashMap<(KeyPool, String), SharedPoolItem>>,
    /// Pauses the clients that the load does not need at the moment.
    pub parking: ClientParking,
    pub request_limit: RequestLimit,
    /// The number of clients, or the rate, that the user has set.
    pub load_override: Cell<Option<f64>>,
    /// The requests of an open load that were due.
    pub due: ArrivalCount,
    /// Those of them that were dropped, because the queue was full.
    pub dropped: ArrivalCount,
}

impl WorkloadState {
    fn new(plan: &Plan, run_id: &str) -> WorkloadState {
        WorkloadState {
            topic: format!("fwit-{run_id}"),
            unmeasured_rng: RefCell::new(RandomStream::new(plan.seed, "unmeasured", 0)),
            written_items: RefCell::default(),
            parking: ClientParking::default(),
            request_limit: RequestLimit::new(plan.load.requests),
            load_override: Cell::default(),
            due: ArrivalCount::default(),
            dropped: ArrivalCount::default(),
        }
    }
}

/// Each tracker keeps its own invariants. They are in separate cells so that one can be updated
/// while another is read.
#[derive(Debug)]
pub struct RecordingState {
    /// The recorded measurements.
    pub recorder: RefCell<Recorder>,
    /// Events published and received.
    pub ledger: RefCell<EventDeliveryLedger>,
    /// Writes and reads, for the checks.
    pub history: RefCell<OperationHistory>,
    pub leadership: RefCell<LeadershipTracker>,
    pub write_gaps: RefCell<WriteGapTracker>,
    /// It is kept when the load starts.
    pub(crate) responsiveness: RefCell<NodeResponsiveness>,
    /// Nodes of status requests whose network timing is expected, by ticket.
    status_tickets: RefCell<HashMap<u64, u16>>,
    /// Heartbeats and disturbances of this browser and machine.
    pub disturbances: RefCell<DisturbanceMonitor>,
    /// Faults, notes and changes of the load.
    pub timeline: RefCell<RunTimeline>,
    /// Of the measured window.
    pub(crate) write_outages: RefCell<WriteOutageTracker>,
    /// The nodes' own metrics.
    pub server_metrics: RefCell<ServerMetricsLog>,
    resource_errors: RefCell<BTreeMap<String, u64>>,
    /// Replaced when the load starts, together with the trackers that depend on it.
    pub windows: Cell<RunWindows>,
}

impl RecordingState {
    /// The recorder and the ledger have no clients yet.
    fn new(plan: &Plan, may_resend_writes: bool) -> RecordingState {
        RecordingState {
            recorder: RefCell::new(Recorder::new(Vec::new(), Vec::new(), 0, RunWindows::default())),
            ledger: RefCell::new(EventDeliveryLedger::new(0, plan.subscribers, plan.load.timeout)),
            history: RefCell::new(OperationHistory::new(
                plan.verify,
                may_resend_writes,
                plan.keys.value_bytes,
            )),
            leadership: RefCell::default(),
            write_gaps: RefCell::default(),
            responsiveness: RefCell::default(),
            status_tickets: RefCell::default(),
            disturbances: RefCell::default(),
            timeline: RefCell::default(),
            write_outages: RefCell::default(),
            server_metrics: RefCell::default(),
            resource_errors: RefCell::default(),
            windows: Cell::default(),
        }
    }

    /// Removes what was observed before the load. The caller replaces the recorder, which needs the
    /// run's nodes.
    fn reset_observations(&self, windows: RunWindows) {
        let RunWindows { start, measured_from, measured_to } = windows;
        self.windows.set(windows);
        self.write_outages.replace(WriteOutageTracker::new(measured_from, measured_to));
        self.leadership.borrow_mut().reset_at_load_start(start);
        self.write_gaps.borrow_mut().reset_at_load_start(start);
        self.timeline.borrow_mut().clear();
        self.server_metrics.borrow_mut().clear();
        self.disturbances.borrow_mut().reset_for_load_start(start, windows.measured());
        self.resource_errors.borrow_mut().clear();
    }

    /// Whether a request that was issued at this time counts for the results.
    pub(crate) fn is_measured(&self, issued: Micros) -> bool {
        issued >= self.windows.get().measured_from
    }

    /// Announces that the network timing with this ticket belongs to a status request to a node.
    pub(crate) fn expect_status_timing(&self, ticket: u64, node: u16) {
        self.status_tickets.borrow_mut().insert(ticket, node);
    }

    /// The node of a status request. `None` for other tickets, and from the second call on.
    fn take_status_node(&self, ticket: u64) -> Option<u16> {
        self.status_tickets.borrow_mut().remove(&ticket)
    }

    fn record_resource_error(&self, message: String, issued: Micros) {
        if self.is_measured(issued) {
            *self.resource_errors.borrow_mut().entry(message).or_default() += 1;
        }
    }

    /// Requests of the measured window that failed because this machine ran out of a resource, by
    /// error message.
    pub fn resource_errors(&self) -> Ref<'_, BTreeMap<String, u64>> {
        self.resource_errors.borrow()
    }
}

/// The counts at the start of a run. Earlier runs may have used its session and its transport.
#[derive(Clone, Copy, Debug)]
struct SentBeforeRun {
    by_session: u64,
    by_transport: TransportRequestCounts,
}

impl SentBeforeRun {
    fn read(session: &WorkloadSession, transport: &impl Transport) -> SentBeforeRun {
        SentBeforeRun {
            by_session: session.sent_request_count(),
            by_transport: transport.own_requests(),
        }
    }
}

//! The state that the clients of a run share.
//!
//! Its methods only send requests (see `request`). Everything else that a run does is a type that
//! borrows the parts it needs.

pub mod load_level;
pub mod observer;

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::PROXY_AUTHORIZATION;
use fwit_plan::plan::{Plan, Population};
use fwit_plan::protocol::{KeyPool, Login, Protocol};
use fwit_quantities::units::Micros;
use fwit_run_file::added_requests::RequestPurpose;
use fwit_run_file::text_format::join_with_and;
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::random::RandomStream;

use self::load_level::LoadLevel;
use self::observer::RunObserver;
use crate::cluster::fault_state::FaultState;
use crate::cluster::home_nodes::HomeNodes;
use crate::cluster::leader_cache::{LeaderCache, NodeReports, StatusResponses};
use crate::cluster::leadership::{LeadershipTracker, NodeResponsiveness};
use crate::cluster::members::MembersByNode;
use crate::cluster::node_health::NodeHealth;
use crate::cluster::topology::ClusterTopology;
use crate::cluster::trust::OriginTrust;
use crate::cluster::write_outages::WriteOutageTracker;
use crate::consistency::history::OperationHistory;
use crate::environment::{Clock, ConcurrencyLimits, Transport, TransportRequestCounts};
use crate::events::ledger::EventDeliveryLedger;
use crate::identity::authenticator::Authenticator;
use crate::identity::state::{Identities, Identity};
use crate::load::arrivals::ArrivalCount;
use crate::load::client_demand::ClientDemand;
use crate::load::count_limit::LimitCounter;
use crate::load::node_loads::NodeLoads;
use crate::load::parking::ClientParking;
use crate::load::permits::PermitPool;
use crate::load::request_generator::RequestGenerator;
use crate::load::route::UnreachableNodes;
use crate::load::unfinished_passes::UnfinishedPasses;
use crate::monitoring::disturbance_monitor::DisturbanceMonitor;
use crate::monitoring::server_metrics::ServerMetricsLog;
use crate::monitoring::timeline::RunTimeline;
use crate::recorder::Recorder;
use crate::records::SharedPoolItem;
use crate::request::exchange::OperationRequest;
use crate::run_windows::RunWindows;
use crate::workload::key_owners::{KeyOwners, topic_of_run};
use crate::workload::session::WorkloadSession;
use crate::workload::value_seeds::ValueSeeds;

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
    /// The name of an experiment's variant, for the request log. Otherwise that has the plan's name.
    pub variant: std::cell::OnceCell<String>,
    pub session: Rc<WorkloadSession>,
    pub(crate) identities: Identities,
    /// They are never masked, although a short ID may equal a part of one. The origins of
    /// discovered nodes are text from a server, and so are not among them.
    pub(crate) planned_origins: Arc<[String]>,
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
        session.salt_uuids_for_load(clock.unix_time_ms());
        let seeds = session.value_seeds(&plan);
        let protocol = plan.cluster.protocol.clone();
        session.add_literal_secrets(&protocol.literal_secrets());
        let restricts_origins = session.has_credentials(&protocol)
            || plan.has_identity_per_client()
            || transport.allows_only_plan_origins();
        let shared = SharedRunState {
            sent_before_run: SentBeforeRun::read(&session, &transport),
            routing: RoutingState::new(&plan, transport.concurrency_limits(), restricts_origins),
            workload: WorkloadState::new(&plan, &run_id, seeds),
            recording: RecordingState::new(&plan, transport.may_resend_writes()),
            faults: FaultState::new(&plan),
            identities: session.provide_identities(&plan),
            planned_origins: plan.cluster.nodes.iter().map(|node| node.url.origin()).collect(),
            protocol,
            transport,
            clock,
            run_id,
            variant: std::cell::OnceCell::new(),
            session,
            plan,
        };
        let Plan { subscribers, load, .. } = &shared.plan;
        shared.recording.ledger.replace(EventDeliveryLedger::new(
            LoadLevel::new(&shared).max_clients(),
            *subscribers,
            load.timeout,
        ));
        RunObserver::new(&shared).start_load();
        shared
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
        if traffic.routed_reads.missed > 0 {
            traffic.routed_reads.cause = self.explain_missed_routing();
        }
        let secret_headers = self.session.inputs.secret_headers.names();
        traffic.secret_headers =
            secret_headers.filter(|name| *name != PROXY_AUTHORIZATION).map(String::from).collect();
        traffic.other_pages.has_credentials =
            !traffic.other_pages.is_empty() && self.load_sends_credentials();
        traffic
    }

    /// As the end of a sentence.
    fn explain_missed_routing(&self) -> String {
        let health = &self.routing.node_health;
        let nodes = 0..self.routing.topology.borrow().nodes.len() as u16;
        let has_shared_address =
            nodes.clone().any(|node| self.routing.members.count_at(node).is_some());
        let down = Vec::from_iter(nodes.filter(|node| !health.is_up(*node)));
        let names = Vec::from_iter(down.iter().map(|node| self.routing.node_name(*node)));
        let names = join_with_and(&names);
        match down.iter().find_map(|node| health.refusal_of(*node)) {
            _ if has_shared_address => "an address leads to several members".into(),
            Some(status) => format!("the status of {names} could not be read (HTTP {status})"),
            None if !down.is_empty() => format!("{names} did not respond to status requests"),
            None if self.recording.leadership.borrow().current_leader().is_none() => {
                "the leader was not known".into()
            }
            None => "the nodes that it asks for were not available".into(),
        }
    }

    /// Whether the load's requests have an API key, a token or a cookie.
    fn load_sends_credentials(&self) -> bool {
        let mut secret_headers = self.session.inputs.secret_headers.names();
        self.session.has_credentials(&self.protocol)
            || secret_headers.any(|name| name != PROXY_AUTHORIZATION)
            || self.protocol.has_credentials_in_requests()
    }

    /// The login that the run sends, for itself or for each client.
    pub fn login(&self) -> Option<&Login> {
        self.protocol.login_for_key(self.session.api_key.as_deref())
    }

    /// The identity of status requests, faults, and the run's setup and teardown. If only clients
    /// have credentials, it is that of the first.
    pub(crate) fn run_identity(&self) -> &Identity {
        let has_client_logins =
            self.login().is_some_and(|login| self.plan.logs_in_per_client(login));
        if has_client_logins && self.session.key_outside_login(&self.plan).is_none() {
            return self.identities.node_of(0);
        }
        &self.identities.run
    }

    pub(crate) fn auth(&self) -> Authenticator<'_, T, C> {
        self.auth_for(self.run_identity())
    }

    pub(crate) fn auth_for<'a>(&'a self, identity: &'a Identity) -> Authenticator<'a, T, C> {
        let Self { plan, protocol, session, transport, clock, workload, .. } = self;
        let rng = &workload.unmeasured_rng;
        Authenticator {
            plan,
            protocol,
            session,
            transport,
            clock,
            homes: &self.routing.homes,
            topology: &self.routing.topology,
            rng,
            identity,
            cookies: &identity.cookies,
            keeps_cookies: protocol.keeps_cookies(),
            is_client_step: false,
            is_anonymous: false,
        }
    }

    pub(crate) fn auth_for_request<'a>(
        &'a self,
        request: &'a OperationRequest<'_>,
    ) -> Authenticator<'a, T, C> {
        Authenticator {
            is_client_step: request.operation.is_client_step,
            cookies: request.cookies(),
            keeps_cookies: request.keeps_cookies(&self.protocol),
            ..self.auth_for(request.identity)
        }
    }

    pub(crate) fn key_owners(&self) -> KeyOwners {
        let value_seed = self.workload.seeds.value_seed;
        KeyOwners::new(&self.plan.keys, value_seed, self.identities.owner_count())
    }

    pub(crate) fn request_generator(&self, client: u32) -> RequestGenerator {
        let load_seed = self.workload.seeds.load_seed;
        RequestGenerator::new(&self.plan, client, &self.run_id, load_seed, self.key_owners())
            .with_session_id(&self.session.id)
    }

    /// The identity that owns an item, or else a generated key.
    pub(crate) fn owner_of(&self, key: &str, item: Option<&SharedPoolItem>) -> &Identity {
        let owner =
            item.map_or_else(|| self.key_owners().owner_of(key), |item| item.borrow().id.owner);
        self.identities.node_of(owner)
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
    pub members: MembersByNode,
    pub status_responses: StatusResponses,
    pub(crate) node_health: NodeHealth,
    pub(crate) node_loads: NodeLoads,
    pub(crate) homes: HomeNodes,
}

impl RoutingState {
    fn new(plan: &Plan, limits: ConcurrencyLimits, restricts_origins: bool) -> RoutingState {
        let cluster = &plan.cluster;
        let topology = ClusterTopology::new(cluster);
        let limits_per_address = topology.connection_limits_per_address(limits.per_address);
        RoutingState {
            trust: RefCell::new(OriginTrust::new(cluster, restricts_origins)),
            permits: PermitPool::new(&limits_per_address, limits.total),
            unreachable_nodes: UnreachableNodes::default(),
            leader_cache: LeaderCache::default(),
            node_reports: NodeReports::default(),
            members: MembersByNode::default(),
            status_responses: StatusResponses::default(),
            node_health: NodeHealth::new(plan),
            node_loads: NodeLoads::new(plan),
            homes: HomeNodes::new(plan),
            topology: RefCell::new(topology),
        }
    }

    /// Whether a request to it has failed since its last status.
    pub fn is_down(&self, node: u16) -> bool {
        self.node_health.is_down(node)
    }

    pub fn node_name(&self, node: u16) -> String {
        let topology = self.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |node| node.name.clone())
    }
}

/// What the plan implies for the records of an operation. Finding it out scans the whole mix.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordPolicy {
    /// See [`Plan::cleans_up_after`].
    pub is_cleaned_up: bool,
    /// See [`Plan::changes_items_of`].
    pub has_changed_items: bool,
    /// See [`Plan::may_repeat_create`].
    pub may_be_repeated: bool,
}

/// What a run's clients send, and how many of them do.
#[derive(Debug)]
pub struct WorkloadState {
    /// The topic that this run publishes to.
    pub topic: String,
    pub seeds: ValueSeeds,
    /// By operation.
    pub(crate) record_policies: Vec<RecordPolicy>,
    /// For the generated values of requests outside the load.
    pub(crate) unmeasured_rng: RefCell<RandomStream>,
    /// The keys of named pools that were written, for the verification.
    pub(crate) written_items: RefCell<HashMap<(KeyPool, String), SharedPoolItem>>,
    /// Pauses the clients that the load does not need at the moment.
    pub parking: ClientParking,
    pub limit: LimitCounter,
    /// By the flow that has its own clients. `None` stands for the shared ones.
    pub client_demand: RefCell<BTreeMap<Option<usize>, ClientDemand>>,
    pub unfinished_passes: UnfinishedPasses,
    /// What the unmeasured requests are for at the moment, if the result lists them.
    pub(crate) purpose_after_load: Cell<Option<RequestPurpose>>,
    /// The number of clients, or the rate, that the user has set.
    pub load_override: Cell<Option<f64>>,
    /// The requests of an open load that were due.
    pub due: ArrivalCount,
    /// Those of them that were not the first of their pass.
    pub due_later: Cell<u64>,
    /// The due requests that were dropped, because the queue was full.
    pub dropped: ArrivalCount,
}

impl WorkloadState {
    pub(crate) fn demand_of(&self, population: &Population) -> RefMut<'_, ClientDemand> {
        RefMut::map(self.client_demand.borrow_mut(), |all| all.entry(population.flow).or_default())
    }

    fn new(plan: &Plan, run_id: &str, seeds: ValueSeeds) -> WorkloadState {
        let record_policies =
            plan.cluster.protocol.operations().iter().map(|operation| RecordPolicy {
                is_cleaned_up: plan.cleans_up_after(operation),
                has_changed_items: plan.changes_items_of(operation),
                may_be_repeated: plan.may_repeat_create(operation),
            });
        WorkloadState {
            record_policies: record_policies.collect(),
            topic: topic_of_run(run_id),
            seeds,
            unmeasured_rng: RefCell::new(RandomStream::new(seeds.load_seed, "unmeasured", 0)),
            written_items: RefCell::default(),
            parking: ClientParking::default(),
            limit: LimitCounter::new(plan.load.limit),
            client_demand: RefCell::default(),
            unfinished_passes: UnfinishedPasses::default(),
            purpose_after_load: Cell::default(),
            load_override: Cell::default(),
            due_later: Cell::default(),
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
    /// It is kept when the load starts.
    pub(crate) responsiveness: RefCell<NodeResponsiveness>,
    /// Nodes of status requests whose network timing is expected, by ticket.
    status_tickets: RefCell<HashMap<u64, u16>>,
    /// Heartbeats and disturbances of this browser and machine.
    pub disturbances: RefCell<DisturbanceMonitor>,
    /// Faults, notes and changes of the load.
    pub timeline: RefCell<RunTimeline>,
    /// Of the measured window.
    pub write_outages: RefCell<WriteOutageTracker>,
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
                plan.switches.verify,
                may_resend_writes,
                plan.keys.value_bytes,
            )),
            leadership: RefCell::default(),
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

    /// Counts a request that failed because this machine ran out of a resource.
    pub(crate) fn record_resource_error(&self, message: String, issued: Micros) {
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

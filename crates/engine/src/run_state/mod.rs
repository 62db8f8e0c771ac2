//! The state that the clients of a run share.

mod named_leaders;
mod observations;
mod recording;
mod routing;
mod workload;

use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::PROXY_AUTHORIZATION;
use fwit_plan::plan::{BaseUrl, LoadModel, Plan};
use fwit_plan::protocol::{Login, Protocol};
use fwit_quantities::sample::HttpVersion;
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::TrafficCounts;

pub use self::recording::RecordingState;
pub use self::routing::RoutingState;
pub use self::workload::WorkloadState;
use crate::cluster::fault_state::FaultState;
use crate::cluster::topology::TopologyNode;
use crate::cluster::write_outage::WriteOutageTracker;
use crate::environment::{Clock, ConcurrencyLimits, Transport, TransportRequestCounts};
use crate::events::ledger::EventDeliveryLedger;
use crate::identity::authenticator::Authenticator;
use crate::identity::state::{Identities, Identity};
use crate::recorder::Recorder;
use crate::run_windows::RunWindows;
use crate::workload::key_owners::KeyOwners;
use crate::workload::session::WorkloadSession;

/// Concurrent requests per address with HTTP/2 or HTTP/3. Browsers assume a limit of 100 streams
/// until the server sends another one.
pub const MAX_MULTIPLEXED_STREAMS: u32 = 100;
/// If a network timing has not arrived this long after the response, the browser has dropped it.
const NETWORK_TIMING_TIMEOUT: Micros = Micros(2_000_000);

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
    /// The counts of the session and of the transport, which earlier runs may have used.
    sent_before_run: (u64, TransportRequestCounts),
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
        if session.has_periods.get() || plan.cluster.protocol.source_file().version >= 3 {
            session.renew_salt(clock.unix_time_ms());
        }
        let protocol = plan.cluster.protocol.clone();
        session.secrets.borrow_mut().add_literals(&protocol.literal_secrets());
        let restricts_origins = session.has_credentials(&protocol)
            || plan.has_identity_per_client()
            || transport.allows_only_plan_origins();
        let shared = SharedRunState {
            sent_before_run: (session.sent_requests.get(), transport.own_requests()),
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
            return self.identities.of_client(0);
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
            rng,
            identity,
            is_client_step: false,
        }
    }

    pub(crate) fn key_owners(&self) -> KeyOwners {
        KeyOwners::new(&self.plan.keys, self.identities.owner_count())
    }

    /// Whether no client has a request waiting or in flight.
    pub(crate) fn is_drained(&self) -> bool {
        self.recording.recorder.borrow().requests_in_system() == 0
            && self.session.items.borrow().repeating.is_empty()
    }

    /// Starts the load now. Earlier records are removed.
    pub fn start_load(&self) {
        let start = self.clock.now();
        let from = start + self.plan.load.warmup;
        let to = from + self.plan.load.duration;
        self.recording.windows.set(RunWindows { start, measured_from: from, measured_to: to });
        self.recording.write_outages.replace(WriteOutageTracker::new(from, to));
        self.recording.leadership.borrow_mut().reset_at_load_start(start);
        self.recording.timeline.borrow_mut().clear();
        self.session.progress.set(None);
        self.session.items.borrow_mut().withheld.clear();
        self.recording.server_metrics.borrow_mut().clear();
        self.recording.disturbances.borrow_mut().reset_for_load_start(start, (from, to));
        self.recording.resource_errors.borrow_mut().clear();
        self.update_active_clients();
        let nodes =
            self.routing.topology.borrow().nodes.iter().map(|node| node.name.clone()).collect();
        let ops = self.protocol.operations().iter().map(|op| op.name.clone()).collect();
        let clients = self.max_clients() as usize;
        let mut recorder = Recorder::new(ops, nodes, clients, start, (from, to));
        recorder.copy_connection_info(&self.recording.recorder.borrow());
        self.recording.recorder.replace(recorder);
        self.update_limits_of_multiplexed_addresses();
    }

    /// Activates as many clients as the current target load requires.
    pub fn update_active_clients(&self) {
        if matches!(self.plan.load.model, LoadModel::Closed { .. }) {
            let target = self.target_load().round() as u32;
            self.workload
                .parking
                .set_active_count(target.saturating_sub(self.faults.removed_clients.get()));
        }
    }

    /// A node's URL for results. That of a discovered node is text from a server.
    pub fn label_for_url(&self, node: &TopologyNode, url: &BaseUrl) -> String {
        if node.discovered { self.session.mask(&url.to_string()) } else { url.to_string() }
    }

    pub fn node_name(&self, node: u16) -> String {
        let topology = self.routing.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |n| n.name.clone())
    }

    /// Periodic tasks, a few times per second: records network timings, and adapts the connection
    /// limits to the HTTP version.
    pub fn run_periodic_tasks(&self) {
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

    /// What the load and everything around it have sent so far.
    pub fn traffic_counts(&self) -> TrafficCounts {
        let recorder = self.recording.recorder.borrow();
        let (sends_before, own_before) = self.sent_before_run;
        let own = self.transport.own_requests();
        let sent = self.session.sent_requests.get() - sends_before + own.followed_redirects
            - own_before.followed_redirects;
        let mut traffic = TrafficCounts {
            retries: own.retries - own_before.retries,
            unmeasured: sent.saturating_sub(recorder.issued_count() + recorder.traffic.redirects),
            ..recorder.traffic.clone()
        };
        traffic.other_pages.has_credentials =
            !traffic.other_pages.is_empty() && self.has_credentials();
        traffic
    }

    /// Whether the load's requests have an API key, a token or a cookie.
    fn has_credentials(&self) -> bool {
        let mut secret_headers = self.session.inputs.secret_headers.names();
        self.session.has_credentials(&self.protocol)
            || secret_headers.any(|name| name != PROXY_AUTHORIZATION)
            || self.protocol.has_credentials_in_requests()
    }

    /// Records the network timings that have arrived.
    pub fn record_resource_timings(&self) {
        let mut recorder = self.recording.recorder.borrow_mut();
        for (ticket, timing) in self.transport.drain_resource_timings() {
            match (self.recording.status_tickets.borrow_mut().remove(&ticket), &timing) {
                (Some(node), Some(timing)) if timing.is_detailed() => {
                    recorder.record_connection_info(node, timing);
                }
                _ => recorder.record_network_timing(ticket, timing.as_ref()),
            }
        }
    }
}

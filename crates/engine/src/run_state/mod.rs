//! The state that the clients of a run share.

mod recording;
mod routing;
mod workload;

use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::data::PROXY_AUTHORIZATION;
use fwit_plan::plan::{BaseUrl, LoadModel, Plan};
use fwit_plan::protocol::{Login, Protocol};
use fwit_quantities::sample::{HttpVersion, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::TrafficCounts;
use fwit_stats::error_groups::ErrorGroupKey;

pub use self::recording::RecordingState;
pub use self::routing::RoutingState;
pub use self::workload::WorkloadState;
use crate::cluster::fault_state::FaultState;
use crate::cluster::rolling_state::proves_membership;
use crate::cluster::topology::TopologyNode;
use crate::cluster::write_outage::{LongestOutage, WriteOutageTracker};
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
        self.faults
            .rolling
            .borrow_mut()
            .iter_mut()
            .for_each(|seen| seen.outages.record_attempt(due));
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
        if let Some(seen) = self.faults.rolling.borrow_mut().as_mut() {
            seen.record_request(sample.outcome, sample.done.since(sample.issued));
            record(&mut seen.outages);
            let operation = &self.protocol.operations()[usize::from(sample.op)];
            if let Some(node) = sample.responding_node
                && proves_membership(&self.protocol, operation, sample.outcome)
            {
                seen.record_served(node);
            }
        }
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

    /// The leader that the status of `reporting_node` names by its base URL. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub fn leader_node_from_url(&self, url: &str, reporting_node: u16) -> Option<u16> {
        self.find_or_add_leader_node(&BaseUrl::parse(url).ok()?, None, reporting_node)
    }

    /// The node at the URL to which `redirecting_node` redirected a request. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub fn node_from_redirect_url(
        &self,
        url: &str,
        path: &str,
        served_by: Option<&str>,
        redirecting_node: u16,
    ) -> Option<u16> {
        let base = self.routing.topology.borrow().base_url_from_response_url(url, path).ok()?;
        self.find_or_add_leader_node(&base, served_by, redirecting_node)
    }

    /// A node's URL for results. That of a discovered node is text from a server.
    pub fn label_for_url(&self, node: &TopologyNode, url: &BaseUrl) -> String {
        if node.discovered { self.session.mask(&url.to_string()) } else { url.to_string() }
    }

    pub fn node_name(&self, node: u16) -> String {
        let topology = self.routing.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |n| n.name.clone())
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
            self.routing.leader_claims.borrow_mut().push(None);
        }
        Some(node)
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
        // If a network timing has not arrived two seconds after the response, the browser has
        // dropped it.
        recorder.expire_pending_timings(now - Micros(2_000_000));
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

    /// If the last search only found a leader that is not trusted, counts a request that fails for
    /// this reason, and returns the reason.
    pub fn record_untrusted_leader_failure(&self, issued: Micros) -> Option<String> {
        let mut trust = self.routing.trust.borrow_mut();
        // Only the CLI has this flag.
        let remedy = if self.transport.allows_only_plan_origins() { " (--trust)" } else { "" };
        let message = format!("{}{remedy}", trust.last_untrusted_leader()?);
        trust.failed_requests += u64::from(issued >= self.recording.windows.get().measured_from);
        Some(message)
    }

    /// Counts a request that failed because this machine ran out of a resource.
    pub(crate) fn record_local_resource_error(&self, message: String, issued: Micros) {
        if issued >= self.recording.windows.get().measured_from {
            *self.recording.resource_errors.borrow_mut().entry(message).or_default() += 1;
        }
    }

    /// Counts a failed request among the errors.
    pub fn record_error(&self, key: ErrorGroupKey, client: u32, status: u16, issued: Micros) {
        let now = self.clock.now();
        let RunWindows { start, measured_from, .. } = self.recording.windows.get();
        if issued < measured_from {
            return;
        }
        let sample = fwit_stats::error_groups::ErrorSample {
            at_us: now.since(start).0,
            client,
            status,
            took_us: now.since(issued).0,
        };
        self.recording.recorder.borrow_mut().errors.record(key, sample);
    }
}

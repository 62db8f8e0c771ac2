//! Keeps the measurements that span requests: the windows, outages, network timings and the
//! timeline.

use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::FaultId;
use fwit_plan::protocol::Protocol;
use fwit_quantities::sample::{HttpVersion, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{ActiveFaultRecord, FaultResult};
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::error_groups::{DataLine, ErrorGroupKey, ErrorSample};

use super::load_level::LoadLevel;
use super::{MAX_MULTIPLEXED_STREAMS, RecordingState, RoutingState, SharedRunState};
use crate::cluster::fault_state::ActiveFault;
use crate::cluster::fault_state::{FaultState, proves_membership};
use crate::cluster::write_outages::{LongestOutage, WriteOutageTracker};
use crate::environment::{Clock, ConcurrencyLimits, Transport};
use crate::identity::state::Identities;
use crate::recorder::{HomeTallies, Recorder};
use crate::run_windows::{RunWindows, TimeWindow};
use crate::workload::session::WorkloadSession;

/// If a network timing has not arrived this long after the response, the browser has dropped it.
const NETWORK_TIMING_TIMEOUT: Micros = Micros(2_000_000);

#[derive(Debug)]
pub struct RunObserver<'a, T, C> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    transport: &'a T,
    clock: &'a C,
    session: &'a WorkloadSession,
    identities: &'a Identities,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
    faults: &'a FaultState,
    level: LoadLevel<'a, C>,
}

impl<'a, T: Transport, C: Clock> RunObserver<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        RunObserver {
            plan: &run.plan,
            protocol: &run.protocol,
            transport: &run.transport,
            clock: &run.clock,
            session: &run.session,
            identities: &run.identities,
            routing: &run.routing,
            recording: &run.recording,
            faults: &run.faults,
            level: LoadLevel::new(run),
        }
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

        self.level.update_active_clients();
        let nodes =
            self.routing.topology.borrow().nodes.iter().map(|node| node.name.clone()).collect();
        let ops = self.protocol.operations().iter().map(|op| op.name.clone()).collect();
        let clients = self.level.max_clients() as usize;
        let mut recorder = Recorder::new(ops, nodes, clients, windows);
        let homes = (0..self.level.max_clients()).map(|client| self.routing.homes.node_of(client));
        recorder.homes = HomeTallies::new(self.plan, homes.collect());
        recorder.copy_connection_info(&self.recording.recorder.borrow());
        self.recording.recorder.replace(recorder);
        self.update_limits_of_multiplexed_addresses();
    }

    /// Periodic tasks, a few times per second: records network timings, and adapts the connection
    /// limits to the HTTP version.
    pub(crate) fn run_periodic_tasks(&self) {
        self.level.update_active_clients();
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

    /// Updates the outages and the observations of a rolling fault when a write is issued. It
    /// counts from when it was due, because hanging reads may have occupied all connections since
    /// then.
    pub(crate) fn observe_write_attempt(&self, due: Micros) {
        self.recording.write_outages.borrow_mut().record_attempt(due);
        self.faults.observe_rolling(|seen| seen.outages.record_attempt(due));
    }

    /// The same when any request ends.
    pub(crate) fn observe_request_end(&self, is_write: bool, sample: &RequestSample) {
        if is_write {
            self.recording
                .disturbances
                .borrow_mut()
                .record_unanswered_write(TimeWindow { from: sample.sent, to: sample.done });
        }
        let record = |outages: &mut WriteOutageTracker| {
            if is_write {
                outages.record_end(
                    sample.due,
                    sample.outcome,
                    TimeWindow { from: sample.issued, to: sample.done },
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
                && proves_membership(self.protocol, operation, sample.outcome)
            {
                seen.record_served(node);
            }
        });
    }

    /// Counts a failed request among the errors.
    pub(crate) fn record_error(
        &self,
        key: ErrorGroupKey,
        client: u32,
        status: u16,
        issued: Micros,
        data_lines: Vec<DataLine>,
    ) {
        let now = self.clock.now();
        let RunWindows { start, measured_from, .. } = self.recording.windows.get();
        if issued < measured_from {
            return;
        }
        let sample = ErrorSample {
            at_us: now.since(start).0,
            client,
            status,
            took_us: now.since(issued).0,
            data_lines,
        };
        self.recording.recorder.borrow_mut().errors.record(key, sample);
    }

    /// Adds an event to the timeline.
    pub(crate) fn add_timeline_event(&self, kind: TimelineEventKind, message: &str) {
        if !message.trim().is_empty() {
            self.recording.timeline.borrow_mut().add_instant_entry(kind, message, self.clock.now());
        }
    }

    /// The longest write outage of the measured window so far. `None` if no write was attempted.
    pub fn longest_outage(&self) -> Option<LongestOutage> {
        self.recording
            .write_outages
            .borrow()
            .longest_until(self.clock.now(), &self.recording.disturbances.borrow())
    }

    /// The protocol's faults that are in effect at the plan's nodes.
    pub fn active_faults(&self) -> Vec<ActiveFaultRecord> {
        let to_record = |active: &ActiveFault| {
            let FaultId::Protocol(index) = active.fault else { return None };
            Some(ActiveFaultRecord {
                fault: self.protocol.faults().get(index)?.name.clone(),
                node: self.plan.cluster.nodes.get(usize::from(active.node))?.name.clone(),
            })
        };
        self.faults.active.all().iter().filter_map(to_record).collect()
    }

    /// The results of the faults if the run ended now.
    pub fn fault_results(&self) -> Vec<FaultResult> {
        let mut results = self.faults.results_so_far();
        for client in &self.identities.clients {
            let Some(revocation) = client.revocation() else { continue };
            if let Some(result) =
                results.iter_mut().find(|result| result.text == revocation.rule_text())
            {
                result.revocations.extend(revocation.to_result(client.index()));
            }
        }
        results
    }

    /// Whether no client has a request waiting or in flight.
    pub(crate) fn is_drained(&self) -> bool {
        self.recording.recorder.borrow().requests_in_system() == 0
            && !self.session.ledger.borrow().has_repetition_in_flight()
    }
}

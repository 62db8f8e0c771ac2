//! Creates the file of a finished run, and snapshots of a run in progress for the page.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use fwit_analysis::checks;
use fwit_analysis::run::view::{
    ErrorGroup, LiveRunPhase, LiveSnapshot, RunEndReason, RunView, SubscriberResults,
    SubscriberStats,
};
use fwit_analysis::run::{summary, warmup_check};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::events::ledger::EventStreamStatus;
use fwit_engine::live_run::LiveRun;
use fwit_engine::load::client::VirtualClient;
use fwit_engine::recorder::{ClientTally, Recorder};
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_plan::plan::{LoadModel, serialization};
use fwit_quantities::sample::{HttpVersion, Measure};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{
    ClientOperationStats, ClientRecord, ConcurrencyStats, NodeRecord, OperationRecord, RunFile,
    WindowDurations,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::measurements::RunPhase;
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::warning::WarningKind;
use fwit_run_file::warning::WarningLevel;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};
use fwit_stats::slowest::SlowRequestRecord;

use crate::cluster_events;
use crate::verification::collect_verification;

const MAX_LIVE_ERROR_GROUPS: usize = 20;

/// Details of a run that only the caller knows.
#[derive(Clone, Debug, Default)]
pub struct RunMetadata {
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// Label-value pairs.
    pub environment: Vec<(String, String)>,
}

/// Reports on a run: its progress while it runs, its file when it has finished.
#[allow(missing_debug_implementations, reason = "borrows a run, which holds closures")]
pub struct RunReporter<'a, T: Transport, C: Clock> {
    pub(crate) run: &'a LiveRun<T, C>,
}

impl<'a, T: Transport, C: Clock> RunReporter<'a, T, C> {
    pub fn new(run: &'a LiveRun<T, C>) -> RunReporter<'a, T, C> {
        RunReporter { run }
    }
}

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The file of a finished run.
    pub fn to_run_file(&self, ended: RunEndReason, metadata: &RunMetadata) -> RunFile {
        let RunWindows { start, measured_from: from, measured_to: to } =
            self.run.shared.recording.recorder.borrow().window_bounds();
        let mut file = self.assemble_run_file(ended, metadata, to, 0);
        // If the rate changes, the latencies change too, so the hint would be wrong.
        if self.run.shared.plan.load.stages.is_empty() && file.capacity.is_none() {
            let whole = file.series.seconds.iter().take((to.since(start).0 / 1_000_000) as usize);
            let seconds: Vec<_> = whole
                .map(|cell| summary::build_second_view(cell, &cell.sum_over_operations()))
                .collect();
            if let Some(hint) =
                warmup_check::short_warmup_hint(&seconds, from.since(start).as_secs())
            {
                file.health.add_hint(WarningKind::NotSettled, hint);
            }
        }
        file
    }

    /// The file of a run in progress, with its seconds from `from_second` on. It is saved in case
    /// the run is interrupted. `recovery::recovered` handles the requests that have not ended.
    pub fn to_recovery_file(&self, metadata: &RunMetadata, from_second: usize) -> RunFile {
        let RunWindows { measured_from: from, measured_to: to, .. } =
            self.run.shared.recording.recorder.borrow().window_bounds();
        let now = self.run.shared.clock.now().min(to).max(from);
        self.assemble_run_file(RunEndReason::Recovered, metadata, now, from_second)
    }

    /// The file with all measurements up to `to`.
    fn assemble_run_file(
        &self,
        ended: RunEndReason,
        metadata: &RunMetadata,
        to: Micros,
        from_second: usize,
    ) -> RunFile {
        let shared = &self.run.shared;
        let RunView { file: mut run, total, by_op, .. } =
            self.view_without_time_series(to, self.subscriber_stats());
        let recorder = shared.recording.recorder.borrow();
        recorder.measurements().write_to_run(&mut run);
        // Files list the counts by node first.
        let node_index = |node: &str| run.nodes.iter().position(|known| known.name == node);
        run.counts.sort_by_key(|entry| node_index(&entry.node));
        let seconds = from_second..recorder.second_tallies().len();
        run.series.seconds =
            seconds.map(|second| self.record_for_second(&recorder, second)).collect();
        let ledger = shared.recording.ledger.borrow();
        let delivery = ledger.delivery_latency();
        let mut file = RunFile {
            checks: self.planned_checks(),
            faults: shared.fault_results(),
            started_at: metadata.started_at.clone(),
            finished_at: metadata.finished_at.clone(),
            ended,
            environment: BTreeMap::from_iter(metadata.environment.iter().cloned()),
            statuses: recorder.statuses.iter().copied().collect(),
            traffic: self.traffic_counts(to),
            clients: self.client_records(&recorder),
            deliveries: (!delivery.is_empty()).then(|| EncodedHistogram::from_histogram(delivery)),
            slowest: recorder
                .slowest
                .sorted_by_operation_slowest_first()
                .into_iter()
                .map(|slow| self.to_slow_request(slow))
                .collect(),
            verification: collect_verification(self.run, ended),
            login: shared.login().map(|_| shared.session.login_result()),
            cleanup: self.cleanup_result(),
            vitals: cluster_events::collect_server_metrics(self.run, to),
            ..run
        };
        for text in shared.describe_withheld_requests() {
            file.health.add_warning(WarningLevel::Limit, WarningKind::RequestsWithheld, &text);
        }
        for text in shared.session.input_warnings() {
            file.health.add_warning(WarningLevel::Limit, WarningKind::UnclearNumber, &text);
        }
        for text in shared.describe_repeated_rows() {
            file.health.add_hint(WarningKind::RowsRepeated, text);
        }
        file.thresholds = self.evaluate_thresholds(&total, &by_op, &file, to);
        file.checks = checks::evaluate_checks(&file);
        file
    }

    /// Until the cleanup is over, the file is only saved in case the run is interrupted.
    fn cleanup_result(&self) -> Option<CleanupResult> {
        let is_expected =
            self.run.cleans_up.get() && self.run.shared.plan.has_cleanup_or_teardown();
        let interrupted =
            || is_expected.then(|| CleanupResult::skipped(CleanupSkipReason::Interrupted));
        self.run.cleanup.borrow().clone().or_else(interrupted)
    }

    /// A capacity search overloads the cluster on purpose, so its limit replaces the default check
    /// of errors.
    fn planned_checks(&self) -> Vec<checks::Check> {
        let mut planned = checks::planned_checks(&self.run.shared.plan);
        if let Some(capacity) = self.run.capacity_result() {
            planned.retain(|check| check.kind != checks::CheckKind::Requests);
            planned.push(checks::Check::new(checks::CheckKind::CapacityLimit, capacity.limit));
        }
        planned
    }

    /// The view of the run up to `to`, without seconds. During the warm-up, its tables are those of
    /// the warm-up. To keep snapshots cheap, a node has only its latencies at the cluster, and an
    /// operation also those that a threshold needs.
    fn view_without_time_series(&self, to: Micros, subscribers: SubscriberResults) -> RunView {
        let shared = &self.run.shared;
        let recorder = shared.recording.recorder.borrow();
        let operations = shared.protocol.operations();
        let RunWindows { start, measured_from: from, measured_to: end } = recorder.window_bounds();
        let (window, length) = if to < from {
            (RunPhase::Warmup, to.since(start))
        } else {
            (RunPhase::Measured, to.min(end).since(from))
        };
        let measured = recorder.measurements();
        let row = |latencies: &[Measure], op, node| {
            summary::build_stats_row(measured, window, latencies, op, node, length.as_secs())
        };
        let total = row(&Measure::ALL, None, None);
        let has_weight = |op: usize| shared.plan.mix.get(op).is_some_and(|(_, weight)| *weight > 0);
        let has_threshold = |measure: Measure| {
            let mut metrics = shared.plan.thresholds.iter().map(|threshold| threshold.metric);
            metrics.any(|metric| matches!(metric, ThresholdMetric::Latency(of, _) if of == measure))
        };
        let is_needed = |measure: &Measure| *measure == Measure::Cluster || has_threshold(*measure);
        let op_measures = Vec::from_iter(Measure::ALL.into_iter().filter(is_needed));
        let by_op = operations.iter().enumerate().filter_map(|(i, op)| {
            let row = row(&op_measures, Some(&op.name), None);
            (row.issued > 0 || has_weight(i)).then_some(row)
        });
        let by_op: Vec<_> = by_op.collect();
        let health = self.current_health(&recorder, to, &total);
        let stopped_in_warmup = shared.clock.now().min(from).since(start);
        // A part has no thresholds, but the joined run may.
        let is_part = shared.session.is_of_part();
        let has_outage_threshold =
            shared.plan.thresholds.iter().any(|t| t.metric == ThresholdMetric::Outage);
        let outage = shared.longest_outage().filter(|_| has_outage_threshold || is_part);
        let run = RunFile {
            id: shared.run_id.clone(),
            window: WindowDurations {
                warmup_s: if to > from { from.since(start) } else { stopped_in_warmup }.as_secs(),
                measured_s: to.since(from).as_secs(),
            },
            time_sources: measured.time_sources,
            operations: operations
                .iter()
                .map(|o| OperationRecord { name: o.name.clone(), kind: o.kind })
                .collect(),
            nodes: self.node_records(&recorder, to),
            errors: self.error_groups(&recorder),
            concurrency: self.concurrency_stats(&recorder, to),
            subscribers,
            flows: shared
                .plan
                .flows_in_mix()
                .map(|(index, flow)| recorder.flow_result(index, flow))
                .collect(),
            health,
            leadership: cluster_events::collect_leadership(self.run, to),
            timeline: cluster_events::collect_timeline(self.run, to),
            capacity: self.run.capacity_result(),
            longest_outage_us: outage.map(|outage| outage.duration.0),
            longest_outage_with_pauses_us: outage
                .filter(|outage| outage.with_pauses > outage.duration)
                .map(|outage| outage.with_pauses.0),
            ..RunFile::new(serialization::to_plan_file(&shared.plan))
        };
        let nodes = run.nodes.iter();
        let by_node = nodes.map(|node| row(&[Measure::Cluster], None, Some(&node.name))).collect();
        let flows = fwit_analysis::run::flows::build_flow_rows(&run);
        RunView { total, by_op, by_node, flows, ..RunView::new(run) }
    }

    /// Returns a snapshot of the run so far. `from_second` is the first second that the page does
    /// not have yet.
    pub fn live_snapshot(&self, from_second: usize) -> LiveSnapshot {
        let shared = &self.run.shared;
        let now = shared.clock.now();
        // Events that are still in transit would count as lost.
        let mut view = self.view_without_time_series(now, SubscriberResults::default());
        view.file.thresholds = self.evaluate_thresholds(&view.total, &view.by_op, &view.file, now);
        view.file.checks = view.file.thresholds.iter().map(checks::threshold_check).collect();
        let recorder = shared.recording.recorder.borrow();
        view.file.errors.truncate(MAX_LIVE_ERROR_GROUPS);
        view.headlines = self.headline_warnings(&recorder, now, &view.total, &view.file.errors);
        let start_warning = self.run.start_warning.borrow().clone();
        view.headlines.splice(..0, start_warning.clone());
        let new = self.finished_seconds(&recorder, from_second, now);
        let new = new.map(|second| self.record_for_second(&recorder, second));
        view.seconds = new.map(|cell| summary::build_live_second_view(&cell, &view.file)).collect();
        // The leader found by polling is more recent than what the nodes reported before the start.
        if let Some(leader) = shared.recording.leadership.borrow().current_leader() {
            let nodes = view.file.nodes.iter_mut().enumerate();
            nodes.for_each(|(i, node)| node.leads = Some(usize::from(leader) == i));
        }
        // A closed load has idle clients in reserve, in case the user adds some.
        let active_clients = match shared.plan.load.model {
            fwit_plan::plan::LoadModel::Closed { .. } => shared.target_load().round() as usize,
            fwit_plan::plan::LoadModel::Open { .. } => usize::MAX,
        };
        let clients_at = |node| {
            self.run
                .clients
                .iter()
                .take(active_clients)
                .filter(|client| client.sticky_node.get().unwrap_or(client.home) == node)
                .count() as u32
        };
        let is_starting = self.run.phase.get() == fwit_engine::live_run::LiveRunPhase::Starting;
        let elapsed_us = if is_starting { 0 } else { now.since(recorder.window_bounds().start).0 };
        let planned_us = shared.plan.load.total_duration().0;
        let estimated_us = shared
            .workload
            .request_limit
            .progress()
            .map(|share| elapsed_us as f64 / share.max(1e-3));
        LiveSnapshot {
            clients_by_node: (0..)
                .zip(&view.file.nodes)
                .map(|(index, node)| (node.name.clone(), clients_at(index)))
                .collect(),
            view,
            phase: self.run.phase.get(),
            elapsed_us,
            total_us: estimated_us.map_or(planned_us, |us| planned_us.min(us as u64)),
            in_flight: recorder.in_flight_and_waiting_gauges().0.value(),
            waiting: recorder.in_flight_and_waiting_gauges().1.value(),
            events_received: shared.recording.ledger.borrow().total_received(),
            pending_user_actions: cluster_events::pending_user_prompts(self.run),
            target_load: shared.target_load(),
            lacks_faults: shared.faults.is_unsupported.get(),
            start_warning,
            progress: shared.session.describe_progress(),
        }
    }

    /// The finished seconds from `from` on, after allowing time for their wire timings to arrive.
    fn finished_seconds(&self, recorder: &Recorder, from: usize, now: Micros) -> Range<usize> {
        let start = recorder.window_bounds().start;
        match self.run.phase.get() {
            // Time starts with the load. Before that, there are no seconds.
            LiveRunPhase::Starting => 0..0,
            LiveRunPhase::Draining => from..recorder.second_tallies().len(),
            _ => from..((now - Micros(400_000)).since(start).0 / 1_000_000) as usize,
        }
    }

    fn to_slow_request(&self, slow: &SlowRequestRecord) -> SlowRequest {
        let shared = &self.run.shared;
        let SlowRequestRecord { sample, parts, key, id } = slow;
        let parts = parts.unwrap_or_default();
        let operation = shared.protocol.operations().get(usize::from(sample.op));
        SlowRequest {
            op: operation.map(|op| op.name.clone()).unwrap_or_default(),
            at_us: sample.issued.since(shared.recording.windows.get().start).0,
            took_us: slow.latency().0,
            client: Some(sample.client),
            node: shared.node_name(sample.first_node),
            responding_node: sample
                .responding_node
                .filter(|node| *node != sample.first_node)
                .map(|node| shared.node_name(node))
                .unwrap_or_default(),
            key: key.clone(),
            outcome: sample.outcome,
            id: id.clone().unwrap_or_default(),
            parts_us: [
                parts.wait,
                parts.redirect,
                parts.browser_queue,
                parts.service,
                parts.page_processing,
            ]
            .map(|part| part.0),
        }
    }

    fn concurrency_stats(&self, recorder: &Recorder, to: Micros) -> ConcurrencyStats {
        let load = &self.run.shared.plan.load;
        let (effective, waiting) = recorder.mean_in_flight_and_waiting(to);
        ConcurrencyStats {
            clients: load.clients,
            effective: round_to_three_decimals(effective),
            waiting: round_to_three_decimals(waiting),
            littles_law_ratio: self.littles_law_ratio(recorder, to).map(round_to_three_decimals),
            offered_per_s: self.offered_load_per_s(recorder, to).map(round_to_three_decimals),
            dropped: self.run.dropped.get(),
            due: matches!(load.model, LoadModel::Open { .. })
                .then(|| self.run.shared.workload.due.get()),
        }
    }

    fn error_groups(&self, recorder: &Recorder) -> Vec<ErrorGroup> {
        let topology = self.run.shared.routing.topology.borrow();
        let operations = self.run.shared.protocol.operations();
        let list = recorder.errors.groups_by_frequency().into_iter();
        list.map(|(key, tally)| ErrorGroup {
            outcome: key.outcome,
            op: operations.get(usize::from(key.op)).map_or_else(String::new, |o| o.name.clone()),
            node: topology
                .nodes
                .get(usize::from(key.node))
                .map_or_else(String::new, |n| n.name.clone()),
            last_node: key.last_node.map(|node| self.run.shared.node_name(node)),
            text: key.text.clone(),
            count: tally.count,
            first_us: tally.first_us,
            last_us: tally.last_us,
            samples: tally.samples.clone(),
        })
        .collect()
    }

    fn subscriber_stats(&self) -> SubscriberResults {
        let ledger = self.run.shared.recording.ledger.borrow();
        let topology = self.run.shared.routing.topology.borrow();
        let subscriber = |s: usize| {
            let counts = ledger.counts_for_subscriber(s, self.run.shared.clock.now());
            let EventStreamStatus { disconnects, last_error, was_opened: connected } =
                ledger.stream_status(s);
            SubscriberStats {
                node: topology
                    .nodes
                    .get(self.run.shared.subscriber_node(s))
                    .map_or_else(String::new, |n| n.name.clone()),
                received: counts.received,
                duplicates: counts.duplicates,
                reordered: counts.reordered,
                lost: counts.lost,
                missed: counts.missed,
                overdue: Some(counts.overdue),
                connected: Some(connected),
                down_s: round_to_three_decimals(
                    ledger.stream_downtime(s, self.run.shared.clock.now()).as_secs(),
                ),
                disconnects,
                last_error: last_error.map(ToString::to_string),
            }
        };
        SubscriberResults {
            list: (0..self.run.shared.plan.subscribers as usize).map(subscriber).collect(),
            published: ledger.total_acknowledged(),
            delivery: summary::summarize_histogram(ledger.delivery_latency()),
        }
    }

    fn node_records(&self, recorder: &Recorder, to: Micros) -> Vec<NodeRecord> {
        let topology = self.run.shared.routing.topology.borrow();
        let leads = self.run.shared.routing.leader_claims.borrow();
        let list = topology.nodes.iter().enumerate();
        list.map(|(i, node)| {
            let tally = recorder.node_tallies().get(i);
            let with_responses = tally.filter(|t| t.sources.wire + t.sources.page_clock > 0);
            NodeRecord {
                name: node.name.clone(),
                url: self.run.shared.label_for_url(node, &node.url),
                addresses: node
                    .addresses
                    .iter()
                    .filter_map(|l| topology.addresses.get(*l))
                    .map(|l| self.run.shared.label_for_url(node, &l.url))
                    .collect(),
                leads: leads.get(i).copied().flatten(),
                http_version: tally.map_or(HttpVersion::Unknown, |t| t.http_version).label().into(),
                timing_header: with_responses.map(|t| t.timing_header),
                in_flight: tally
                    .map_or(0.0, |t| round_to_three_decimals(t.in_flight.mean_until(to))),
                slots: node
                    .addresses
                    .iter()
                    .map(|l| self.run.shared.routing.permits.address_limit(*l))
                    .sum(),
                new_connections: tally.map_or(0, |t| t.new_connections),
                hops: tally.map_or(0, |t| t.hops),
                status_requests: tally.map_or(0, |t| t.status_requests),
                rtt_us: tally.and_then(|t| t.min_rtt).map(|away| away.0),
                discovered: node.discovered,
            }
        })
        .collect()
    }

    fn client_records(&self, recorder: &Recorder) -> Vec<ClientRecord> {
        let measured = recorder.measurements();
        let name = |names: &[String], i: usize| names.get(i).cloned().unwrap_or_default();
        let client_record =
            |(client, tally): (&Rc<VirtualClient<T, C>>, &ClientTally)| ClientRecord {
                name: format!("entity-{}", client.number),
                home: name(&measured.nodes, client.home.into()),
                sticky_node: client
                    .sticky_node
                    .get()
                    .map(|node| name(&measured.nodes, node.into())),
                errors: tally.errors,
                ops: BTreeMap::from_iter(
                    tally.ops.iter().enumerate().filter(|(_, m)| m.count() > 0).map(|(op, m)| {
                        let count = m.count();
                        let mean_us = round_to_three_decimals(m.mean());
                        let sd_us = round_to_three_decimals(m.sd());
                        (
                            name(&measured.operations, op),
                            ClientOperationStats { count, mean_us, sd_us },
                        )
                    }),
                ),
            };
        // Clients beyond the plan are included only if the user added them.
        let planned = self.run.shared.plan.load.clients;
        let took_part = |(client, tally): &(&Rc<VirtualClient<T, C>>, &ClientTally)| {
            client.number < planned || tally.errors > 0 || tally.ops.iter().any(|m| m.count() > 0)
        };
        self.run
            .clients
            .iter()
            .zip(recorder.client_tallies())
            .filter(took_part)
            .map(client_record)
            .collect()
    }
}

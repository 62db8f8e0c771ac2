//! Reports on a run: its view so far, and its file.

mod records;
mod server_metrics;
mod snapshot;

use std::collections::BTreeMap;

use fwit_analysis::checks;
use fwit_analysis::run::silent_nodes::SilentNodes;
use fwit_analysis::run::threshold::{self, ThresholdInput};
use fwit_analysis::run::view::{
    GeneratorHealth, LiveRunPhase, Percentile, RunEndReason, RunView, StatsRow, SubscriberResults,
    ThresholdResult,
};
use fwit_analysis::run::{summary, warmup_check};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::load::backoff::ClientPauseTotals;
use fwit_engine::monitoring::sample_export::export_sample;
use fwit_engine::recorder::Recorder;
use fwit_engine::run_state::observer::RunObserver;
use fwit_engine::run_windows::RunWindows;
use fwit_engine::workload::interrupted::estimate_fresh_key_limits;
use fwit_engine::workload::labels::ResultLabels;
use fwit_engine::workload::remains::Remains;
use fwit_plan::plan::Population;
use fwit_plan::plan::serialization;
use fwit_plan::protocol::list_protocol_hints;
use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{OperationRecord, RunFile, WindowDurations};
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::measurements::RunPhase;
use fwit_run_file::membership::{SweepMembership, TestMembership};
use fwit_run_file::warning::{WarningKind, WarningLevel};
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};

use self::records::{collect_leadership, collect_timeline};
use self::server_metrics::collect_server_metrics;
use crate::health::{self, HealthInput};
use crate::verification::collect_verification;

/// Details of a run that only the caller knows.
#[derive(Clone, Debug, Default)]
pub struct RunMetadata {
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// Label-value pairs.
    pub environment: Vec<(String, String)>,
    pub test_id: Option<String>,
    pub sweep: Option<SweepMembership>,
    /// Without its secrets.
    pub plan_source: Option<fwit_plan::plan::PlanDocument>,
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
    /// Whether every request has ended and is recorded.
    fn is_drained_and_recorded(&self) -> bool {
        let recorder = self.run.shared.recording.recorder.borrow();
        self.run.phase.get() == LiveRunPhase::Draining
            && recorder.requests_in_system() == 0
            && recorder.pending_timing_count() == 0
    }

    /// The file of a finished run.
    pub fn to_run_file(&self, ended: RunEndReason, metadata: &RunMetadata) -> RunFile {
        let RunWindows { start, measured_from: from, measured_to: to } =
            self.run.shared.recording.recorder.borrow().window_bounds();
        let mut file = self.assemble_run_file(ended, metadata, to, 0);
        file.sample = export_sample(&self.run.shared);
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
        RunFile {
            active_faults: RunObserver::new(&self.run.shared).active_faults(),
            ..self.assemble_run_file(RunEndReason::Recovered, metadata, now, from_second)
        }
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
            faults: RunObserver::new(shared).fault_results(),
            test: metadata.test_id.clone().map(TestMembership::new),
            sweep: metadata.sweep.clone(),
            plan_source: metadata.plan_source.clone(),
            started_at: metadata.started_at.clone(),
            finished_at: metadata.finished_at.clone(),
            ended,
            environment: BTreeMap::from_iter(metadata.environment.iter().cloned()),
            statuses: recorder.status_counts(),
            traffic: self.traffic_counts(to),
            clients: self.client_records(&recorder),
            homes: self.home_records(&recorder),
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
            vitals: collect_server_metrics(self.run, to),
            ..run
        };
        file.health.unproven_creates = ResultLabels::new(shared).list_unproven_creates();
        for text in ResultLabels::new(shared).describe_withheld_requests() {
            file.health.add_warning(WarningLevel::Limit, WarningKind::RequestsWithheld, &text);
        }
        if let Some(text) = shared.workload.unfinished_passes.describe_remaining() {
            file.health.add_hint(WarningKind::UnfinishedPasses, text);
        }
        let demands = shared.workload.client_demand.borrow();
        let shortages =
            shared.plan.populations().filter_map(|Population { flow, clients, .. }| {
                let name = flow.map(|flow| shared.protocol.flows()[flow].name.as_str());
                demands.get(&flow)?.describe_shortage(
                    name,
                    clients.len(),
                    shared.session.is_of_part(),
                )
            });
        if let Some(text) = shortages.reduce(|all, text| all + " " + &text) {
            file.health.add_warning(WarningLevel::Limit, WarningKind::TooFewClients, &text);
        }
        for (kind, texts) in [
            (WarningKind::UnclearNumber, shared.session.input_warnings()),
            (WarningKind::PlanMistake, list_protocol_hints(&shared.protocol)),
            (WarningKind::RowsRepeated, ResultLabels::new(shared).describe_repeated_rows()),
        ] {
            if !texts.is_empty() {
                file.health.add_hint(kind, texts.join(" "));
            }
        }
        file.thresholds = self.evaluate_thresholds(&total, &by_op, &file, to);
        file.checks = checks::evaluate_checks(&file);
        file
    }

    /// Until the cleanup is over, the file is only saved in case the run is interrupted.
    fn cleanup_result(&self) -> Option<CleanupResult> {
        if !self.run.cleans_up() {
            return None;
        }
        let remains = Remains::new(&self.run.shared);
        let interrupted = || {
            self.run.shared.plan.has_cleanup_or_teardown().then(|| CleanupResult {
                remaining: remains.awaiting_cleanup(),
                fresh_key_limits: estimate_fresh_key_limits(self.run),
                ..CleanupResult::skipped(CleanupSkipReason::Interrupted)
            })
        };
        remains.add_left_behind(self.run.cleanup_result().or_else(interrupted))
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
        let op_measures = self.measures_of_operations();
        let by_op = operations.iter().enumerate().filter_map(|(i, op)| {
            let row = row(&op_measures, Some(&op.name), None);
            (row.issued > 0 || has_weight(i)).then_some(row)
        });
        let by_op: Vec<_> = by_op.collect();

        let health = self.current_health(&recorder, to, &total);
        let outage = RunObserver::new(shared).longest_outage().filter(|_| self.reports_outage());
        let plan = serialization::to_result_plan_file(&shared.plan);
        let run = RunFile {
            id: shared.run_id.clone(),
            value_seed: shared.workload.seeds.value_seed,
            window: self.window_durations(recorder.window_bounds(), to),
            time_sources: measured.time_sources,
            operations: operations
                .iter()
                .map(|o| OperationRecord::new(o.name.clone(), o.kind))
                .collect(),
            nodes: self.node_records(&recorder, to),
            errors: self.error_groups(&recorder),
            concurrency: self.concurrency_stats(&recorder, to),
            subscribers,
            flows: shared
                .plan
                .flows_in_mix()
                .map(|(index, flow)| {
                    recorder.flow_result(index, flow, &|op| !plan.is_only_one_step(op))
                })
                .collect(),
            health,
            leadership: collect_leadership(self.run, to),
            timeline: collect_timeline(self.run, to),
            capacity: self.run.capacity_result(),
            longest_outage_us: outage.map(|outage| outage.duration.0),
            longest_outage_with_pauses_us: outage
                .filter(|outage| outage.with_pauses > outage.duration)
                .map(|outage| outage.with_pauses.0),
            longest_observed_outage_us: outage
                .filter(|outage| outage.observed < outage.duration)
                .map(|outage| outage.observed.0),
            ..RunFile::new(plan)
        };
        let nodes = run.nodes.iter();
        let by_node =
            Vec::from_iter(nodes.map(|node| row(&[Measure::Cluster], None, Some(&node.name))));
        let silent_nodes = SilentNodes::find_in_live_run(&run, |name| {
            by_node.iter().any(|row| row.node.as_ref() == Some(name) && row.successes() > 0)
        });
        let flows = fwit_analysis::run::flows::build_flow_rows(&run);
        let flow_steps = fwit_analysis::run::flows::build_step_rows(&run, &by_op);
        RunView { total, by_op, by_node, flows, flow_steps, silent_nodes, ..RunView::new(run) }
    }

    /// The latency at the cluster, and those that a threshold needs.
    fn measures_of_operations(&self) -> Vec<Measure> {
        let has_threshold = |measure: Measure| {
            let mut thresholds = self.run.shared.plan.thresholds.iter();
            thresholds.any(|threshold| threshold.latency_measure() == Some(measure))
        };
        let is_needed = |measure: &Measure| *measure == Measure::Cluster || has_threshold(*measure);
        Measure::ALL.into_iter().filter(is_needed).collect()
    }

    /// Whether a threshold needs the longest outage. A part has no thresholds, but the joined run
    /// may.
    fn reports_outage(&self) -> bool {
        let shared = &self.run.shared;
        let mut statistics = shared.plan.thresholds.iter().map(|threshold| threshold.statistic);
        statistics.any(|it| it == Statistic::OUTAGE) || shared.session.is_of_part()
    }

    /// How long the warm-up and the measured window have lasted until `to`.
    fn window_durations(&self, windows: RunWindows, to: Micros) -> WindowDurations {
        let RunWindows { start, measured_from, .. } = windows;
        // The run may have been stopped during its warm-up.
        let warmup_end = if to > measured_from {
            measured_from
        } else {
            self.run.shared.clock.now().min(measured_from)
        };
        WindowDurations {
            warmup_s: warmup_end.since(start).as_secs(),
            measured_s: to.since(measured_from).as_secs(),
        }
    }

    /// The load generator's health so far.
    fn current_health(
        &self,
        recorder: &Recorder,
        now: Micros,
        total: &StatsRow,
    ) -> GeneratorHealth {
        let service_us = |percentile: Percentile| {
            if total.service.count > 0 { total.service.at_us[percentile] } else { 0 }
        };
        health::evaluate_health(&HealthInput {
            plan: &self.run.shared.plan,
            recorder,
            instrument: &self.run.shared.recording.disturbances.borrow(),
            now,
            due: self.run.shared.workload.due.measured(),
            dropped: self.run.shared.workload.dropped.measured(),
            service_p50_us: service_us(Percentile::P50),
            service_p99_us: service_us(Percentile::P99),
            calibration: self.run.calibration().as_ref(),
            trust: &self.run.shared.routing.trust.borrow(),
            is_finished: self.is_drained_and_recorded(),
            concurrency_limits: self.run.shared.transport.concurrency_limits(),
            in_browser: self.run.shared.transport.may_resend_writes(),
            includes_connect_time: self.run.shared.transport.includes_connect_time(),
            connections_needed: self.run.shared.routing.permits.sum_of_peak_connections(),
            resource_shortages: &self.run.shared.recording.resource_errors(),
            paused: self.mean_client_pauses(recorder, now),
        })
    }

    /// How long all clients together have paused in the measured window.
    fn sum_client_pauses(&self, recorder: &Recorder, now: Micros) -> ClientPauseTotals {
        let window = recorder.window_bounds().measured_until(now);
        let mut sum = ClientPauseTotals::default();
        self.run.clients.iter().for_each(|client| sum.add(client.pauses.totals_in_window(window)));
        sum
    }

    fn mean_client_pauses(&self, recorder: &Recorder, now: Micros) -> ClientPauseTotals {
        let clients = self.run.shared.plan.load.total_clients().max(1);
        self.sum_client_pauses(recorder, now).divided_by(clients.into())
    }

    /// The results of the thresholds so far; without values before the measured window.
    fn evaluate_thresholds(
        &self,
        total: &StatsRow,
        by_op: &[StatsRow],
        file: &RunFile,
        now: Micros,
    ) -> Vec<ThresholdResult> {
        let RunWindows { measured_from: from, measured_to: to, .. } =
            self.run.shared.recording.recorder.borrow().window_bounds();
        let measured_s = now.min(to).since(from).as_secs();
        let empty = StatsRow::default();
        let none = Vec::new();
        // The warm-up is not part of the measurement.
        let (total, by_op) = if measured_s > 0.0 { (total, by_op) } else { (&empty, &none[..]) };
        let longest_outage = RunObserver::new(&self.run.shared).longest_outage();
        let flows = fwit_analysis::run::flows::build_flow_rows(file);
        let has_spread = self
            .run
            .shared
            .plan
            .thresholds
            .iter()
            .any(|threshold| threshold.statistic == Statistic::Spread);
        let homes =
            has_spread.then(|| self.home_records(&self.run.shared.recording.recorder.borrow()));
        let input = ThresholdInput {
            homes: &homes.unwrap_or_default(),
            flows: &flows,
            flow_results: &file.flows,
            total,
            by_op,
            events: &file.subscribers,
            health: file.health.verdict,
            is_final: self.is_drained_and_recorded(),
            has_unsent_load: file.unsent_load().is_some(),
            has_fixed_rate: file.plan.load.is_open(),
            measured_s,
            longest_outage: longest_outage.map(|outage| outage.duration),
            longest_outage_with_pauses: longest_outage.map(|outage| outage.with_pauses),
            longest_observed_outage: longest_outage.map(|outage| outage.observed),
            pauses: self.client_pauses(&self.run.shared.recording.recorder.borrow(), now),
        };
        let stopped = self.run.stopping_threshold();
        let list = self.run.shared.plan.thresholds.iter().map(|t| {
            let mut result = threshold::evaluate_threshold(t, input);
            if measured_s <= 0.0 {
                result.value = None;
                result.pass = None;
            }
            if let Some(violated) = stopped.as_ref().filter(|violated| violated.text == t.text) {
                // The threshold stays violated, whatever was measured after the run was ended.
                result.stopped = true;
                result.pass = Some(false);
                if let Some(reason) = &violated.reason {
                    result.value_text =
                        format!("{}; ended when it was certain: {reason}", result.value_text);
                }
            }
            result
        });
        list.collect()
    }
}

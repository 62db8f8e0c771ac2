//! The metrics of a run so far: health, thresholds and per-second data. Both live snapshots and the
//! run file use them.

use fwit_analysis::run::headline_warnings::{self, SecondActivity};
use fwit_analysis::run::threshold::{self, ThresholdInput};
use fwit_analysis::run::view::{
    ErrorGroup, GeneratorHealth, LiveRunPhase, Percentile, StatsRow, ThresholdResult,
};
use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::recorder::{Recorder, SecondTally, SlowestSample};
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{FlowSecondStats, PerSecondRecord, RunFile};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::traffic::TrafficCounts;

use crate::health::{self, HealthInput};
use crate::littles_law;
use crate::report::RunReporter;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The load generator's health so far.
    pub(crate) fn current_health(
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
            due: self.run.shared.workload.due_measured.get(),
            dropped: self.run.dropped_measured.get(),
            service_p50_us: service_us(Percentile::P50),
            service_p99_us: service_us(Percentile::P99),
            calibration: self.run.calibration.borrow().as_ref(),
            trust: &self.run.shared.routing.trust.borrow(),
            is_finished: self.is_drained_and_recorded(),
            concurrency_limits: self.run.shared.transport.concurrency_limits(),
            in_browser: self.run.shared.transport.may_resend_writes(),
            includes_connect_time: self.run.shared.transport.includes_connect_time(),
            connections_needed: self.run.shared.routing.permits.sum_of_peak_connections(),
            resource_shortages: &self.run.shared.recording.resource_errors.borrow(),
            paused: self.mean_client_pauses(recorder, now),
        })
    }

    /// What was sent, and what a fixed rate scheduled in vain.
    pub(crate) fn traffic_counts(&self, now: Micros) -> TrafficCounts {
        let shared = &self.run.shared;
        let mut traffic = shared.traffic_counts();
        let recorder = shared.recording.recorder.borrow();
        // A closed load has no schedule, but may also fail to send its requests.
        let is_closed = matches!(shared.plan.load.model, LoadModel::Closed { .. });
        traffic.scheduled = if is_closed && traffic.unsent > 0 {
            recorder.issued_count()
        } else {
            self.run.shared.workload.due.get()
        };
        let never_issued = traffic.scheduled.saturating_sub(recorder.issued_count());
        let without_resources = traffic.unsent.min(traffic.scheduled);
        traffic.unsent = never_issued + without_resources;
        if traffic.unsent == 0 {
            return traffic;
        }
        let (_, waiting) = recorder.mean_in_flight_and_waiting(now);
        traffic.unsent_cause =
            match shared.recording.resource_errors.borrow().iter().max_by_key(|(_, count)| **count)
            {
                Some((reason, _)) if without_resources >= never_issued => reason.clone(),
                _ if waiting > 0.0 => {
                    let (limit, remedy) = health::limit_and_remedy(
                        &shared.plan,
                        shared.transport.concurrency_limits(),
                    );
                    format!("the others waited because of {limit}. {remedy}, or lower the rate")
                }
                _ => "the others waited for a leader, or in a full queue".into(),
            };
        traffic
    }

    /// How long the clients have paused in the measured window, on average.
    fn mean_client_pauses(&self, recorder: &Recorder, now: Micros) -> ClientPauseTotals {
        let RunWindows { measured_from: from, measured_to: to, .. } = recorder.window_bounds();
        let window = (from, now.min(to));
        let mut sum = ClientPauseTotals::default();
        for client in &self.run.clients {
            let paused = client.pauses.totals_in_window(window);
            sum.after_failures += paused.after_failures;
            sum.retry_after += paused.retry_after;
        }
        let clients = u64::from(self.run.shared.plan.load.clients.max(1));
        ClientPauseTotals {
            after_failures: Micros(sum.after_failures.0 / clients),
            retry_after: Micros(sum.retry_after.0 / clients),
        }
    }

    /// Warnings to show before all numbers, for the measured window so far.
    pub(crate) fn headline_warnings(
        &self,
        recorder: &Recorder,
        now: Micros,
        total: &StatsRow,
        errors: &[ErrorGroup],
    ) -> Vec<String> {
        let RunWindows { start, measured_from: from, measured_to: to } = recorder.window_bounds();
        // Right after the warm-up, there may be no finished requests yet.
        if now <= from || total.issued == 0 || total.successes() + total.errors() == 0 {
            return Vec::new();
        }

        let (in_flight, waiting) = recorder.in_flight_and_waiting_gauges();
        let second = |at: Micros| (at.since(start).0 / 1_000_000) as usize;
        let cells = recorder.second_tallies();
        let facts = (second(from)..second(now.min(to))).map(|s| SecondActivity {
            t_s: s as u32,
            successes: cells.get(s).map_or(0, |cell| cell.ops.iter().map(|op| op.successes).sum()),
            pending_requests: (in_flight.mean_in_second(s) + waiting.mean_in_second(s)) as f32,
        });
        let facts: Vec<_> = facts.collect();
        headline_warnings::build_headline_warnings(total, errors, &facts)
    }

    /// Whether every request has ended and is recorded.
    pub(crate) fn is_drained_and_recorded(&self) -> bool {
        let recorder = self.run.shared.recording.recorder.borrow();
        self.run.phase.get() == LiveRunPhase::Draining
            && recorder.requests_in_system() == 0
            && recorder.pending_timing_count() == 0
    }

    /// The ratio of Little's law over the measured window; `None` while requests are in flight.
    pub(crate) fn littles_law_ratio(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        recorder.littles_law_ratio(now).filter(|_| self.is_drained_and_recorded())
    }

    /// Arrivals per second that were due in the measured window so far; `None` in the closed model.
    pub(crate) fn offered_load_per_s(&self, recorder: &Recorder, now: Micros) -> Option<f64> {
        let RunWindows { measured_from: from, measured_to: to, .. } = recorder.window_bounds();
        let seconds = now.min(to).since(from).as_secs();
        let open = matches!(self.run.shared.plan.load.model, LoadModel::Open { .. });
        (open && seconds > 0.0)
            .then(|| self.run.shared.workload.due_measured.get() as f64 / seconds)
    }

    /// The results of the thresholds so far; without values before the measured window.
    pub(crate) fn evaluate_thresholds(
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
        let longest_outage = self.run.shared.longest_outage();
        let flows = fwit_analysis::run::flows::build_flow_rows(file);
        let input = ThresholdInput {
            flows: &flows,
            total,
            by_op,
            events: &file.subscribers,
            health: file.health.verdict,
            is_final: self.is_drained_and_recorded(),
            has_unsent_load: file.describe_unsent_load().is_some(),
            measured_s,
            longest_outage: longest_outage.map(|outage| outage.duration),
            longest_outage_with_pauses: longest_outage.map(|outage| outage.with_pauses),
        };
        let stopped = self.run.stopped_by.borrow();
        let list = self.run.shared.plan.thresholds.iter().map(|t| {
            let mut result = threshold::evaluate_threshold(t, input);
            if measured_s <= 0.0 {
                result.value = None;
                result.pass = None;
            }
            if let Some((_, reason)) = stopped.as_ref().filter(|(text, _)| *text == t.text) {
                // The threshold stays violated, whatever was measured after the run was ended.
                result.stopped = true;
                result.pass = Some(false);
                if !reason.is_empty() {
                    result.value_text =
                        format!("{}; ended when it was certain: {reason}", result.value_text);
                }
            }
            result
        });
        list.collect()
    }

    /// `None` while requests are in flight.
    fn littles_law_ratio_at_second(&self, recorder: &Recorder, second: usize) -> Option<f32> {
        if !self.is_drained_and_recorded() {
            return None;
        }
        let ratio = littles_law::ratio_ending_at_second(recorder, second)?;
        Some(round_to_three_decimals(ratio) as f32)
    }

    /// The planned load in the middle of a second. `None` if the load has no stages.
    fn staged_load_at_second(&self, second: usize) -> Option<f32> {
        let load = &self.run.shared.plan.load;
        let middle = Micros(second as u64 * 1_000_000 + 500_000);
        (!load.stages.is_empty())
            .then(|| round_to_three_decimals(load.target_load_at(middle)) as f32)
    }

    /// The run file's entry for one second.
    pub(crate) fn record_for_second(&self, recorder: &Recorder, second: usize) -> PerSecondRecord {
        let empty = SecondTally::default();
        let measured = recorder.measurements();
        let cell = recorder.second_tallies().get(second).unwrap_or(&empty);
        let (in_flight, waiting) = recorder.in_flight_and_waiting_gauges();
        let ops = measured.operations.iter().cloned().zip(cell.ops.iter().cloned());
        let nodes = measured.nodes.iter().zip(&cell.nodes);
        let flows = self.run.shared.protocol.flows().iter().zip(&cell.flows);
        let slowest = || {
            let SlowestSample { latency: took, op, node } = cell.slowest;
            let op = measured.operations.get(usize::from(op))?.clone();
            let node = measured.nodes.get(usize::from(node))?.clone();
            let took = u32::try_from(took.0).unwrap_or(u32::MAX);
            (took > 0).then_some((op, node, took))
        };
        PerSecondRecord {
            t_s: second as u32,
            in_flight: round_to_three_decimals(in_flight.mean_in_second(second)) as f32,
            waiting: round_to_three_decimals(waiting.mean_in_second(second)) as f32,
            littles_law_ratio: self.littles_law_ratio_at_second(recorder, second),
            target: self.staged_load_at_second(second),
            reported_us: None,
            flows: flows
                .filter(|(_, durations)| !durations.is_empty())
                .map(|(flow, durations)| {
                    (flow.name.clone(), FlowSecondStats { durations: durations.clone() })
                })
                .collect(),
            ops: ops.filter(|(_, op)| !op.is_empty()).collect(),
            nodes: nodes
                .filter(|(_, node)| node.successes + node.errors > 0)
                .map(|(name, node)| (name.clone(), node.to_array()))
                .collect(),
            slowest: slowest(),
            parts: cell.parts.to_array(),
        }
    }
}

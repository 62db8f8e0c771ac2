//! The view of a run so far, on which both snapshots and files are based.

use fwit_analysis::run::summary;
use fwit_analysis::run::view::{RunView, SubscriberResults};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::run_windows::RunWindows;
use fwit_plan::plan::serialization;
use fwit_plan::plan::threshold::ThresholdMetric;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{OperationRecord, RunFile, WindowDurations};
use fwit_run_file::measurements::RunPhase;

use super::RunReporter;
use super::leadership::collect_leadership;
use super::timeline::collect_timeline;

impl<T: Transport, C: Clock> RunReporter<'_, T, C> {
    /// The view of the run up to `to`, without seconds. During the warm-up, its tables are those of
    /// the warm-up. To keep snapshots cheap, a node has only its latencies at the cluster, and an
    /// operation also those that a threshold needs.
    pub(super) fn view_without_time_series(
        &self,
        to: Micros,
        subscribers: SubscriberResults,
    ) -> RunView {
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
        let outage = shared.longest_outage().filter(|_| self.reports_outage());
        let run = RunFile {
            id: shared.run_id.clone(),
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
                .map(|(index, flow)| recorder.flow_result(index, flow))
                .collect(),
            health,
            leadership: collect_leadership(self.run, to),
            timeline: collect_timeline(self.run, to),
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

    /// The latency at the cluster, and those that a threshold needs.
    fn measures_of_operations(&self) -> Vec<Measure> {
        let has_threshold = |measure: Measure| {
            let mut metrics =
                self.run.shared.plan.thresholds.iter().map(|threshold| threshold.metric);
            metrics.any(|metric| matches!(metric, ThresholdMetric::Latency(of, _) if of == measure))
        };
        let is_needed = |measure: &Measure| *measure == Measure::Cluster || has_threshold(*measure);
        Measure::ALL.into_iter().filter(is_needed).collect()
    }

    /// Whether a threshold needs the longest outage. A part has no thresholds, but the joined run
    /// may.
    fn reports_outage(&self) -> bool {
        let shared = &self.run.shared;
        let mut metrics = shared.plan.thresholds.iter().map(|threshold| threshold.metric);
        metrics.any(|metric| metric == ThresholdMetric::Outage) || shared.session.is_of_part()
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
}

//! Creates the file of a run.

use std::collections::BTreeMap;

use fwit_analysis::checks;
use fwit_analysis::run::view::{RunEndReason, RunView};
use fwit_analysis::run::{summary, warmup_check};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::run_windows::RunWindows;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::warning::{WarningKind, WarningLevel};
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};

use super::server_metrics::collect_server_metrics;
use super::{RunMetadata, RunReporter};
use crate::verification::collect_verification;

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
            statuses: recorder.status_counts(),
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
            vitals: collect_server_metrics(self.run, to),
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
        let is_expected = self.run.cleans_up() && self.run.shared.plan.has_cleanup_or_teardown();
        let interrupted =
            || is_expected.then(|| CleanupResult::skipped(CleanupSkipReason::Interrupted));
        self.run.cleanup_result().or_else(interrupted)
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
}

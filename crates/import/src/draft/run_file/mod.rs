//! Converts a draft into a run file.

mod pauses;
mod records;
mod run_id;
mod timing;

use fwit_analysis::run::view::{GeneratorHealth, HealthVerdict};
use fwit_quantities::sample::Measure;
use fwit_run_file::format::{ConcurrencyStats, RunFile, WindowDurations};
use fwit_run_file::import_source::{ReportedSummary, file_stem};
use fwit_run_file::measurements::Measurements;

use self::run_id::stable_run_id;
use self::timing::TimeOrigin;
use super::RunDraft;
use crate::error::ImportError;
use crate::truncation::truncate_to_line;
use crate::units::format_rfc3339;

impl RunDraft {
    /// Builds the run file. `source_file_name` is the name of the imported file.
    pub fn into_run_file(mut self, source_file_name: &str) -> Result<RunFile, ImportError> {
        self.finalize_start_time();
        if self.is_empty() {
            let format = format!("{} {}", self.source_info.tool, self.source_info.format);
            return Err(ImportError::no_requests(&format, "it counts none"));
        }
        self.warn_about_implausible_data();

        let origin = self.time_origin();
        let started_us = self.started_us.unwrap_or(origin.start_us).max(0);
        let mut run = self.build_run_without_measurements(source_file_name, origin, started_us);
        write_measurements(self.measurements, &mut run);
        if let Some(script_results) = self.script_results {
            script_results.apply_to_run(&mut run);
        }
        run.id = stable_run_id(&run, started_us);
        Ok(run)
    }

    fn warn_about_implausible_data(&mut self) {
        if let Some(pauses) = self.find_long_pauses() {
            self.warn(pauses.describe());
        }
        if self.reported_summaries.iter().any(has_percentile_above_max) {
            self.warn_of_loss("A percentile is above the maximum, which is shown instead.");
        }
    }

    /// `started_us` is the wall-clock time of the start.
    fn build_run_without_measurements(
        &self,
        source_file_name: &str,
        origin: TimeOrigin,
        started_us: i64,
    ) -> RunFile {
        let measured_s = self.measured_duration_s();
        let name = if self.name.trim().is_empty() {
            format!("{}: {}", self.source_info.tool, file_stem(source_file_name))
        } else {
            truncate_to_line(&self.name)
        };
        RunFile {
            started_at: format_rfc3339(started_us),
            finished_at: format_rfc3339(started_us.saturating_add((measured_s * 1e6) as i64)),
            window: WindowDurations { warmup_s: 0.0, measured_s },
            environment: self.environment.iter().cloned().collect(),
            operations: self.ops.clone(),
            nodes: self.build_node_records(),
            reported: self.reported_summaries.clone(),
            series: self.build_time_series_record(origin.shift_s),
            clients: self.build_client_records(),
            subscribers: self.subscribers.clone(),
            errors: self.build_error_groups(origin.start_us),
            slowest: self.build_slow_requests(origin.start_us),
            concurrency: ConcurrencyStats {
                clients: self.clients_planned.unwrap_or(self.clients.len() as u32),
                effective: self.mean_in_flight(measured_s),
                offered_per_s: self.offered_per_s,
                ..ConcurrencyStats::default()
            },
            health: GeneratorHealth {
                verdict: HealthVerdict::NotJudged,
                ..GeneratorHealth::default()
            },
            thresholds: self.thresholds.clone(),
            source: Some(self.build_import_source(source_file_name)),
            ..RunFile::new(self.build_plan_file(name, measured_s))
        }
    }

    /// Mean number of requests in flight, by Little's law: the sum of latencies over the time.
    fn mean_in_flight(&self, measured_s: f64) -> f64 {
        let recorded_sum = self.measurements.exact_cluster_latency_sum_us();
        let reported_sum =
            |g: &ReportedSummary| g.mean_us.map_or(0.0, |mean| mean * g.count as f64);
        let overall = self.reported_summaries.iter().find(|g| g.op.is_none() && g.node.is_none());
        let sum = if recorded_sum > 0.0 { recorded_sum } else { overall.map_or(0.0, reported_sum) };
        if measured_s > 0.0 { sum / 1e6 / measured_s } else { 0.0 }
    }
}

/// Tools round percentiles up, but not to more than twice the maximum plus a millisecond.
fn has_percentile_above_max(summary: &ReportedSummary) -> bool {
    let (Some(max_us), Some((_, highest_us))) = (summary.max_us, summary.percentiles.last()) else {
        return false;
    };
    *highest_us / 2 > max_us.saturating_add(1_000)
}

/// The run must already have its nodes, in the order of the measurements.
fn write_measurements(mut measurements: Measurements, run: &mut RunFile) {
    // A draft identifies nodes by their addresses, and a run file by their names.
    measurements.nodes = run.nodes.iter().map(|node| node.name.clone()).collect();
    measurements.write_to_run(run);
    // IDs depend on this order.
    run.latency.sort_by_cached_key(|entry| {
        let is_other = entry.measure != Measure::Cluster;
        is_other.then(|| (entry.op.clone(), entry.node.clone(), entry.measure))
    });
    run.warmup_totals.retain(|_, counts| counts.issued > 0);
}

//! Converts a draft into a run file.

use std::hash::{Hash, Hasher};

use fwit_analysis::run::view::{GeneratorHealth, HealthVerdict};
use fwit_plan::plan::serialization::{ClusterSection, LoadSection, NodeEntry, PlanFile};
use fwit_plan::secret::Redactor;
use fwit_plan::url_parts::has_scheme;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{
    ConcurrencyStats, NodeRecord, PerSecondRecord, RunFile, TimeSeriesRecord, WindowDurations,
};
use fwit_run_file::import_source::{
    IMPORTED_PROTOCOL, ImportSource, ReportedSummary, UNREAD_DATA, file_stem,
};
use fwit_run_file::measurements::Measurements;

use super::{MAX_SERIES_SECONDS, RunDraft};
use crate::error::ImportError;
use crate::quotation::{quote_foreign_line, quote_line};
use crate::units::{MAX_DURATION_S, format_rfc3339};

/// A shorter gap between requests is no pause between runs.
const MIN_PAUSE_S: i64 = 30;
/// A pause is also at least this many times as long as the run's typical gap.
const MIN_PAUSE_IN_TYPICAL_GAPS: i64 = 10;
/// A run is sparse if its seconds with requests have fewer than this on average.
const SPARSE_REQUESTS_PER_SECOND: u64 = 3;

impl RunDraft {
    /// Builds the run file. `source_file_name` is the name of the imported file.
    pub(crate) fn into_run_file(mut self, source_file_name: &str) -> Result<RunFile, ImportError> {
        self.finalize_start_time();
        if self.is_empty() {
            let format = format!("{} {}", self.source_info.tool, self.source_info.format);
            let loss = self.environment.iter().find(|(name, _)| name == UNREAD_DATA);
            let reason = if loss.is_some() { "it is cut off or damaged" } else { "it counts none" };
            return Err(ImportError::no_requests(&format, reason));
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
        let name = if self.name.unmasked().trim().is_empty() {
            format!("{}: {}", self.source_info.tool, file_stem(source_file_name))
        } else {
            quote_foreign_line(&self.name)
        };
        RunFile {
            started_at: format_rfc3339(started_us),
            finished_at: format_rfc3339(started_us.saturating_add((measured_s * 1e6) as i64)),
            window: WindowDurations { warmup_s: 0.0, measured_s },
            environment: self
                .environment
                .iter()
                .map(|(label, text)| (label.clone(), Redactor::default().redact(text)))
                .collect(),
            operations: self.ops.clone(),
            nodes: self.build_node_records(),
            reported: self.reported_summaries.clone(),
            series: self.build_time_series_record(origin.shift_s),
            clients: self.clients.to_records(self),
            subscribers: self.subscribers.clone(),
            errors: self.errors.to_records(origin.start_us),
            slowest: self.build_slow_requests(origin.start_us),
            concurrency: ConcurrencyStats {
                clients: self.clients_planned.unwrap_or(self.clients.count() as u32),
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

    fn time_origin(&self) -> TimeOrigin {
        let base = self.base_us.or(self.started_us).unwrap_or_default();
        let first = self.first_us.saturating_sub(base).div_euclid(1_000_000);
        let shift = first.min(self.seconds.keys().next().copied().unwrap_or(first));
        let shift = if self.base_us.is_none() { 0 } else { shift };
        TimeOrigin {
            start_us: base.saturating_add(shift.saturating_mul(1_000_000)),
            shift_s: shift,
        }
    }

    fn measured_duration_s(&self) -> f64 {
        let spanned = self.last_us.saturating_sub(self.first_us).max(0) as f64 / 1e6;
        // A duration below a microsecond is ignored: rates would be infinite.
        let reported_s = self.duration_s.filter(|s| s.is_finite() && *s >= 1e-6);
        reported_s.unwrap_or(spanned).min(MAX_DURATION_S)
    }

    /// `None` unless long pauses make up more than a quarter of the run.
    fn find_long_pauses(&self) -> Option<LongPauses> {
        let first = self.seconds.first_key_value()?.0;
        let last = self.seconds.last_key_value()?.0;
        let neighbours = self.seconds.keys().zip(self.seconds.keys().skip(1));
        let mut gaps =
            Vec::from_iter(neighbours.map(|(from, to)| Gap { from_s: *from, length_s: to - from }));

        let min_pause_s = MIN_PAUSE_S.max(MIN_PAUSE_IN_TYPICAL_GAPS * self.typical_gap_s(&gaps));
        gaps.retain(|gap| gap.length_s >= min_pause_s);
        let first_pause = gaps.first()?;
        let total_s: i64 = gaps.iter().map(|gap| gap.length_s).sum();
        if total_s * 4 <= last - first {
            return None;
        }
        Some(LongPauses {
            active_before: Micros::from_secs((first_pause.from_s - first + 1) as f64),
            count: gaps.len(),
            total: Micros::from_secs(total_s as f64),
        })
    }

    /// One second, unless the run is sparse: then there are long gaps between all of its requests,
    /// and their lower quartile is used.
    fn typical_gap_s(&self, gaps: &[Gap]) -> i64 {
        let is_sparse =
            self.request_count() < SPARSE_REQUESTS_PER_SECOND * self.seconds.len() as u64;
        let quartile = gaps.len() / 4;
        if !is_sparse || quartile == 0 {
            return 1;
        }
        let mut lengths = Vec::from_iter(gaps.iter().map(|gap| gap.length_s));
        lengths.sort_unstable();
        lengths[quartile]
    }

    fn build_import_source(&self, source_file_name: &str) -> ImportSource {
        ImportSource {
            tool: self.source_info.tool.to_string(),
            version: self.version.as_ref().map(quote_foreign_line),
            form: self.source_info.format.to_string(),
            file: quote_line(source_file_name),
            unit: self.source_info.unit.to_string(),
            carries: self.source_info.carries,
            corrected: self.source_info.corrected,
            latency: self.source_info.latency.describe(self.has_samples),
            missing_failures: self.missing_failures,
            warnings: self.warnings(),
            readings: self.alternatives.iter().map(|reading| reading.name().to_string()).collect(),
        }
    }

    fn build_plan_file(&self, name: String, measured_s: f64) -> PlanFile {
        let nodes = self.measurements.nodes.iter().enumerate().filter(|(_, url)| has_scheme(url));
        let nodes = nodes.map(|(i, url)| NodeEntry {
            raft: None,
            admin: None,
            name: self.node_name(i),
            url: url.clone(),
            extra_addresses: Vec::new(),
        });
        let mut load =
            LoadSection { warmup_s: 0.0, duration_s: measured_s, ..LoadSection::default() };
        if let Some(clients) = self.clients_planned {
            load.clients = clients;
        }
        let cluster = ClusterSection {
            protocol: IMPORTED_PROTOCOL.into(),
            nodes: nodes.collect(),
            ..Default::default()
        };
        PlanFile { name, cluster, load, ..PlanFile::default() }
    }

    fn build_node_records(&self) -> Vec<NodeRecord> {
        let node_file = |(i, url): (usize, &String)| NodeRecord {
            name: self.node_name(i),
            url: url.clone(),
            http_version: "unknown".into(),
            ..NodeRecord::default()
        };
        self.measurements.nodes.iter().enumerate().map(node_file).collect()
    }

    fn build_time_series_record(&self, shift_s: i64) -> TimeSeriesRecord {
        let mut seconds = Vec::new();
        for (at, second) in &self.seconds {
            let at = at.saturating_sub(shift_s);
            if !(0..=MAX_SERIES_SECONDS).contains(&at) {
                continue;
            }
            let ops = second.ops.iter().map(|(op, sums)| (self.op_name_at(*op), sums.clone()));
            seconds.push(PerSecondRecord {
                flows: Default::default(),
                t_s: u32::try_from(at).unwrap_or_default(),
                in_flight: second.in_flight.unwrap_or_default(),
                reported_us: second.reported_us,
                ops: ops.collect(),
                ..PerSecondRecord::default()
            });
        }
        TimeSeriesRecord::new(seconds)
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

/// The moment from which a run file counts its times.
#[derive(Clone, Copy, Debug)]
struct TimeOrigin {
    /// On the same clock as the samples.
    start_us: i64,
    /// The draft's index of the second that becomes second 0.
    shift_s: i64,
}

/// An ID that is the same whenever the same file is opened.
///
/// The fields that are hashed, and their order, must not change: a file would get another ID.
fn stable_run_id(run: &RunFile, started_us: i64) -> String {
    // The standard library's default algorithm may change with Rust's version.
    let mut hash = siphasher::sip::SipHasher13::new();
    for entry in &run.latency {
        (&entry.op, &entry.node, entry.count, entry.hist.as_encoded_text()).hash(&mut hash);
    }
    for (op, counts) in &run.totals {
        (op, counts.counts_by_outcome()).hash(&mut hash);
    }
    for summary in &run.reported {
        (&summary.op, summary.count, summary.max_us).hash(&mut hash);
        summary.percentiles.iter().for_each(|(p, us)| (p.to_bits(), us).hash(&mut hash));
    }
    for client in &run.clients {
        client.name.hash(&mut hash);
        client
            .ops
            .values()
            .for_each(|stats| (stats.count, stats.mean_us.to_bits()).hash(&mut hash));
    }
    (run.window.measured_s.to_bits(), started_us).hash(&mut hash);
    let tool = run.source.as_ref().map_or("run", |s| s.tool.as_str()).to_ascii_lowercase();
    let tool: String = tool.chars().filter(char::is_ascii_alphanumeric).collect();
    format!("{tool}-{:012x}", hash.finish() & 0xffff_ffff_ffff)
}

/// From one second with requests to the next.
struct Gap {
    from_s: i64,
    length_s: i64,
}

/// Pauses that suggest that a file has several runs.
struct LongPauses {
    /// The time before the first pause.
    active_before: Micros,
    count: usize,
    total: Micros,
}

impl LongPauses {
    fn describe(&self) -> String {
        let LongPauses { active_before, count, total } = self;
        let pauses = if *count == 1 { "a pause" } else { &format!("{count} pauses") };
        format!(
            "It has {pauses} of {total} without requests: the file may have several runs, of which \
             the first is {active_before} long. Rates include the time without requests."
        )
    }
}

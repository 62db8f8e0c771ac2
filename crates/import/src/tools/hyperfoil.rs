//! Imports Hyperfoil's `all.json`. Format: `JsonWriter` in
//! <https://github.com/Hyperfoil/Hyperfoil>, schemas `run-schema/v2.0` and `v3.0`. The fixtures are
//! synthetic, modeled on `hyperfoil export -f json RUN`, version 0.24.
//!
//! - Imported: counts, histogram and per-second series of each phase and metric, and failed SLAs.
//! - Ignored: warm-up phases; per-agent data, which is part of the totals; connections and
//!   sessions; the linear histogram, which ends at p95.
//! - Timestamps: wall clock, ms since 1970. Latencies are in ns.
//! - Not in the file: the order of requests, and their URLs.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::run::view::ThresholdResult;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;

use super::json_document::{is_json_object_containing, parse_json_with_raw_errors};
use super::{Importer, RecordLayout};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::units::nanos_to_micros;

pub const ALL_JSON_IMPORTER: Importer = Importer {
    tool: "Hyperfoil",
    format: "all.json",
    layout: RecordLayout::Whole,
    recognizes: is_hyperfoil_json,
    read: parse_hyperfoil_json,
};

const FORMAT_NAME: &str = "Hyperfoil all.json";

/// Further ones are ignored.
const MAX_SLA_FAILURES: usize = 100;

fn is_hyperfoil_json(head: &[u8]) -> bool {
    is_json_object_containing(head, &["hyperfoil.io/run-schema/"])
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct HyperfoilReport {
    info: RunInfo,
    version: Option<String>,
    failures: Vec<SlaFailure>,
    stats: Vec<PhaseMetricStats>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct RunInfo {
    benchmark: String,
    cancelled: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct SlaFailure {
    phase: Option<String>,
    metric: Option<String>,
    message: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct PhaseMetricStats {
    phase: String,
    metric: String,
    is_warmup: bool,
    total: MetricTotal,
    histogram: PercentileHistogram,
    series: Vec<StatsSummary>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct MetricTotal {
    start: i64,
    end: i64,
    summary: StatsSummary,
    max_sessions: i64,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct PercentileHistogram {
    percentiles: Vec<PercentileBucket>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct StatsSummary {
    start_time: i64,
    mean_response_time: f64,
    percentile_response_time: BTreeMap<String, f64>,
    request_count: i64,
    response_count: i64,
    invalid: i64,
    #[serde(alias = "connectFailureCount")]
    connection_errors: i64,
    #[serde(alias = "timeouts")]
    request_timeouts: i64,
    #[serde(alias = "resetCount")]
    internal_errors: i64,
    /// Counts by status, where old versions write them.
    #[serde(flatten)]
    statuses: ErrorStatusCounts,
    extensions: SummaryExtensions,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct SummaryExtensions {
    http: ErrorStatusCounts,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct ErrorStatusCounts {
    status_4xx: i64,
    status_5xx: i64,
}

#[derive(Debug, Default)]
struct OutcomeCounts {
    ok: u64,
    rejected: u64,
    unavailable: u64,
    network: u64,
    timeout: u64,
    aborted: u64,
}

impl OutcomeCounts {
    fn error_count(&self) -> u64 {
        self.rejected + self.unavailable + self.network + self.timeout
    }
}

impl StatsSummary {
    /// `None` if a count is out of range.
    fn outcome_counts(&self) -> Option<OutcomeCounts> {
        let n = |n: i64| (0..=MAX_COUNT).contains(&n).then_some(n as u64);
        let requests = n(self.request_count)?;
        let responses = n(self.response_count)?;
        let status = |field: fn(&ErrorStatusCounts) -> i64| {
            n(field(&self.statuses))?.checked_add(n(field(&self.extensions.http))?)
        };
        // A response may be invalid because of its status, or because of a check of its content.
        let unavailable = status(|s| s.status_5xx)?.min(responses);
        let rejected = status(|s| s.status_4xx)?.min(responses - unavailable);
        let invalid = n(self.invalid)?.clamp(rejected + unavailable, responses);
        let rejected = invalid - unavailable;
        let network = n(self.connection_errors)?.checked_add(n(self.internal_errors)?)?;
        let timeout = n(self.request_timeouts)?;
        let ended = responses + network + timeout;
        Some(OutcomeCounts {
            ok: responses - invalid,
            rejected,
            unavailable,
            network,
            timeout,
            aborted: requests.saturating_sub(ended),
        })
    }

    fn percentile_us(&self, name: &str) -> Option<u64> {
        self.percentile_response_time.get(name).and_then(|ns| nanos_to_micros(*ns))
    }
}

/// Converts ms since 1970 to µs.
fn epoch_ms_to_us(ms: i64) -> Option<i64> {
    (1..7_300_000_000_000).contains(&ms).then(|| ms * 1_000)
}

fn parse_hyperfoil_json(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let text = input.read_remaining_text()?;
    let file: HyperfoilReport = parse_json_with_raw_errors(FORMAT_NAME, &text)?;
    let mut draft = RunDraft::new(SourceInfo {
        tool: "Hyperfoil",
        format: "all.json",
        unit: "ns",
        carries: LatencyDetail::Histogram,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from the sending of a request to the end of its response, the wait for a \
                  connection not included",
            "only requests with a response",
        ),
    });
    draft.version = file.version.map(Into::into);
    if !file.info.benchmark.is_empty() {
        draft.name = format!("Hyperfoil: {}", file.info.benchmark).into();
    }
    if file.info.cancelled {
        draft.warn("It was cancelled before its planned end.");
    }
    let (warm, measured): (Vec<_>, Vec<_>) = file.stats.iter().partition(|e| e.is_warmup);
    if !warm.is_empty() {
        draft.warn("Phases that are a warm-up were left out.");
    }
    let phases: BTreeSet<&str> = measured.iter().map(|e| e.phase.as_str()).collect();
    for entry in &measured {
        let op = match phases.len() {
            0 | 1 => entry.metric.clone(),
            _ => format!("{}: {}", entry.phase, entry.metric),
        };
        add_phase_metric(&mut draft, entry, &op, measured.len() == 1);
    }
    let starts = measured.iter().filter_map(|e| epoch_ms_to_us(e.total.start));
    let ends = measured.iter().filter_map(|e| epoch_ms_to_us(e.total.end));
    if let (Some(start), Some(end)) = (starts.min(), ends.max()) {
        draft.started_us = Some(start);
        draft.duration_s = Some((end - start) as f64 / 1e6);
    }
    let sessions = measured.iter().map(|e| e.total.max_sessions).max();
    draft.clients_planned = sessions.and_then(|n| u32::try_from(n).ok()).filter(|n| *n > 0);
    for failure in file.failures.iter().take(MAX_SLA_FAILURES) {
        let names: Vec<&str> =
            [&failure.phase, &failure.metric].into_iter().flatten().map(String::as_str).collect();
        draft.thresholds.push(ThresholdResult {
            text: quote_line(&format!("SLA of {}", names.join(", "))),
            value: None,
            value_text: quote_line(failure.message.as_deref().unwrap_or("not met")),
            pass: Some(false),
            stopped: false,
        });
    }
    Ok(vec![draft])
}

fn add_phase_metric(
    draft: &mut RunDraft,
    entry: &PhaseMetricStats,
    op: &str,
    is_only_metric: bool,
) {
    let summary = &entry.total.summary;
    let Some(counts) = summary.outcome_counts() else {
        draft.warn_of_loss("Metrics with invalid counts were left out.");
        return;
    };
    let op_node = draft.op_node_index(op, None, "");
    draft.add_requests(op_node, RequestOutcome::Ok, counts.ok);
    draft.add_requests(op_node, RequestOutcome::Aborted, counts.aborted);
    for (outcome, text, n) in [
        (RequestOutcome::Rejected, "4xx, or invalid by a check", counts.rejected),
        (RequestOutcome::Unavailable, "5xx", counts.unavailable),
        (RequestOutcome::Network, "connection or internal error", counts.network),
        (RequestOutcome::Timeout, "timeout", counts.timeout),
    ] {
        if n > 0 {
            draft.add_requests(op_node, outcome, n);
            draft.add_error_details(op_node, outcome, text, n, None);
        }
    }
    add_histogram_latencies(
        draft,
        op_node,
        &entry.histogram.percentiles,
        summary.mean_response_time,
    );
    for second in &entry.series {
        let (Some(at), Some(counts)) = (epoch_ms_to_us(second.start_time), second.outcome_counts())
        else {
            draft.warn_of_loss("Seconds without a time or with impossible counts were left out.");
            continue;
        };
        draft.add_counts_to_second(at, (op, None), counts.ok, counts.error_count(), None);
        if let (true, Some(p50), Some(p99)) =
            (is_only_metric, second.percentile_us("50.0"), second.percentile_us("99.0"))
        {
            draft.set_percentiles_for_second(at, p50, p99);
        }
    }
}

/// Largest accepted number of requests.
const MAX_COUNT: i64 = 1_000_000_000_000;

/// Number of values over which the requests of a histogram bucket are spread.
const SLICES_PER_BUCKET: u64 = 20;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct PercentileBucket {
    from: f64,
    to: f64,
    percentile: f64,
    count: i64,
}

/// A valid bucket of the histogram.
struct HistogramStep {
    upper_us: u64,
    width_us: u64,
    /// At least 1.
    count: u64,
}

/// Adds the requests of each histogram bucket: one at its upper bound, and the rest spread evenly
/// below it. The depth of the spread is derived from the mean, so that the mean and the percentiles
/// at bucket bounds match the file.
fn add_histogram_latencies(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    buckets: &[PercentileBucket],
    mean_ns: f64,
) {
    let mut steps = Vec::new();
    for bucket in buckets.iter().filter(|b| b.count != 0) {
        let count = (1..=MAX_COUNT).contains(&bucket.count).then_some(bucket.count as u64);
        let (Some(to), Some(from), Some(count)) =
            (nanos_to_micros(bucket.to), nanos_to_micros(bucket.from), count)
        else {
            draft.warn_of_loss("Invalid histogram buckets were left out.");
            continue;
        };
        // The first bucket has a single value, although it starts at 0.
        let width = if bucket.percentile > 0.0 { to.saturating_sub(from) } else { 0 };
        steps.push(HistogramStep { upper_us: to, width_us: width, count });
    }
    let sum = |value: fn(&HistogramStep) -> f64| steps.iter().map(value).sum::<f64>();
    let latency_count = sum(|step| step.count as f64);
    let upper = sum(|step| step.upper_us as f64 * step.count as f64);
    let max_reduction = sum(|step| step.width_us as f64 * (step.count - 1) as f64 / 2.0);
    let mean_ns = Some(mean_ns).filter(|ns| *ns > 0.0);
    let sum_us = mean_ns.and_then(nanos_to_micros).map(|us| us as f64 * latency_count);
    let depth = match sum_us {
        Some(sum_us) if max_reduction > 0.0 => ((upper - sum_us) / max_reduction).clamp(0.0, 1.0),
        _ => 1.0,
    };
    let before = *draft.latency_sum_us_mut(op_node);
    for HistogramStep { upper_us, width_us, count } in steps {
        let rest = count - 1;
        let slices = rest.min(SLICES_PER_BUCKET);
        draft.add_latencies(op_node, upper_us, 1);
        for slice in 0..slices {
            let share = rest / slices + u64::from(slice < rest % slices);
            let down = width_us as f64 * depth * (slice as f64 + 0.5) / slices as f64;
            draft.add_latencies(op_node, upper_us.saturating_sub(down as u64), share);
        }
    }
    if let Some(sum_us) = sum_us {
        *draft.latency_sum_us_mut(op_node) = before + sum_us;
    }
}

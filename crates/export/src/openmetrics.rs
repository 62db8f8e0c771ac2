//! Exports a run as OpenMetrics text (version 1.0): counters of requests and histograms of
//! latencies, in seconds and bytes. The timestamp is the end of the run.

mod writer;

use std::collections::BTreeMap;

use fwit_analysis::experiment::format::BenchmarkResults;
use fwit_analysis::experiment::view::MetricUnit;
use fwit_analysis::run::view::HealthVerdict;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::{OutcomeCounts, RunFile};
use hdrhistogram::Histogram;

use self::writer::{OpenMetricsWriter, SampleLabels};
use crate::{histograms, timestamps};

/// Name, type, labels and help of each metric. A name ends with its unit.
pub const METRIC_FAMILIES: [[&str; 4]; 18] = [
    ["fwit_run", "info", "id, name, started_at, dialect, fwit, tool", "The run."],
    ["fwit_measured_seconds", "gauge", "", "Length of the measured window."],
    ["fwit_warmup_seconds", "gauge", "", "Length of the warm-up."],
    ["fwit_requests", "counter", "op, node, outcome", "Requests in the measured window."],
    ["fwit_requests_redirected", "counter", "op, node", "Requests that were redirected."],
    ["fwit_latency_seconds", "histogram", "op, node, measure", "Latencies of successful requests."],
    ["fwit_latency_max_seconds", "gauge", "op, node, measure", "The longest latency."],
    [
        "fwit_latency_given_up",
        "counter",
        "op, node, measure",
        "Timeouts, which are in no histogram.",
    ],
    [
        "fwit_response_part_seconds",
        "counter",
        "op, node, part",
        "Sum of each part of the response times.",
    ],
    ["fwit_flow_passes", "counter", "flow, outcome", "Completed, failed and cut-off passes."],
    ["fwit_flow_duration_seconds", "histogram", "flow", "Completed passes, without think times."],
    ["fwit_requests_in_flight", "gauge", "", "Mean number of requests in flight."],
    ["fwit_requests_waiting", "gauge", "", "Mean number of requests that wait for a connection."],
    ["fwit_health", "stateset", "fwit_health", "Whether fwit trusts its numbers."],
    ["fwit_threshold_passed", "gauge", "threshold", "1 if the threshold is met."],
    ["fwit_events", "counter", "node, event", "Received, lost, duplicate and reordered events."],
    ["fwit_node_memory_max_bytes", "gauge", "node", "Most resident memory that a node reported."],
    ["fwit_benchmark", "gauge", "number", "Latest numbers of `ab --load`; times in seconds."],
];

/// Upper bounds of the buckets, µs: 1, 2 and 5 in each decade. Prometheus interpolates between
/// them.
const BUCKET_BOUNDS_US: [u64; 19] = [
    100,
    200,
    500,
    1_000,
    2_000,
    5_000,
    10_000,
    20_000,
    50_000,
    100_000,
    200_000,
    500_000,
    1_000_000,
    2_000_000,
    5_000_000,
    10_000_000,
    20_000_000,
    50_000_000,
    100_000_000,
];

pub(crate) fn export_openmetrics(file: &RunFile) -> String {
    let mut w = OpenMetricsWriter::new(end_timestamp_s(file));
    write_run_metrics(&mut w, file);
    w.into_text()
}

/// Formats runs for a Prometheus scrape, without timestamps. A non-empty name becomes the label
/// `variant`.
pub fn format_runs_for_scrape(runs: &[(String, RunFile)]) -> String {
    let mut w = OpenMetricsWriter::default();
    for (variant, file) in runs {
        w.select_variant(variant);
        write_run_metrics(&mut w, file);
    }
    w.into_text()
}

/// Formats the latest values of each variant of a benchmark for a Prometheus scrape.
pub fn format_benchmark_for_scrape(variants: &[String], benchmark: &BenchmarkResults) -> String {
    let mut w = OpenMetricsWriter::default();
    w.select_family("fwit_benchmark");
    for (i, variant) in (0..).zip(variants) {
        w.select_variant(variant);
        let latest = benchmark.periods.iter().rfind(|period| period.variant == i);
        for (number, value) in
            benchmark.metrics.iter().zip(latest.iter().flat_map(|period| &period.values))
        {
            let scale = if number.unit == MetricUnit::Micros { 1e6 } else { 1.0 };
            if let Some(value) = value {
                w.write_sample(
                    "fwit_benchmark",
                    &[("number", number.name.as_str())],
                    value / scale,
                );
            }
        }
    }
    w.into_text()
}

fn write_run_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    let text = |label: &str| file.environment.get(label).map_or_else(String::new, Clone::clone);
    let fwit = text("fwit");
    w.select_family("fwit_run");
    w.write_sample(
        "fwit_run_info",
        &[
            ("id", file.id.as_str()),
            ("name", file.name.as_str()),
            ("started_at", file.started_at.as_str()),
            ("dialect", file.plan.cluster.protocol.as_str()),
            ("fwit", fwit.as_str()),
            ("tool", file.source.as_ref().map_or("fwit", |s| &s.tool)),
        ],
        1.0,
    );
    w.write_gauge("fwit_measured_seconds", file.window.measured_s);
    w.write_gauge("fwit_warmup_seconds", file.window.warmup_s);
    write_request_counters(w, file);
    write_latency_metrics(w, file);
    write_timeout_counters(w, file);
    write_latency_breakdown(w, file);
    write_flow_metrics(w, file);
    w.write_gauge("fwit_requests_in_flight", file.concurrency.effective);
    w.write_gauge("fwit_requests_waiting", file.concurrency.waiting);
    if file.source.is_none() {
        write_health_state(w, file);
    }
    write_threshold_results(w, file);
    write_event_counters(w, file);
    write_peak_memory(w, file);
}

fn write_threshold_results(w: &mut OpenMetricsWriter, file: &RunFile) {
    if file.thresholds.is_empty() {
        return;
    }
    w.select_family("fwit_threshold_passed");
    // A plan may have the same threshold twice, but each sample must be unique.
    let results: BTreeMap<&str, bool> =
        file.thresholds.iter().filter_map(|t| Some((t.text.as_str(), t.pass?))).collect();
    for (name, pass) in results {
        w.write_sample("fwit_threshold_passed", &[("threshold", name)], f64::from(u8::from(pass)));
    }
}

fn write_flow_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    for flow in &file.flows {
        w.select_family("fwit_flow_passes");
        for (outcome, count) in
            [("completed", flow.completed), ("failed", flow.failed()), ("cut_off", flow.cut_off)]
        {
            w.write_sample(
                "fwit_flow_passes_total",
                &[("flow", flow.name.as_str()), ("outcome", outcome)],
                count as f64,
            );
        }
    }
    for flow in &file.flows {
        w.select_family("fwit_flow_duration_seconds");
        let histogram = flow.durations.to_histogram();
        let sum_us = histogram.mean() * histogram.len() as f64;
        write_histogram(
            w,
            "fwit_flow_duration_seconds",
            &[("flow", flow.name.as_str())],
            &histogram,
            sum_us,
        );
    }
}

/// The end of the run, seconds since 1970. `None` if the file does not have it.
fn end_timestamp_s(file: &RunFile) -> Option<f64> {
    timestamps::parse_epoch_seconds(&file.finished_at)
}

fn write_request_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family("fwit_requests");
    let mut counts: BTreeMap<(&str, &str), [u64; RequestOutcome::COUNT]> = BTreeMap::new();
    let mut redirected: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let add = |sum: &mut [u64; RequestOutcome::COUNT], counts: &OutcomeCounts| {
        let both = sum.iter_mut().zip(counts.counts_by_outcome());
        both.for_each(|(a, b)| *a = a.saturating_add(b));
    };
    for entry in &file.counts {
        let key = (entry.op.as_str(), entry.node.as_str());
        add(counts.entry(key).or_default(), &entry.counts);
        let sum = redirected.entry(key).or_default();
        *sum = sum.saturating_add(entry.redirected);
    }
    for ((op, node), sums) in &counts {
        for (outcome, n) in RequestOutcome::ALL.into_iter().zip(sums).filter(|(_, n)| **n > 0) {
            let labels = [("op", *op), ("node", *node), ("outcome", outcome.name())];
            w.write_sample("fwit_requests_total", &labels, *n as f64);
        }
    }
    w.select_family("fwit_requests_redirected");
    for ((op, node), n) in &redirected {
        w.write_sample(
            "fwit_requests_redirected_total",
            &[("op", *op), ("node", *node)],
            *n as f64,
        );
    }
}

fn write_latency_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family("fwit_latency_seconds");
    let mut longest = Vec::new();
    for measure in Measure::ALL {
        let all = histograms::merge_latencies_by_key(file, measure, |op, node| {
            Some((op.to_string(), node.to_string()))
        });
        for ((op, node), merged) in all.into_iter().filter(|(_, a)| !a.histogram.is_empty()) {
            let labels =
                [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
            write_histogram(w, "fwit_latency_seconds", &labels, &merged.histogram, merged.sum_us);
            longest.push((op, node, measure, merged.max_us));
        }
    }
    w.select_family("fwit_latency_max_seconds");
    for (op, node, measure, max_us) in &longest {
        let labels = [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
        w.write_sample("fwit_latency_max_seconds", &labels, *max_us as f64 / 1e6);
    }
}

fn write_timeout_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    let mut given_up: BTreeMap<(&str, &str, &str), u64> = BTreeMap::new();
    for entry in &file.censored {
        let key = (entry.op.as_str(), entry.node.as_str(), entry.measure.name());
        let sum = given_up.entry(key).or_default();
        *sum = sum.saturating_add(entry.count);
    }
    if !given_up.is_empty() {
        w.select_family("fwit_latency_given_up");
        for ((op, node, measure), n) in given_up {
            let labels = [("op", op), ("node", node), ("measure", measure)];
            w.write_sample("fwit_latency_given_up_total", &labels, n as f64);
        }
    }
}

fn write_histogram(
    w: &mut OpenMetricsWriter,
    family: &str,
    labels: &SampleLabels,
    h: &Histogram<u64>,
    sum_us: f64,
) {
    let mut below = 0;
    for bound in BUCKET_BOUNDS_US {
        // Values in the same bucket as the bound are counted as below it, which is wrong by at most
        // 0.1 %.
        below = h.count_between(0, bound).max(below);
        // Includes bounds above the longest latency, so that all series have the same ones and can
        // be summed.
        w.write_bucket(family, labels, bound as f64 / 1e6, below);
    }
    w.write_bucket(family, labels, f64::INFINITY, h.len());
    w.write_sample(&format!("{family}_count"), labels, h.len() as f64);
    w.write_sample(&format!("{family}_sum"), labels, sum_us / 1e6);
}

fn write_latency_breakdown(w: &mut OpenMetricsWriter, file: &RunFile) {
    let mut sums: BTreeMap<(&str, &str), [u64; 5]> = BTreeMap::new();
    for entry in &file.parts {
        let s = &entry.sums;
        let parts = [s.wait_us, s.redirect_us, s.browser_us, s.service_us, s.page_us];
        let sum = sums.entry((entry.op.as_str(), entry.node.as_str())).or_default();
        sum.iter_mut().zip(parts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    if sums.is_empty() {
        return;
    }
    let name = "fwit_response_part_seconds";
    w.select_family(name);
    for ((op, node), parts) in &sums {
        for (part, us) in ["wait", "redirect", "browser", "service", "page"].into_iter().zip(parts)
        {
            let labels = [("op", *op), ("node", *node), ("part", part)];
            w.write_sample("fwit_response_part_seconds_total", &labels, *us as f64 / 1e6);
        }
    }
}

fn write_health_state(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family("fwit_health");
    for verdict in [
        HealthVerdict::Healthy,
        HealthVerdict::Doubtful,
        HealthVerdict::ClientLimited,
        HealthVerdict::NotJudged,
    ] {
        let is = f64::from(u8::from(verdict == file.health.verdict));
        w.write_sample("fwit_health", &[("fwit_health", verdict.name())], is);
    }
}

fn write_event_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    let list = &file.subscribers.list;
    if list.is_empty() {
        return;
    }
    w.select_family("fwit_events");
    let mut sums: BTreeMap<&str, [u64; 4]> = BTreeMap::new();
    for s in list {
        let sum = sums.entry(s.node.as_str()).or_default();
        let counts = [s.received, s.lost, s.duplicates, s.reordered];
        sum.iter_mut().zip(counts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    for (node, counts) in sums {
        for (event, n) in ["received", "lost", "duplicate", "reordered"].into_iter().zip(counts) {
            w.write_sample("fwit_events_total", &[("node", node), ("event", event)], n as f64);
        }
    }
}

fn write_peak_memory(w: &mut OpenMetricsWriter, file: &RunFile) {
    let mut largest: BTreeMap<&str, f64> = BTreeMap::new();
    for node in file.vitals.iter().flat_map(|vitals| &vitals.nodes) {
        let peak = node.memory_bytes.iter().flatten().copied().reduce(f64::max);
        largest.extend(peak.map(|peak| (node.node.as_str(), peak)));
    }
    if largest.is_empty() {
        return;
    }
    let name = "fwit_node_memory_max_bytes";
    w.select_family(name);
    for (node, peak) in largest {
        w.write_sample(name, &[("node", node)], peak);
    }
}

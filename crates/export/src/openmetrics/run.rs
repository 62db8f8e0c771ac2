//! Writes the metrics of one run.

use std::collections::BTreeMap;

use fwit_analysis::run::view::HealthVerdict;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};

use super::families::{
    EVENTS, FLOW_DURATION_SECONDS, FLOW_PASSES, HEALTH, MEASURED_SECONDS, NODE_MEMORY_MAX_BYTES,
    REQUESTS, REQUESTS_IN_FLIGHT, REQUESTS_REDIRECTED, REQUESTS_WAITING, RUN, THRESHOLD_PASSED,
    WARMUP_SECONDS,
};
use super::latency::{write_latency_breakdown, write_latency_metrics, write_timeout_counters};
use super::writer::OpenMetricsWriter;

pub(super) fn write_run_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    let text = |label: &str| file.environment.get(label).map_or_else(String::new, Clone::clone);
    let fwit = text("fwit");
    w.select_family(&RUN);
    w.write_sample(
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
    w.write_gauge(&MEASURED_SECONDS, file.window.measured_s);
    w.write_gauge(&WARMUP_SECONDS, file.window.warmup_s);
    write_request_counters(w, file);
    write_latency_metrics(w, file);
    write_timeout_counters(w, file);
    write_latency_breakdown(w, file);
    write_flow_metrics(w, file);
    w.write_gauge(&REQUESTS_IN_FLIGHT, file.concurrency.effective);
    w.write_gauge(&REQUESTS_WAITING, file.concurrency.waiting);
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
    w.select_family(&THRESHOLD_PASSED);
    // A plan may have the same threshold twice, but each sample must be unique.
    let results: BTreeMap<&str, bool> =
        file.thresholds.iter().filter_map(|t| Some((t.text.as_str(), t.pass?))).collect();
    for (name, pass) in results {
        w.write_sample(&[("threshold", name)], f64::from(u8::from(pass)));
    }
}

fn write_flow_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    for flow in &file.flows {
        w.select_family(&FLOW_PASSES);
        for (outcome, count) in
            [("completed", flow.completed), ("failed", flow.failed()), ("cut_off", flow.cut_off)]
        {
            w.write_sample(&[("flow", flow.name.as_str()), ("outcome", outcome)], count as f64);
        }
    }
    for flow in &file.flows {
        w.select_family(&FLOW_DURATION_SECONDS);
        let histogram = flow.durations.to_histogram();
        let sum_us = histogram.mean() * histogram.len() as f64;
        w.write_histogram(&[("flow", flow.name.as_str())], &histogram, sum_us);
    }
}

fn write_request_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family(&REQUESTS);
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
            w.write_sample(&labels, *n as f64);
        }
    }
    w.select_family(&REQUESTS_REDIRECTED);
    for ((op, node), n) in &redirected {
        w.write_sample(&[("op", *op), ("node", *node)], *n as f64);
    }
}

fn write_health_state(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family(&HEALTH);
    for verdict in [
        HealthVerdict::Healthy,
        HealthVerdict::Doubtful,
        HealthVerdict::ClientLimited,
        HealthVerdict::NotJudged,
    ] {
        let is = f64::from(u8::from(verdict == file.health.verdict));
        w.write_sample(&[("fwit_health", verdict.name())], is);
    }
}

fn write_event_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    let list = &file.subscribers.list;
    if list.is_empty() {
        return;
    }
    w.select_family(&EVENTS);
    let mut sums: BTreeMap<&str, [u64; 4]> = BTreeMap::new();
    for s in list {
        let sum = sums.entry(s.node.as_str()).or_default();
        let counts = [s.received, s.lost, s.duplicates, s.reordered];
        sum.iter_mut().zip(counts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    for (node, counts) in sums {
        for (event, n) in ["received", "lost", "duplicate", "reordered"].into_iter().zip(counts) {
            w.write_sample(&[("node", node), ("event", event)], n as f64);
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
    w.select_family(&NODE_MEMORY_MAX_BYTES);
    for (node, peak) in largest {
        w.write_sample(&[("node", node)], peak);
    }
}

//! Exports a run as OpenMetrics text (version 1.0): counters of requests and histograms of
//! latencies, in seconds and bytes. The timestamp is the end of the run.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use fwit_analysis::experiment::format::BenchmarkResults;
use fwit_analysis::experiment::view::MetricUnit;
use fwit_analysis::run::view::HealthVerdict;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_stats::histogram::new_latency_histogram;
use hdrhistogram::Histogram;

use crate::{histograms, timestamps};

pub(crate) fn export_openmetrics(file: &RunFile) -> String {
    let mut w = OpenMetricsWriter::new(end_timestamp_s(file));
    write_run_metrics(&mut w, file, &[]);
    w.write_gauge(&REQUESTS_IN_FLIGHT, file.concurrency.effective);
    w.write_gauge(&REQUESTS_WAITING, file.concurrency.waiting);
    w.into_text()
}

/// The present state of a load. The default is that after its end.
#[derive(Clone, Copy, Debug, Default)]
pub struct CurrentLoad {
    pub in_flight: u32,
    pub waiting: u32,
    /// Clients, or arrivals per second.
    pub target_load: f64,
}

/// An operation and a node.
type SeriesKey<'a> = (&'a str, &'a str);

/// Formats runs for a Prometheus scrape, without timestamps. A non-empty name becomes the label
/// `variant`. Every counter exists from the start, because Prometheus sees no increase in a first sample.
pub fn format_runs_for_scrape(runs: &[(String, RunFile)], load: Option<CurrentLoad>) -> String {
    let mut w = OpenMetricsWriter::default();
    for (variant, file) in runs {
        w.select_variant(variant);
        let sent = file.operations.iter().filter(|op| file.plan.sends(&op.name));
        let keys = sent.flat_map(|op| file.nodes.iter().map(|node| (&*op.name, &*node.name)));
        write_run_metrics(&mut w, file, &Vec::from_iter(keys));
        if let Some(load) = load {
            write_current_load(&mut w, file, load);
        }
    }
    w.into_text()
}

fn write_current_load(w: &mut OpenMetricsWriter, file: &RunFile, load: CurrentLoad) {
    w.write_gauge(&REQUESTS_IN_FLIGHT, load.in_flight.into());
    w.write_gauge(&REQUESTS_WAITING, load.waiting.into());
    if file.plan.load.is_open() {
        w.write_gauge(&TARGET_RATE, load.target_load);
        w.write_gauge(&CLIENTS, file.concurrency.clients.into());
    } else {
        w.write_gauge(&CLIENTS, load.target_load.round());
    }
}

/// Formats the latest values of each variant of a benchmark for a Prometheus scrape.
pub fn format_benchmark_for_scrape(variants: &[String], benchmark: &BenchmarkResults) -> String {
    let mut w = OpenMetricsWriter::default();
    w.select_family(&BENCHMARK);
    for (i, variant) in (0..).zip(variants) {
        w.select_variant(variant);
        let latest = benchmark.periods.iter().rfind(|period| period.variant == i);
        for (number, value) in
            benchmark.metrics.iter().zip(latest.iter().flat_map(|period| &period.values))
        {
            let scale = if number.unit == MetricUnit::Micros { 1e6 } else { 1.0 };
            if let Some(value) = value {
                w.write_sample(&[("number", number.name.as_str())], value / scale);
            }
        }
    }
    w.into_text()
}

/// The end of the run, seconds since 1970. `None` if the file does not have it.
fn end_timestamp_s(file: &RunFile) -> Option<f64> {
    timestamps::parse_epoch_seconds(&file.finished_at)
}

/// The labels of a sample: names and values.
type SampleLabels<'a> = [(&'a str, &'a str)];

struct FamilyText {
    family: &'static MetricFamily,
    text: String,
}

/// Collects samples by family, because the samples of a family must be adjacent.
#[derive(Default)]
struct OpenMetricsWriter {
    /// In the order in which they were first selected.
    families: Vec<FamilyText>,
    /// The index of the family that samples are added to.
    current: usize,
    variant: String,
    /// The time of all samples, s since 1970.
    timestamp_s: Option<f64>,
}

impl OpenMetricsWriter {
    fn new(timestamp_s: Option<f64>) -> OpenMetricsWriter {
        OpenMetricsWriter { timestamp_s, ..OpenMetricsWriter::default() }
    }

    /// Gives further samples the label `variant`, unless the name is empty.
    fn select_variant(&mut self, name: &str) {
        self.variant = name.into();
    }

    /// Directs further samples to a family. Its header is written even if it gets none.
    fn select_family(&mut self, family: &'static MetricFamily) {
        let known = self.families.iter().position(|known| known.family.name == family.name);
        self.current = known.unwrap_or(self.families.len());
        if known.is_none() {
            self.families.push(FamilyText { family, text: family_header(family) });
        }
    }

    fn write_gauge(&mut self, family: &'static MetricFamily, value: f64) {
        self.select_family(family);
        self.write_sample(&[], value);
    }

    /// Adds a sample to the selected family, which is no histogram.
    fn write_sample(&mut self, labels: &SampleLabels, value: f64) {
        let suffix = match self.families.get(self.current).map(|current| current.family.kind) {
            Some(MetricKind::Counter) => "_total",
            Some(MetricKind::Info) => "_info",
            _ => "",
        };
        self.write_line(suffix, labels, value);
    }

    /// Adds a histogram of µs to the selected family, in seconds.
    fn write_histogram(&mut self, labels: &SampleLabels, histogram: &Histogram<u64>, sum_us: f64) {
        let mut below = 0;
        for bound in BUCKET_BOUNDS_US {
            // Values in the same bucket as the bound are counted as below it, which is wrong by at
            // most 0.1 %.
            below = histogram.count_between(0, bound).max(below);
            // Includes bounds above the longest latency, so that all series have the same ones and
            // can be summed.
            self.write_bucket(labels, bound as f64 / 1e6, below);
        }
        self.write_bucket(labels, f64::INFINITY, histogram.len());
        self.write_line("_count", labels, histogram.len() as f64);
        self.write_line("_sum", labels, sum_us / 1e6);
    }

    fn write_bucket(&mut self, labels: &SampleLabels, upper_bound: f64, count: u64) {
        let bound = format_float(upper_bound);
        let mut all = labels.to_vec();
        all.push(("le", bound.as_str()));
        self.write_line("_bucket", &all, count as f64);
    }

    fn write_line(&mut self, suffix: &str, labels: &SampleLabels, value: f64) {
        let mut pairs =
            Vec::from_iter(labels.iter().map(|(label, text)| format_label(label, text)));
        if !self.variant.is_empty() {
            pairs.push(format_label("variant", &self.variant));
        }
        let labels =
            if pairs.is_empty() { String::new() } else { format!("{{{}}}", pairs.join(",")) };
        let at = self.timestamp_s.map(|at| format!(" {at:.3}")).unwrap_or_default();
        if let Some(FamilyText { family, text }) = self.families.get_mut(self.current) {
            // `write!` to a String never fails.
            let _ = writeln!(text, "{}{suffix}{labels} {}{at}", family.name, format_float(value));
        }
    }

    fn into_text(self) -> String {
        self.families.into_iter().map(|family| family.text).collect::<String>() + "# EOF\n"
    }
}

fn family_header(family: &MetricFamily) -> String {
    let MetricFamily { name, kind, help, .. } = *family;
    let unit = ["seconds", "bytes"].into_iter().find(|unit| name.ends_with(unit));
    let unit = unit.map(|unit| format!("# UNIT {name} {unit}\n")).unwrap_or_default();
    format!("# TYPE {name} {}\n{unit}# HELP {name} {help}\n", kind.name())
}

fn format_label(name: &str, value: &str) -> String {
    format!("{name}=\"{}\"", escape_label_value(value))
}

/// Escapes backslash, quote and line feed in a label's value.
fn escape_label_value(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', " ")
}

fn format_float(value: f64) -> String {
    if value.is_nan() {
        "NaN".into()
    } else if value.is_infinite() {
        if value > 0.0 { "+Inf".into() } else { "-Inf".into() }
    } else {
        value.to_string()
    }
}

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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    Counter,
    Gauge,
    Histogram,
    Info,
    StateSet,
}

impl MetricKind {
    /// Its name in a `# TYPE` line.
    pub fn name(self) -> &'static str {
        match self {
            MetricKind::Counter => "counter",
            MetricKind::Gauge => "gauge",
            MetricKind::Histogram => "histogram",
            MetricKind::Info => "info",
            MetricKind::StateSet => "stateset",
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct MetricFamily {
    /// It ends with the unit, if there is one, as OpenMetrics requires.
    pub name: &'static str,
    pub kind: MetricKind,
    /// The names of its labels, for the manual.
    pub labels: &'static [&'static str],
    pub help: &'static str,
}

/// In the order of the manual.
pub const METRIC_FAMILIES: [MetricFamily; 20] = [
    RUN,
    MEASURED_SECONDS,
    WARMUP_SECONDS,
    REQUESTS,
    REQUESTS_REDIRECTED,
    LATENCY_SECONDS,
    LATENCY_MAX_SECONDS,
    LATENCY_GIVEN_UP,
    RESPONSE_PART_SECONDS,
    FLOW_PASSES,
    FLOW_DURATION_SECONDS,
    REQUESTS_IN_FLIGHT,
    REQUESTS_WAITING,
    CLIENTS,
    TARGET_RATE,
    HEALTH,
    THRESHOLD_PASSED,
    EVENTS,
    NODE_MEMORY_MAX_BYTES,
    BENCHMARK,
];
const RUN: MetricFamily = MetricFamily {
    name: "fwit_run",
    kind: MetricKind::Info,
    labels: &["id", "name", "started_at", "dialect", "fwit", "tool"],
    help: "The run.",
};

const MEASURED_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_measured_seconds",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Length of the measured window.",
};

const WARMUP_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_warmup_seconds",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Length of the warm-up.",
};

const REQUESTS: MetricFamily = MetricFamily {
    name: "fwit_requests",
    kind: MetricKind::Counter,
    labels: &["op", "node", "outcome"],
    help: "Requests in the measured window.",
};

const REQUESTS_REDIRECTED: MetricFamily = MetricFamily {
    name: "fwit_requests_redirected",
    kind: MetricKind::Counter,
    labels: &["op", "node"],
    help: "Requests that were redirected.",
};

const LATENCY_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_latency_seconds",
    kind: MetricKind::Histogram,
    labels: &["op", "node", "measure"],
    help: "Latencies of successful requests.",
};

const LATENCY_MAX_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_latency_max_seconds",
    kind: MetricKind::Gauge,
    labels: &["op", "node", "measure"],
    help: "The longest latency.",
};

const LATENCY_GIVEN_UP: MetricFamily = MetricFamily {
    name: "fwit_latency_given_up",
    kind: MetricKind::Counter,
    labels: &["op", "node", "measure"],
    help: "Requests that failed or were cut off, which are in no histogram.",
};

const RESPONSE_PART_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_response_part_seconds",
    kind: MetricKind::Counter,
    labels: &["op", "node", "part"],
    help: "Sum of each part of the response times.",
};

const FLOW_PASSES: MetricFamily = MetricFamily {
    name: "fwit_flow_passes",
    kind: MetricKind::Counter,
    labels: &["flow", "outcome"],
    help: "Completed, failed and cut-off passes.",
};

const FLOW_DURATION_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_flow_duration_seconds",
    kind: MetricKind::Histogram,
    labels: &["flow"],
    help: "Completed passes, without think times.",
};

const REQUESTS_IN_FLIGHT: MetricFamily = MetricFamily {
    name: "fwit_requests_in_flight",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Requests in flight now. In a file, their mean.",
};

const REQUESTS_WAITING: MetricFamily = MetricFamily {
    name: "fwit_requests_waiting",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Requests that wait for a connection now. In a file, their mean.",
};

const CLIENTS: MetricFamily = MetricFamily {
    name: "fwit_clients",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Clients now. Only in a scrape.",
};
const TARGET_RATE: MetricFamily = MetricFamily {
    name: "fwit_target_rate",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Arrivals per second that a fixed rate wants now. Only in a scrape.",
};
const HEALTH: MetricFamily = MetricFamily {
    name: "fwit_health",
    kind: MetricKind::StateSet,
    labels: &["fwit_health"],
    help: "Whether fwit trusts its numbers.",
};

const THRESHOLD_PASSED: MetricFamily = MetricFamily {
    name: "fwit_threshold_passed",
    kind: MetricKind::Gauge,
    labels: &["threshold"],
    help: "1 if the threshold is met.",
};

const EVENTS: MetricFamily = MetricFamily {
    name: "fwit_events",
    kind: MetricKind::Counter,
    labels: &["node", "event"],
    help: "Received, lost, duplicate and reordered events.",
};

const NODE_MEMORY_MAX_BYTES: MetricFamily = MetricFamily {
    name: "fwit_node_memory_max_bytes",
    kind: MetricKind::Gauge,
    labels: &["node"],
    help: "Most resident memory that a node reported.",
};

const BENCHMARK: MetricFamily = MetricFamily {
    name: "fwit_benchmark",
    kind: MetricKind::Gauge,
    labels: &["number"],
    help: "Latest numbers of `ab --load`; times in seconds.",
};

/// Writes the metrics of one run. The counters of `all` are written even if they are 0.
fn write_run_metrics(w: &mut OpenMetricsWriter, file: &RunFile, all: &[SeriesKey]) {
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
    write_request_counters(w, file, all);
    write_latency_metrics(w, file, all);
    write_timeout_counters(w, file, all);
    write_latency_breakdown(w, file, all);
    write_flow_metrics(w, file);
    if file.source.is_none() {
        write_health_state(w, file);
    }
    write_threshold_results(w, file);
    write_event_counters(w, file);
    write_peak_memory(w, file);
}

fn zeros<'a, T: Default>(keys: &[SeriesKey<'a>]) -> BTreeMap<SeriesKey<'a>, T> {
    keys.iter().map(|key| (*key, T::default())).collect()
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

fn write_request_counters(w: &mut OpenMetricsWriter, file: &RunFile, all: &[SeriesKey]) {
    w.select_family(&REQUESTS);
    let mut counts = zeros::<[u64; RequestOutcome::COUNT]>(all);
    let mut redirected = zeros::<u64>(all);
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
        let outcomes = RequestOutcome::ALL.into_iter().zip(sums);
        for (outcome, n) in outcomes.filter(|(_, n)| **n > 0 || !all.is_empty()) {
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

fn write_latency_metrics(w: &mut OpenMetricsWriter, file: &RunFile, all: &[SeriesKey]) {
    w.select_family(&LATENCY_SECONDS);
    let mut longest = Vec::new();
    for measure in Measure::ALL {
        let mut merged = histograms::merge_latencies_by_key(file, measure, |op, node| {
            Some((op.to_string(), node.to_string()))
        });
        merged.retain(|_, latencies| !latencies.histogram.is_empty());
        for &(op, node) in all.iter().filter(|it| !merged.contains_key(&(it.0.into(), it.1.into())))
        {
            let labels = [("op", op), ("node", node), ("measure", measure.name())];
            w.write_histogram(&labels, &new_latency_histogram(), 0.0);
        }
        for ((op, node), merged) in merged {
            let labels =
                [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
            w.write_histogram(&labels, &merged.histogram, merged.sum_us);
            longest.push((op, node, measure, merged.max_us));
        }
    }
    w.select_family(&LATENCY_MAX_SECONDS);
    for (op, node, measure, max_us) in &longest {
        let labels = [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
        w.write_sample(&labels, *max_us as f64 / 1e6);
    }
}

fn write_timeout_counters(w: &mut OpenMetricsWriter, file: &RunFile, all: &[SeriesKey]) {
    let keys = all.iter().flat_map(|&(op, node)| Measure::ALL.map(|it| (op, node, it.name())));
    let mut given_up = BTreeMap::from_iter(keys.map(|key| (key, 0_u64)));
    for entry in &file.censored {
        let key = (entry.op.as_str(), entry.node.as_str(), entry.measure.name());
        let sum = given_up.entry(key).or_default();
        *sum = sum.saturating_add(entry.count);
    }
    if !given_up.is_empty() {
        w.select_family(&LATENCY_GIVEN_UP);
        for ((op, node, measure), n) in given_up {
            let labels = [("op", op), ("node", node), ("measure", measure)];
            w.write_sample(&labels, n as f64);
        }
    }
}

fn write_latency_breakdown(w: &mut OpenMetricsWriter, file: &RunFile, all: &[SeriesKey]) {
    let mut sums = zeros::<[u64; 5]>(all);
    for entry in &file.parts {
        let s = &entry.sums;
        let parts = [s.wait_us, s.redirect_us, s.browser_us, s.service_us, s.page_us];
        let sum = sums.entry((entry.op.as_str(), entry.node.as_str())).or_default();
        sum.iter_mut().zip(parts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    if sums.is_empty() {
        return;
    }
    w.select_family(&RESPONSE_PART_SECONDS);
    for ((op, node), parts) in &sums {
        for (part, us) in ["wait", "redirect", "browser", "service", "page"].into_iter().zip(parts)
        {
            let labels = [("op", *op), ("node", *node), ("part", part)];
            w.write_sample(&labels, *us as f64 / 1e6);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_label_values_and_formats_floats() {
        assert_eq!(escape_label_value("a\"b\\c\nd"), "a\\\"b\\\\c\\nd");
        assert_eq!(
            [1e15, 0.0001, f64::NAN, f64::INFINITY].map(format_float)[1..],
            ["0.0001", "NaN", "+Inf"]
        );
    }
}

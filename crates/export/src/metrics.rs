//! Exports a run as OpenMetrics text (version 1.0): counters of requests and histograms of
//! latencies, in seconds and bytes. The timestamp is the end of the run.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use fwit_quantities::sample::{Measure, Outcome};
use fwit_report::experiment::benchmark::Benchmark;
use fwit_report::experiment::view::MetricUnit;
use fwit_report::run::view::HealthVerdict;
use fwit_run::wire::{CountsFile, RunFile};
use hdrhistogram::Histogram;

use crate::histograms::{self, Answers};
use crate::when;

/// Name, type, labels and help of each metric. A name ends with its unit.
pub const FAMILIES: [[&str; 4]; 16] = [
    ["fwit_run", "info", "id, name, started_at, dialect, fwit, tool", "The run."],
    ["fwit_measured_seconds", "gauge", "", "Length of the measured window."],
    ["fwit_warmup_seconds", "gauge", "", "Length of the warm-up."],
    ["fwit_requests", "counter", "op, node, outcome", "Requests in the measured window."],
    ["fwit_requests_redirected", "counter", "op, node", "Requests that were redirected."],
    ["fwit_latency_seconds", "histogram", "op, node, measure", "Latencies of answers."],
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
    ["fwit_requests_in_flight", "gauge", "", "Mean number of requests in flight."],
    ["fwit_requests_waiting", "gauge", "", "Mean number of requests that wait for a connection."],
    ["fwit_health", "stateset", "fwit_health", "Whether fwit trusts its numbers."],
    ["fwit_threshold_passed", "gauge", "threshold", "1 if the threshold holds."],
    ["fwit_events", "counter", "node, event", "Received, lost, duplicate and reordered events."],
    ["fwit_node_memory_max_bytes", "gauge", "node", "Most resident memory that a node reported."],
    ["fwit_benchmark", "gauge", "number", "Latest numbers of `ab --load`; times in seconds."],
];

/// Upper bounds of the buckets, µs: 1, 2 and 5 in each decade. Prometheus interpolates between
/// them.
const BOUNDS_US: [u64; 19] = [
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

/// The labels of a sample: names and values.
type Labels<'a> = Vec<(&'a str, &'a str)>;

pub(crate) fn text(file: &RunFile) -> String {
    let mut w = Writer { at: timestamp(file), ..Writer::default() };
    run(&mut w, file);
    w.finish()
}

/// Runs for a scrape, without timestamps. A name that is not empty becomes the label `variant`.
pub fn of_runs(runs: &[(String, RunFile)]) -> String {
    let mut w = Writer::default();
    for (variant, file) in runs {
        w.variant.clone_from(variant);
        run(&mut w, file);
    }
    w.finish()
}

/// The latest numbers of each variant of a benchmark, for a scrape.
pub fn of_benchmark(variants: &[String], benchmark: &Benchmark) -> String {
    let mut w = Writer::default();
    w.family("fwit_benchmark");
    for (i, variant) in (0..).zip(variants) {
        w.variant.clone_from(variant);
        let latest = benchmark.periods.iter().rfind(|period| period.variant == i);
        for (number, value) in
            benchmark.numbers.iter().zip(latest.iter().flat_map(|period| &period.values))
        {
            let scale = if number.unit == MetricUnit::Micros { 1e6 } else { 1.0 };
            if let Some(value) = value {
                w.sample("fwit_benchmark", &vec![("number", &number.name)], value / scale);
            }
        }
    }
    w.finish()
}

fn run(w: &mut Writer, file: &RunFile) {
    let text = |label: &str| file.environment.get(label).map_or_else(String::new, Clone::clone);
    let fwit = text("fwit");
    w.family("fwit_run");
    w.sample(
        "fwit_run_info",
        &vec![
            ("id", &file.id),
            ("name", &file.name),
            ("started_at", &file.started_at),
            ("dialect", &file.plan.cluster.protocol),
            ("fwit", &fwit),
            ("tool", file.source.as_ref().map_or("fwit", |s| &s.tool)),
        ],
        1.0,
    );
    w.gauge("fwit_measured_seconds", file.window.measured_s);
    w.gauge("fwit_warmup_seconds", file.window.warmup_s);
    requests(w, file);
    latencies(w, file);
    parts(w, file);
    w.gauge("fwit_requests_in_flight", file.concurrency.effective);
    w.gauge("fwit_requests_waiting", file.concurrency.waiting);
    if file.source.is_none() {
        health(w, file);
    }
    if !file.thresholds.is_empty() {
        w.family("fwit_threshold_passed");
        // A plan may have the same threshold twice, but each sample must be unique.
        let judged: BTreeMap<&str, bool> =
            file.thresholds.iter().filter_map(|t| Some((t.text.as_str(), t.pass?))).collect();
        for (name, pass) in judged {
            w.sample(
                "fwit_threshold_passed",
                &vec![("threshold", name)],
                f64::from(u8::from(pass)),
            );
        }
    }
    events(w, file);
    memory(w, file);
}

/// The end of the run, seconds since 1970. `None` if the file does not have it.
fn timestamp(file: &RunFile) -> Option<f64> {
    when::started_s(&file.finished_at)
}

fn requests(w: &mut Writer, file: &RunFile) {
    w.family("fwit_requests");
    let mut counts: BTreeMap<(&str, &str), [u64; Outcome::COUNT]> = BTreeMap::new();
    let mut redirected: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let add = |sum: &mut [u64; Outcome::COUNT], counts: &CountsFile| {
        let both = sum.iter_mut().zip(counts.outcomes());
        both.for_each(|(a, b)| *a = a.saturating_add(b));
    };
    for entry in &file.counts {
        let key = (entry.op.as_str(), entry.node.as_str());
        add(counts.entry(key).or_default(), &entry.counts);
        let sum = redirected.entry(key).or_default();
        *sum = sum.saturating_add(entry.redirected);
    }
    for ((op, node), sums) in &counts {
        for (outcome, n) in Outcome::ALL.into_iter().zip(sums).filter(|(_, n)| **n > 0) {
            let labels = vec![("op", *op), ("node", *node), ("outcome", outcome.name())];
            w.sample("fwit_requests_total", &labels, *n as f64);
        }
    }
    w.family("fwit_requests_redirected");
    for ((op, node), n) in &redirected {
        w.sample("fwit_requests_redirected_total", &vec![("op", *op), ("node", *node)], *n as f64);
    }
}

fn latencies(w: &mut Writer, file: &RunFile) {
    w.family("fwit_latency_seconds");
    let mut longest = Vec::new();
    for measure in Measure::ALL {
        let all =
            histograms::by(file, measure, |op, node| Some((op.to_string(), node.to_string())));
        for ((op, node), answers) in all.into_iter().filter(|(_, a)| !a.histogram.is_empty()) {
            let labels: Labels = vec![("op", &op), ("node", &node), ("measure", measure.name())];
            histogram(w, &labels, &answers);
            longest.push((op, node, measure, answers.max_us));
        }
    }
    w.family("fwit_latency_max_seconds");
    for (op, node, measure, max_us) in &longest {
        let labels: Labels = vec![("op", op), ("node", node), ("measure", measure.name())];
        w.sample("fwit_latency_max_seconds", &labels, *max_us as f64 / 1e6);
    }
    let mut given_up: BTreeMap<(&str, &str, &str), u64> = BTreeMap::new();
    for entry in &file.censored {
        let key = (entry.op.as_str(), entry.node.as_str(), entry.measure.name());
        let sum = given_up.entry(key).or_default();
        *sum = sum.saturating_add(entry.count);
    }
    if !given_up.is_empty() {
        w.family("fwit_latency_given_up");
        for ((op, node, measure), n) in given_up {
            let labels = vec![("op", op), ("node", node), ("measure", measure)];
            w.sample("fwit_latency_given_up_total", &labels, n as f64);
        }
    }
}

fn histogram(w: &mut Writer, labels: &Labels, answers: &Answers) {
    let h: &Histogram<u64> = &answers.histogram;
    let mut below = 0;
    for bound in BOUNDS_US {
        // Values in the same bucket as the bound are counted as below it, which is wrong by at most
        // 0.1 %.
        below = h.count_between(0, bound).max(below);
        let le = bound as f64 / 1e6;
        // Includes bounds above the longest latency, so that all series have the same ones and can
        // be summed.
        w.bucket(labels, &float(le), below);
    }
    w.bucket(labels, "+Inf", h.len());
    w.sample("fwit_latency_seconds_count", labels, h.len() as f64);
    w.sample("fwit_latency_seconds_sum", labels, answers.sum_us / 1e6);
}

fn parts(w: &mut Writer, file: &RunFile) {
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
    w.family(name);
    for ((op, node), parts) in &sums {
        for (part, us) in ["wait", "redirect", "browser", "service", "page"].into_iter().zip(parts)
        {
            let labels = vec![("op", *op), ("node", *node), ("part", part)];
            w.sample("fwit_response_part_seconds_total", &labels, *us as f64 / 1e6);
        }
    }
}

fn health(w: &mut Writer, file: &RunFile) {
    w.family("fwit_health");
    for verdict in [
        HealthVerdict::Healthy,
        HealthVerdict::Doubtful,
        HealthVerdict::ClientLimited,
        HealthVerdict::NotJudged,
    ] {
        let is = f64::from(u8::from(verdict == file.health.verdict));
        w.sample("fwit_health", &vec![("fwit_health", verdict.name())], is);
    }
}

fn events(w: &mut Writer, file: &RunFile) {
    let list = &file.subscribers.list;
    if list.is_empty() {
        return;
    }
    w.family("fwit_events");
    let mut sums: BTreeMap<&str, [u64; 4]> = BTreeMap::new();
    for s in list {
        let sum = sums.entry(s.node.as_str()).or_default();
        let counts = [s.received, s.lost, s.duplicates, s.reordered];
        sum.iter_mut().zip(counts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    for (node, counts) in sums {
        for (what, n) in ["received", "lost", "duplicate", "reordered"].into_iter().zip(counts) {
            w.sample("fwit_events_total", &vec![("node", node), ("event", what)], n as f64);
        }
    }
}

fn memory(w: &mut Writer, file: &RunFile) {
    let mut largest: BTreeMap<&str, f64> = BTreeMap::new();
    for node in file.vitals.iter().flat_map(|vitals| &vitals.nodes) {
        let most = node.memory_bytes.iter().flatten().copied().reduce(f64::max);
        largest.extend(most.map(|most| (node.node.as_str(), most)));
    }
    if largest.is_empty() {
        return;
    }
    let name = "fwit_node_memory_max_bytes";
    w.family(name);
    for (node, most) in largest {
        w.sample(name, &vec![("node", node)], most);
    }
}

/// Collects samples by family, because the samples of a family must be adjacent.
#[derive(Default)]
struct Writer {
    /// The name and the text of each family.
    families: Vec<(String, String)>,
    /// The index of the family that samples are added to.
    current: usize,
    variant: String,
    /// The time of all samples, s since 1970.
    at: Option<f64>,
}

impl Writer {
    /// `name` is one of [`FAMILIES`].
    fn family(&mut self, name: &str) {
        self.current = self.families.iter().take_while(|(known, _)| known != name).count();
        if self.current == self.families.len()
            && let Some([_, kind, _, help]) = FAMILIES.iter().find(|family| family[0] == name)
        {
            let unit = ["seconds", "bytes"].into_iter().find(|unit| name.ends_with(unit));
            let unit = unit.map(|unit| format!("# UNIT {name} {unit}\n")).unwrap_or_default();
            self.families
                .push((name.into(), format!("# TYPE {name} {kind}\n{unit}# HELP {name} {help}\n")));
        }
    }

    fn finish(self) -> String {
        self.families.into_iter().map(|(_, text)| text).collect::<String>() + "# EOF\n"
    }

    fn gauge(&mut self, name: &str, value: f64) {
        self.family(name);
        self.sample(name, &Vec::new(), value);
    }

    fn bucket(&mut self, labels: &Labels, le: &str, n: u64) {
        let mut all = labels.clone();
        all.push(("le", le));
        self.sample("fwit_latency_seconds_bucket", &all, n as f64);
    }

    fn sample(&mut self, name: &str, labels: &Labels, value: f64) {
        let variant = (!self.variant.is_empty()).then_some(("variant", self.variant.as_str()));
        let labels = labels
            .iter()
            .chain(&variant)
            .map(|(label, text)| format!("{label}=\"{}\"", escaped(text)));
        let labels = labels.collect::<Vec<_>>().join(",");
        let labels = if labels.is_empty() { labels } else { format!("{{{labels}}}") };
        let at = self.at.map(|at| format!(" {at:.3}")).unwrap_or_default();
        if let Some((_, out)) = self.families.get_mut(self.current) {
            let _ = writeln!(out, "{name}{labels} {}{at}", float(value));
        }
    }
}

/// Escapes backslash, quote and line feed in a label's value.
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', " ")
}

fn float(value: f64) -> String {
    if value.is_nan() {
        "NaN".into()
    } else if value.is_infinite() {
        if value > 0.0 { "+Inf".into() } else { "-Inf".into() }
    } else {
        value.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_labels_stay_within_their_quotes() {
        assert_eq!(escaped("a\"b\\c\nd"), "a\\\"b\\\\c\\nd");
        assert_eq!(
            [1e15, 0.0001, f64::NAN, f64::INFINITY].map(float)[1..],
            ["0.0001", "NaN", "+Inf"]
        );
    }
}

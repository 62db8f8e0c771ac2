//! Stores the nodes' own metrics, round by round.

use fwit_plan::protocol::DEFAULT_SERVER_METRIC_NAMES;
use fwit_quantities::units::Micros;

/// A node that has never responded is no longer scraped after this many failures.
const MAX_SCRAPE_FAILURES: u32 = 3;
/// Maximum number of stored rounds. Beyond it, every other one is removed.
const MAX_ROUNDS: usize = 2_000;

/// The values of one node in one round, in the order of [`DEFAULT_SERVER_METRIC_NAMES`]: CPU
/// seconds so far, resident bytes, tasks (threads or goroutines), open files. NaN if a value is
/// missing.
pub type ServerMetricValues = [f64; DEFAULT_SERVER_METRIC_NAMES.len()];

/// The values of one node, with their time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ServerMetricsSample {
    /// When the response arrived.
    pub at: Micros,
    pub values: ServerMetricValues,
}

impl ServerMetricsSample {
    pub fn cpu_seconds(&self) -> f64 {
        let [seconds, _, _, _] = self.values;
        seconds
    }

    pub fn memory_bytes(&self) -> f64 {
        let [_, bytes, _, _] = self.values;
        bytes
    }

    pub fn tasks(&self) -> f64 {
        let [_, _, tasks, _] = self.values;
        tasks
    }

    pub fn open_files(&self) -> f64 {
        let [_, _, _, files] = self.values;
        files
    }
}

/// The server metrics of all nodes, by scrape round.
#[derive(Clone, Debug, Default)]
pub struct ServerMetricsLog {
    /// When each round began.
    rounds: Vec<Micros>,
    nodes: Vec<NodeScrapes>,
}

#[derive(Clone, Debug, Default)]
struct NodeScrapes {
    /// One per round.
    readings: Vec<Option<ServerMetricsSample>>,
    consecutive_failures: u32,
    has_responded: bool,
}

/// Keeps the first, the third, and so on.
fn remove_every_other<T>(list: &mut Vec<T>) {
    let mut is_kept = false;
    list.retain(|_| {
        is_kept = !is_kept;
        is_kept
    });
}

impl ServerMetricsLog {
    /// Adds a round of readings.
    pub(super) fn add_scrape_round(
        &mut self,
        at: Micros,
        readings: &[(u16, Option<ServerMetricsSample>)],
    ) {
        if self.rounds.len() >= MAX_ROUNDS {
            remove_every_other(&mut self.rounds);
            for node in &mut self.nodes {
                remove_every_other(&mut node.readings);
            }
        }

        let round = self.rounds.len();
        self.rounds.push(at);
        for (node, reading) in readings {
            let index = usize::from(*node);
            if self.nodes.len() <= index {
                self.nodes.resize(index + 1, NodeScrapes::default());
            }
            let node = &mut self.nodes[index];
            node.readings.resize(round, None);
            node.readings.push(*reading);
            if reading.is_some() {
                node.has_responded = true;
                node.consecutive_failures = 0;
            } else {
                node.consecutive_failures += 1;
            }
        }
    }

    /// Whether to scrape a node again. If it has responded before, it may only be down for a while.
    pub(super) fn should_scrape(&self, node: u16) -> bool {
        let Some(node) = self.nodes.get(usize::from(node)) else { return true };
        node.has_responded || node.consecutive_failures < MAX_SCRAPE_FAILURES
    }

    /// When each round began.
    pub fn round_start_times(&self) -> &[Micros] {
        &self.rounds
    }

    /// The readings of each node, one per round. Nodes without any readings are omitted.
    pub fn samples_by_node(&self) -> impl Iterator<Item = (u16, &[Option<ServerMetricsSample>])> {
        let all = (0..).zip(self.nodes.iter().map(|node| node.readings.as_slice()));
        all.filter(|(_, readings)| readings.iter().any(Option::is_some))
    }

    /// Removes all readings from before the load.
    pub(crate) fn clear(&mut self) {
        *self = ServerMetricsLog::default();
    }
}

/// Reads the text format of Prometheus:
/// <https://prometheus.io/docs/instrumenting/exposition_formats/>. Gauges and counters in
/// OpenMetrics have the same format.
///
/// Reads the metrics with these names from a node's text. Values with the same name and different
/// labels are added up. `None` if the text has none of the names.
pub(super) fn parse_prometheus_metrics(
    text: &str,
    names: &[&str; DEFAULT_SERVER_METRIC_NAMES.len()],
) -> Option<ServerMetricValues> {
    let mut found = [f64::NAN; DEFAULT_SERVER_METRIC_NAMES.len()];
    for line in text.lines() {
        let end = line.find(['{', ' ', '\t']).unwrap_or(line.len());
        let (name, rest) = line.split_at(end);
        let Some(index) = names.iter().position(|candidate| *candidate == name) else { continue };
        // The value is after the labels, whose text can contain any character.
        let rest = if rest.starts_with('{') { skip_labels(rest) } else { rest };
        let value = rest.split_whitespace().next().and_then(|v| v.parse::<f64>().ok());
        if let Some(value) = value.filter(|v| v.is_finite() && *v >= 0.0) {
            found[index] = if found[index].is_nan() { value } else { found[index] + value };
        }
    }
    found.iter().any(|v| !v.is_nan()).then_some(found)
}

fn skip_labels(text: &str) -> &str {
    let mut quoted = false;
    let mut escaped = false;
    for (i, c) in text.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' if quoted => escaped = true,
            '"' => quoted = !quoted,
            '}' if !quoted => return &text[i + 1..],
            _ => {}
        }
    }
    ""
}

#[cfg(test)]
mod tests {
    use super::*;

    const METRIC_NAMES: [&str; 4] =
        ["process_cpu_seconds_total", "memory", "go_goroutines", "files"];

    #[test]
    fn gauges_and_counters_are_found_among_others() {
        let text = "# HELP memory bytes\n# TYPE memory gauge\nmemory{a=\"x} 9\",b=\"\\\"\"} 1e3\n\
                    memory{a=\"y\"} 24 1700000000\nmemory_total 7\nprocess_cpu_seconds_total 1.25\n\
                    go_goroutines NaN\nlong{";
        let found = parse_prometheus_metrics(text, &METRIC_NAMES).unwrap();
        assert_eq!((found[0], found[1]), (1.25, 1_024.0));
        assert!(found[2].is_nan() && found[3].is_nan());
        assert_eq!(parse_prometheus_metrics("other 1\nmemory{", &METRIC_NAMES), None);
        assert_eq!(parse_prometheus_metrics("", &METRIC_NAMES), None);
    }

    #[test]
    fn rounds_stay_aligned_with_missing_samples_and_after_thinning() {
        let mut vitals = ServerMetricsLog::default();
        let reading = |at| Some(ServerMetricsSample { at: Micros(at), values: [1.0; 4] });
        vitals.add_scrape_round(Micros(1), &[(0, reading(1)), (1, None), (2, None)]);
        vitals.add_scrape_round(Micros(2), &[(1, reading(2))]);
        vitals.add_scrape_round(Micros(3), &[(0, reading(3)), (1, None), (2, None)]);
        let nodes: Vec<_> = vitals.samples_by_node().map(|(n, list)| (n, list.len())).collect();
        assert_eq!(nodes, [(0, 3), (1, 3)]);
        assert!(vitals.should_scrape(1) && vitals.nodes[0].readings[1].is_none());
        for i in 4..3_000 {
            vitals.add_scrape_round(Micros(i), &[(0, reading(i)), (1, None), (2, None)]);
        }
        assert!(vitals.round_start_times().len() <= MAX_ROUNDS);
        assert_eq!(vitals.nodes[0].readings.len(), vitals.round_start_times().len());
        // A node that has responded once is scraped again. One that never has is not.
        assert!(
            vitals.should_scrape(1)
                && !vitals.should_scrape(2)
                && vitals.round_start_times().is_sorted()
        );
    }
}

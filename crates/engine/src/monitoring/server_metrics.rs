//! Stores the nodes' own metrics, round by round.

use fwit_plan::protocol::MetricReading;
use fwit_quantities::units::Micros;

/// A node that has never responded is no longer scraped after this many failures.
const MAX_SCRAPE_FAILURES: u32 = 3;
/// Maximum number of stored rounds. Beyond it, every other one is removed.
const MAX_ROUNDS: usize = 2_000;

/// The values of one node, with their time.
#[derive(Clone, Debug, PartialEq)]
pub struct ServerMetricsSample {
    /// When the response arrived.
    pub at: Micros,
    /// One for each of the protocol's selectors. `None` if the node does not report it.
    pub values: Vec<Option<MetricReading>>,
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
            node.readings.push(reading.clone());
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_stay_aligned_with_missing_samples_and_after_thinning() {
        let mut vitals = ServerMetricsLog::default();
        let reading = |at| Some(ServerMetricsSample { at: Micros(at), values: Vec::new() });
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

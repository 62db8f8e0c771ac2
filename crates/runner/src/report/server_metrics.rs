//! Turns the scraped readings of the nodes into the series of a run file.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::monitoring::server_metrics::ServerMetricsSample;
use fwit_plan::protocol::{PROCESS_METRIC_COUNT, Protocol};
use fwit_quantities::units::Micros;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::server_metrics::{NamedMetricSeries, NodeMetricSeries, ServerMetrics};

/// The server metrics of a run, up to `to` at the latest; `None` if no node reported any.
pub(super) fn collect_server_metrics<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Option<ServerMetrics> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let metrics = shared.recording.server_metrics.borrow();
    let rounds = metrics.round_start_times();
    let finished = rounds.iter().take_while(|at| **at <= to);
    let t_s = Vec::from_iter(finished.map(|at| round_to_three_decimals(at.since(start).as_secs())));
    let mut nodes = Vec::new();
    for (node, samples) in metrics.samples_by_node() {
        let by_round =
            NodeSamples((0..t_s.len()).map(|round| samples.get(round)?.as_ref()).collect());
        nodes.push(by_round.to_series(shared.routing.node_name(node), &shared.protocol));
    }
    (!nodes.is_empty()).then_some(ServerMetrics { t_s, nodes })
}

/// One for each round. `None` if the node did not respond.
struct NodeSamples<'a>(Vec<Option<&'a ServerMetricsSample>>);

impl NodeSamples<'_> {
    fn to_series(&self, node: String, protocol: &Protocol) -> NodeMetricSeries {
        let further = (PROCESS_METRIC_COUNT..).zip(protocol.further_metric_names());
        let metrics = further.filter_map(|(index, name)| {
            let is_counter =
                self.0.iter().flatten().find_map(|sample| sample.values[index])?.is_counter;
            let values = if is_counter { self.rates(index) } else { self.levels(index) };
            Some(NamedMetricSeries { name: name.clone(), is_counter, values })
        });
        // Some exporters write -1 for an amount that they don't know.
        let amounts = |index| self.levels(index).into_iter().map(|it| it.filter(|it| *it >= 0.0));
        let [memory_bytes, tasks, open_files] = [1, 2, 3].map(|index| amounts(index).collect());
        NodeMetricSeries {
            node,
            cpu: self.rates(0),
            memory_bytes,
            tasks,
            open_files,
            metrics: metrics.collect(),
        }
    }

    fn levels(&self, metric: usize) -> Vec<Option<f64>> {
        self.0.iter().map(|sample| Some((*sample)?.values[metric]?.value)).collect()
    }

    /// The increase per second since the previous reading.
    fn rates(&self, metric: usize) -> Vec<Option<f64>> {
        let mut previous = None;
        let rate = |sample: &Option<&ServerMetricsSample>| {
            let (at, value) = ((*sample)?.at, (*sample)?.values[metric]?.value);
            let (at_before, before) = previous.replace((at, value))?;
            let rate = (value - before) / at.since(at_before).as_secs();
            // The counters of a restarted node begin again at 0.
            format!("{rate:.4e}").parse().ok().filter(|rate: &f64| rate.is_finite() && *rate >= 0.0)
        };
        self.0.iter().map(rate).collect()
    }
}

//! What a run has cost the nodes, by the metrics that they report about themselves.

use fwit_quantities::statistic::NodeStatistic;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::server_metrics::{NamedMetricSeries, NodeMetricSeries};

use super::view::RunView;

#[derive(Clone, Debug, PartialEq)]
pub struct NodeFigure {
    pub statistic: NodeStatistic,
    /// With its unit, if fwit knows that: `peer bytes per request`.
    pub name: String,
    pub value: f64,
}

/// The readings of a run's measured time.
#[derive(Clone, Copy, Debug)]
pub struct NodeCosts<'a> {
    file: &'a RunFile,
    t_s: &'a [f64],
    nodes: &'a [NodeMetricSeries],
}

impl<'a> NodeCosts<'a> {
    pub fn new(file: &'a RunFile) -> NodeCosts<'a> {
        let (t_s, nodes) =
            file.vitals.as_ref().map_or((&[][..], &[][..]), |it| (&it.t_s, &it.nodes));
        NodeCosts { file, t_s, nodes }
    }

    /// Those that were measured.
    pub fn figures_of_run(run: &RunView) -> Vec<NodeFigure> {
        NodeCosts::new(&run.file).figures(run.total.successes().saturating_add(run.total.errors()))
    }

    /// For a file with its counts, which that of a view lacks.
    pub fn figures_of_file(file: &RunFile) -> Vec<NodeFigure> {
        let ended: OutcomeCounts = file.totals.values().sum();
        NodeCosts::new(file).figures(ended.successes().saturating_add(ended.errors()))
    }

    fn figures(self, requests: u64) -> Vec<NodeFigure> {
        use NodeStatistic::{
            BusiestCpu, CpuPerRequest, LargestMemory, Max, Mean, PerRequest, PerSecond,
        };
        let requests_per_s = requests as f64 / self.file.window.measured_s;
        let mut figures = Vec::new();
        let mut add = |statistic, name: String, value: Option<f64>| {
            figures.extend(value.filter(|it| it.is_finite()).map(|value| NodeFigure {
                statistic,
                name,
                value,
            }));
        };
        let sum = |values: &[f64]| values.iter().copied().reduce(|a, b| a + b);
        let max = |values: &[f64]| values.iter().copied().reduce(f64::max);

        let cores = Vec::from_iter(self.nodes.iter().filter_map(|node| self.mean_rate(&node.cpu)));
        add(BusiestCpu, "CPU of the busiest node (cores)".into(), max(&cores));
        add(
            CpuPerRequest,
            "CPU per request (µs)".into(),
            sum(&cores).map(|all| 1e6 * all / requests_per_s),
        );
        let bytes =
            Vec::from_iter(self.nodes.iter().flat_map(|node| self.levels(&node.memory_bytes)));
        add(
            LargestMemory,
            "memory of the largest node (MB)".into(),
            max(&bytes).map(|it| it / 1e6),
        );

        for NamedMetricSeries { name, is_counter, .. } in self.further_metrics() {
            let of_nodes =
                self.nodes.iter().flat_map(|node| &node.metrics).filter(|it| it.name == *name);
            if *is_counter {
                let rate =
                    sum(&Vec::from_iter(of_nodes.filter_map(|it| self.mean_rate(&it.values))));
                add(PerSecond, format!("{name} per second"), rate);
                add(PerRequest, format!("{name} per request"), rate.map(|it| it / requests_per_s));
            } else {
                let levels = Vec::from_iter(of_nodes.flat_map(|it| self.levels(&it.values)));
                add(Mean, format!("mean {name}"), sum(&levels).map(|it| it / levels.len() as f64));
                add(Max, format!("highest {name}"), max(&levels));
            }
        }
        figures
    }

    /// For each name, the first series that a node has.
    pub fn further_metrics(self) -> Vec<&'a NamedMetricSeries> {
        let mut series = Vec::from_iter(self.nodes.iter().flat_map(|node| &node.metrics));
        series.sort_by_key(|it| &it.name);
        series.dedup_by_key(|it| &it.name);
        series
    }

    /// The mean number of cores that a node has used.
    pub fn cores_of(self, node: &str) -> Option<f64> {
        self.mean_rate(&self.nodes.iter().find(|series| series.node == node)?.cpu)
    }

    /// The last reading of memory divided by the first, at the node where that is highest.
    pub fn memory_growth(self) -> Option<f64> {
        let growth =
            |node: &NodeMetricSeries| match Vec::from_iter(self.levels(&node.memory_bytes))[..] {
                [first, .., last] if first > 0.0 => Some(last / first),
                _ => None,
            };
        self.nodes.iter().filter_map(growth).reduce(f64::max)
    }

    fn measured_s(self) -> std::ops::RangeInclusive<f64> {
        let window = self.file.window;
        window.warmup_s..=window.warmup_s + window.measured_s
    }

    fn levels(self, values: &[Option<f64>]) -> impl Iterator<Item = f64> {
        let readings = self.t_s.iter().zip(values);
        readings
            .filter(move |(t_s, _)| self.measured_s().contains(t_s))
            .filter_map(|(_, value)| *value)
    }

    /// Each rate counts by how much of the measured time it covers. After rounds in which the node did
    /// not respond, it covers those too.
    fn mean_rate(self, rates: &[Option<f64>]) -> Option<f64> {
        let (start_s, end_s) = self.measured_s().into_inner();
        let mut previous_s = *self.t_s.first()?;
        let (mut sum, mut covered_s) = (0.0, 0.0);
        for (t_s, rate) in self.t_s.iter().zip(rates) {
            let Some(rate) = rate else { continue };
            let length_s = (t_s.min(end_s) - previous_s.max(start_s)).max(0.0);
            sum += rate * length_s;
            covered_s += length_s;
            previous_s = *t_s;
        }
        (covered_s > 0.0).then(|| sum / covered_s)
    }
}

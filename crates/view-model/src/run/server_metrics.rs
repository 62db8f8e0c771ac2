//! The charts and the figures of the metrics that the nodes report about themselves.

use fwit_analysis::run::node_costs::NodeCosts;
use fwit_analysis::run::view::{NamedMetricSeries, NodeMetricSeries, RunFile, ServerMetrics};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineChart;
use fwit_chart::number::AxisQuantity;

use crate::charts::timeline_marks::TimelineMarks;
use crate::charts::{OptionalChart, some_chart};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum ServerMetric<'a> {
    /// CPU cores in use.
    Cpu,
    /// Resident memory.
    Memory,
    /// Threads or goroutines.
    Tasks,
    OpenFiles,
    /// With the series of one of the nodes.
    Further(&'a NamedMetricSeries),
}

impl ServerMetric<'_> {
    /// In the order of the view.
    pub fn list(file: &RunFile) -> Vec<ServerMetric<'_>> {
        let further = NodeCosts::new(file).further_metrics().into_iter().map(ServerMetric::Further);
        [ServerMetric::Cpu, ServerMetric::Memory, ServerMetric::Tasks, ServerMetric::OpenFiles]
            .into_iter()
            .chain(further)
            .collect()
    }

    fn node_values(self, node: &NodeMetricSeries) -> &[Option<f64>] {
        match self {
            ServerMetric::Cpu => &node.cpu,
            ServerMetric::Memory => &node.memory_bytes,
            ServerMetric::Tasks => &node.tasks,
            ServerMetric::OpenFiles => &node.open_files,
            ServerMetric::Further(metric) => {
                node.metrics.iter().find(|it| it.name == metric.name).map_or(&[], |it| &it.values)
            }
        }
    }

    fn chart_title(self) -> String {
        let name = match self {
            ServerMetric::Cpu => "CPU",
            ServerMetric::Memory => "Memory",
            ServerMetric::Tasks => "Threads or goroutines",
            ServerMetric::OpenFiles => "Open files and sockets",
            ServerMetric::Further(metric) => &metric.name,
        };
        format!("{name} by node")
    }

    fn unit(self) -> &'static str {
        match self {
            ServerMetric::Cpu => "cores",
            ServerMetric::Memory => "MB",
            ServerMetric::Tasks => "tasks",
            ServerMetric::OpenFiles => "files",
            ServerMetric::Further(metric) if metric.is_counter => "per second",
            ServerMetric::Further(_) => "",
        }
    }

    /// In its unit, without the first `skipped` readings.
    fn shown_values(
        self,
        node: &NodeMetricSeries,
        skipped: usize,
    ) -> impl Iterator<Item = Option<f64>> {
        let scale = if self == ServerMetric::Memory { 1e-6 } else { 1.0 };
        self.node_values(node).iter().skip(skipped).map(move |value| value.map(|it| it * scale))
    }

    /// With its unit.
    pub fn label(self) -> String {
        match self {
            ServerMetric::Cpu => "CPU, cores".into(),
            ServerMetric::Memory => "memory, MB".into(),
            ServerMetric::Tasks => "threads or goroutines".into(),
            ServerMetric::OpenFiles => "open files and sockets".into(),
            ServerMetric::Further(metric) if metric.is_counter => {
                format!("{} per second", metric.name)
            }
            ServerMetric::Further(metric) => metric.name.clone(),
        }
    }
}

fn first_shown_reading(vitals: &ServerMetrics, marks: TimelineMarks) -> usize {
    vitals.t_s.partition_point(|t_s| *t_s < f64::from(marks.from_s))
}

/// The first, the last and the highest value of each line in the charts, with its node.
pub(crate) fn summarize_server_metrics<'a>(
    file: &'a RunFile,
    marks: TimelineMarks,
) -> Vec<(ServerMetric<'a>, &'a str, [f64; 3])> {
    let Some(vitals) = &file.vitals else { return Vec::new() };
    let skipped = first_shown_reading(vitals, marks);
    let summarize = |metric: ServerMetric<'a>, node: &'a NodeMetricSeries| {
        let values = Vec::from_iter(metric.shown_values(node, skipped).flatten());
        let highest = values.iter().copied().reduce(f64::max)?;
        Some((metric, node.node.as_str(), [*values.first()?, *values.last()?, highest]))
    };
    let of_metric = |metric| vitals.nodes.iter().filter_map(move |node| summarize(metric, node));
    ServerMetric::list(file).into_iter().flat_map(of_metric).collect()
}

/// A metric over the time of a run. `None` if no node reports it.
pub(crate) fn server_metric_chart(
    vitals: Option<&ServerMetrics>,
    marks: TimelineMarks,
    metric: ServerMetric,
) -> Result<OptionalChart, ChartError> {
    let Some(vitals) = vitals else { return Ok(None) };
    if vitals.nodes.iter().all(|node| metric.node_values(node).iter().all(Option::is_none)) {
        return Ok(None);
    }
    let first = first_shown_reading(vitals, marks);
    let x = vitals.t_s.iter().skip(first).copied().collect();
    let time = marks.time_axis();
    let y_axis = ChartAxis::linear(metric.unit(), AxisQuantity::Plain);
    let mut chart = LineChart::new(&metric.chart_title(), time, y_axis, x)?
        .with_x_start(marks.from_s.into())
        .with_y_from_zero(true)
        .with_annotations(marks.to_time_annotations());
    for node in vitals.nodes.iter().filter(|node| !metric.node_values(node).is_empty()) {
        chart = chart.with_series_from_values(&node.node, metric.shown_values(node, first))?;
    }
    Ok(some_chart(chart))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn charts_only_reported_metrics() {
        let mut run = sample_run_view("a", 1.0);
        assert!(
            server_metric_chart(
                run.file.vitals.as_ref(),
                TimelineMarks::from_run(&run),
                ServerMetric::Cpu
            )
            .unwrap()
            .is_none()
        );
        let t_s: Vec<f64> = (0..40).map(f64::from).map(|i| 2.0 * i).collect();
        let n = t_s.len();
        let memory_bytes = t_s.iter().map(|t| Some(1e8 + 1e5 * t)).collect();
        let node = NodeMetricSeries {
            node: "n2".into(),
            cpu: vec![None; n],
            memory_bytes,
            tasks: vec![None; n],
            open_files: vec![Some(7.0); n],
            metrics: Vec::new(),
        };
        let vitals = ServerMetrics { t_s, nodes: vec![node] };
        run.file.vitals = Some(vitals);
        assert!(
            server_metric_chart(
                run.file.vitals.as_ref(),
                TimelineMarks::from_run(&run),
                ServerMetric::Cpu
            )
            .unwrap()
            .is_none()
        );
        let drawn = server_metric_chart(
            run.file.vitals.as_ref(),
            TimelineMarks::from_run(&run),
            ServerMetric::Memory,
        )
        .unwrap()
        .unwrap();
        assert_eq!(drawn.legend()[0].label, "n2");

        let marks = TimelineMarks { from_s: 10, ..TimelineMarks::from_run(&run) };
        let figures = summarize_server_metrics(&run.file, marks);
        let rounded = figures.into_iter().map(|(metric, _, all)| (metric, all.map(f64::round)));
        assert_eq!(
            Vec::from_iter(rounded),
            [(ServerMetric::Memory, [101.0, 108.0, 108.0]), (ServerMetric::OpenFiles, [7.0; 3])]
        );
    }
}

//! Charts over time of the metrics that the nodes report about themselves.

use fwit_analysis::run::view::{NodeMetricSeries, ServerMetrics};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineChart;
use fwit_chart::number::AxisQuantity;

use crate::charts::timeline_marks::TimelineMarks;
use crate::charts::{OptionalChart, some_chart};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServerMetric {
    /// CPU cores in use.
    Cpu,
    /// Resident memory.
    Memory,
    /// Threads or goroutines.
    Tasks,
    OpenFiles,
}

impl ServerMetric {
    /// All metrics, in the order of the view.
    pub const ALL: [ServerMetric; 4] =
        [ServerMetric::Cpu, ServerMetric::Memory, ServerMetric::Tasks, ServerMetric::OpenFiles];

    fn node_values(self, node: &NodeMetricSeries) -> &[Option<f64>] {
        match self {
            ServerMetric::Cpu => &node.cpu,
            ServerMetric::Memory => &node.memory_bytes,
            ServerMetric::Tasks => &node.tasks,
            ServerMetric::OpenFiles => &node.open_files,
        }
    }

    fn chart_title(self) -> &'static str {
        match self {
            ServerMetric::Cpu => "CPU by node",
            ServerMetric::Memory => "Memory by node",
            ServerMetric::Tasks => "Threads or goroutines by node",
            ServerMetric::OpenFiles => "Open files and sockets by node",
        }
    }

    fn y_axis(self) -> ChartAxis {
        match self {
            ServerMetric::Cpu => ChartAxis::linear("cores", AxisQuantity::Plain),
            ServerMetric::Memory => ChartAxis::linear("MB", AxisQuantity::Plain),
            ServerMetric::Tasks => ChartAxis::linear("tasks", AxisQuantity::Plain),
            ServerMetric::OpenFiles => ChartAxis::linear("files", AxisQuantity::Plain),
        }
    }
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
    let first = vitals.t_s.partition_point(|t_s| *t_s < f64::from(marks.from_s));
    let x = vitals.t_s.iter().skip(first).copied().collect();
    let time = marks.time_axis();
    let mut chart = LineChart::new(metric.chart_title(), time, metric.y_axis(), x)?
        .with_x_start(marks.from_s.into())
        .with_y_from_zero(true)
        .with_annotations(marks.to_time_annotations());
    let scale = if metric == ServerMetric::Memory { 1e-6 } else { 1.0 };
    for node in &vitals.nodes {
        let values = metric.node_values(node).iter().skip(first).map(|v| v.map(|v| v * scale));
        chart = chart.with_series_from_values(&node.node, values)?;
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
    }
}

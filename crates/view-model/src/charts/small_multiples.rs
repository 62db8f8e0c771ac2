//! Small multiples: the same small chart for each operation or each node, with the same axes.

use std::sync::Arc;

use fwit_analysis::run::view::{Measure, PerSecondView, RunView, StatsRow};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use super::time_series::{
    TimelineMarks, new_time_series_chart, p50_and_p99_us, without_partial_last_second,
};
use crate::charts::CurveGrouping;

/// Further charts start collapsed.
pub const MAX_EXPANDED_CHARTS: usize = 9;

/// What the small charts show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SmallMultiplesMetric {
    Latency,
    /// Successful and failed requests per second.
    Rate,
}

/// The small charts, slowest first.
#[derive(Clone, Default)]
#[allow(missing_debug_implementations, reason = "holds charts")]
pub struct SmallMultiples {
    /// One chart per operation or node, with its name as the title.
    pub charts: Vec<Arc<dyn Chart>>,
    /// All their series in one chart, used for the table.
    pub combined: Option<Arc<dyn Chart>>,
}

/// The data of one small chart: its name, its mean, and its lines.
struct SmallChartData<'a> {
    name: &'a str,
    mean_us: f64,
    lines: Vec<(&'static str, Vec<f64>)>,
}

/// Whether there are several operations or nodes with values over time.
pub fn has_small_multiples(run: &RunView, grouping: CurveGrouping) -> bool {
    match grouping {
        CurveGrouping::Operation => run.op_seconds.len() > 1,
        CurveGrouping::Node => run.node_seconds.len() > 1,
    }
}

/// Builds one chart per operation or node, all on the same scale.
///
/// # Errors
/// The seconds are not increasing, or a series covers different seconds.
pub fn build_small_multiples(
    run: &RunView,
    grouping: CurveGrouping,
    metric: SmallMultiplesMetric,
    measure: Measure,
) -> Result<SmallMultiples, ChartError> {
    let seconds = without_partial_last_second(run);
    let mut list = match grouping {
        CurveGrouping::Operation => chart_data_by_operation(run, seconds.len(), metric, measure),
        CurveGrouping::Node => chart_data_by_node(run, seconds.len(), metric),
    };
    list.retain(|s| s.lines.iter().any(|(_, y)| y.iter().any(|v| *v > 0.0)));
    list.sort_by(|a, b| b.mean_us.total_cmp(&a.mean_us));
    let axis = || match metric {
        SmallMultiplesMetric::Latency => ChartAxis::log("latency", AxisQuantity::Micros),
        SmallMultiplesMetric::Rate => ChartAxis::linear("requests", AxisQuantity::PerSecond),
    };
    let basic_marks =
        TimelineMarks { annotations: &[], timeline: &[], ..TimelineMarks::from_run(run) };
    let mut all = new_time_series_chart("Small charts", axis(), seconds, TimelineMarks::default())?;
    let mut charts = Vec::with_capacity(list.len());
    for small in &list {
        let mut chart = new_time_series_chart(small.name, axis(), seconds, basic_marks)?;
        for (i, (label, y)) in small.lines.iter().enumerate() {
            let y: Arc<[f64]> = y.as_slice().into();
            let series = LineSeries {
                label: (*label).into(),
                color: ColorName::for_series(i),
                y,
                band: None,
            };
            all = all.with_series(LineSeries {
                label: format!("{}: {label}", small.name),
                ..series.clone()
            })?;
            chart = chart.with_series(series)?;
        }
        charts.push(chart);
    }
    let span = all.y_range();
    let aligned = |chart: LineChart| Arc::new(chart.with_y_range_including(span)) as Arc<dyn Chart>;
    let charts: Vec<Arc<dyn Chart>> = charts.into_iter().map(aligned).collect();
    let all = (!charts.is_empty()).then(|| Arc::new(all) as Arc<dyn Chart>);
    Ok(SmallMultiples { charts, combined: all })
}

fn first_row_mean_us<'a>(mut rows: impl Iterator<Item = &'a StatsRow>, measure: Measure) -> f64 {
    rows.next().map_or(0.0, |row| row.latency(measure).mean_us)
}

fn chart_data_by_operation(
    run: &RunView,
    second_count: usize,
    metric: SmallMultiplesMetric,
    measure: Measure,
) -> Vec<SmallChartData<'_>> {
    let lines = |series: &'_ fwit_analysis::run::view::OpSeries| {
        let values = |value_of: &dyn Fn(&PerSecondView) -> Option<u32>| -> Vec<f64> {
            let all = series.seconds.iter().take(second_count);
            all.map(|s| value_of(s).map_or(f64::NAN, f64::from)).collect()
        };
        let at = |i: usize| values(&|s| p50_and_p99_us(s, measure)?.get(i).copied());
        match metric {
            SmallMultiplesMetric::Latency => vec![("p50", at(0)), ("p99", at(1))],
            SmallMultiplesMetric::Rate => {
                vec![
                    ("successful", values(&|s| Some(s.successes))),
                    ("errors", values(&|s| Some(s.errors))),
                ]
            }
        }
    };
    let all = run.op_seconds.iter().map(|series| {
        let rows = run.by_op.iter().filter(|row| row.op.as_ref() == Some(&series.op));
        SmallChartData {
            name: &series.op,
            mean_us: first_row_mean_us(rows, measure),
            lines: lines(series),
        }
    });
    all.collect()
}

/// For single nodes, files have counts and means by second, but no percentiles.
fn chart_data_by_node(
    run: &RunView,
    second_count: usize,
    metric: SmallMultiplesMetric,
) -> Vec<SmallChartData<'_>> {
    let lines = |series: &'_ fwit_analysis::run::view::NodeSeries| {
        let values = |value_of: &dyn Fn([u32; 3]) -> f64| -> Vec<f64> {
            series.seconds.iter().take(second_count).map(|s| value_of(*s)).collect()
        };
        match metric {
            SmallMultiplesMetric::Latency => {
                let mean = |[n, _, us]: [u32; 3]| if n > 0 { f64::from(us) } else { f64::NAN };
                vec![("mean", values(&mean))]
            }
            SmallMultiplesMetric::Rate => vec![
                ("successful", values(&|[n, ..]| f64::from(n))),
                ("errors", values(&|[_, n, _]| f64::from(n))),
            ],
        }
    };
    let mean_us = |series: &'_ fwit_analysis::run::view::NodeSeries| {
        let rows = run.by_node.iter().filter(|row| row.node.as_ref() == Some(&series.node));
        first_row_mean_us(rows, Measure::Cluster)
    };
    let all = run.node_seconds.iter();
    all.map(|s| SmallChartData { name: &s.node, mean_us: mean_us(s), lines: lines(s) }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{LatencySummary, NodeSeries, OpSeries};

    #[test]
    fn charts_share_one_scale_with_slowest_first() {
        let mut run = sample_run_view("a", 1.0);
        let second = |t_s, us| PerSecondView {
            t_s,
            cluster_us: Some([us, 2 * us]),
            ..PerSecondView::default()
        };
        run.seconds = (0..5).map(|t| second(t, 10)).collect();
        let series = |op: &str, us| OpSeries {
            op: op.into(),
            seconds: (0..5).map(|t| second(t, us)).collect(),
        };
        run.op_seconds = vec![series("fast", 100), series("slow", 9_000), series("none", 0)];
        let row = |op: &str, mean_us| {
            let cluster = LatencySummary { count: 5, mean_us, ..LatencySummary::default() };
            StatsRow { op: Some(op.into()), cluster, ..StatsRow::default() }
        };
        run.by_op = vec![row("fast", 100.0), row("slow", 9_000.0)];
        let multiples = build_small_multiples(
            &run,
            CurveGrouping::Operation,
            SmallMultiplesMetric::Latency,
            Measure::Cluster,
        )
        .unwrap();
        let titles: Vec<&str> = multiples.charts.iter().map(|c| c.title()).collect();
        assert_eq!(titles, ["slow", "fast"]);
        let size = fwit_chart::scene::ChartSize::new(300.0, 120.0);
        let domain = |i: usize| {
            let (view, measure) = (Default::default(), &fwit_chart::scene::estimate_text_width);
            multiples.charts[i].draw(&view, size, measure).frame.y.domain()
        };
        assert_eq!(domain(0), domain(1));
        assert_eq!(multiples.combined.unwrap().data_table().headers.len(), 5);
    }

    #[test]
    fn second_without_successes_is_a_gap_not_a_zero() {
        let mut run = sample_run_view("a", 1.0);
        run.seconds = (0..3).map(|t_s| PerSecondView { t_s, ..PerSecondView::default() }).collect();
        let seconds = vec![[4, 0, 500], [0, 7, 0], [1, 0, 900]];
        run.node_seconds = vec![NodeSeries { node: "n1".into(), seconds }];
        let multiples = build_small_multiples(
            &run,
            CurveGrouping::Node,
            SmallMultiplesMetric::Latency,
            Measure::Cluster,
        )
        .unwrap();
        let rows: Vec<_> = multiples.combined.as_ref().unwrap().data_table().rows(0, 3).collect();
        assert_eq!(rows[1][1], "–");
        assert!(!has_small_multiples(&run, CurveGrouping::Node));
    }
}

//! Charts of latency by percentile.

use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::{LatencyPercentileCurve, Measure, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileChart, PercentileCurve, max_reliable_rank};

use super::interval_band::confidence_band;
use super::measure::{time_series_measure, title_with_measure};
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;

/// Number of samples required above a percentile for it to be drawn as reliable.
pub(crate) const MIN_TAIL_SAMPLES: u64 = 10;

/// What each curve of a run represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CurveGrouping {
    /// One curve per operation, and one for all.
    Operation,
    /// One curve per node.
    Node,
}

pub(super) fn percentile_curve(
    label: &str,
    color: ColorName,
    measured: &LatencyPercentileCurve,
) -> PercentileCurve {
    let mut ranks = Vec::new();
    let mut values = Vec::<f64>::new();
    // The largest value has rank 1, which the axis does not reach, so it is drawn half a sample
    // before.
    let last = 1.0 - 0.5 / (measured.count.max(1) as f64);
    for (rank, value) in &measured.points {
        let rank = rank.clamp(0.0, last);
        if ranks.last().is_none_or(|before| *before < rank) {
            ranks.push(rank);
            values.push(*value as f64);
        } else if let Some(highest) = values.last_mut() {
            *highest = highest.max(*value as f64);
        }
    }
    PercentileCurve {
        label: label.into(),
        color,
        ranks,
        values,
        band: None,
        style_index: None,
        max_reliable_rank: max_reliable_rank(measured.count, MIN_TAIL_SAMPLES),
    }
}

fn curves_for_measure(run: &RunView, measure: Measure) -> &[LatencyPercentileCurve] {
    if measure == Measure::Cluster { &run.cluster_curves } else { &run.response_curves }
}

/// More node curves than this cannot be told apart.
const MAX_NODE_CURVES: usize = 8;
/// Above [`MAX_NODE_CURVES`] nodes, only this many of the slowest are shown.
const SLOWEST_NODES_SHOWN: usize = 5;
/// More curves would repeat their colours.
const MAX_OPERATION_CURVES: usize = 12;
const FREQUENT_OPERATIONS_SHOWN: usize = 5;

/// Latency by percentile. Of many nodes or operations, only a few are shown.
pub fn run_percentile_chart(
    run: &RunView,
    measure: Measure,
    grouping: CurveGrouping,
) -> Result<OptionalChart, ChartError> {
    let all = curves_for_measure(run, measure).iter().filter(|c| c.count > 0);
    let title = title_with_measure("Latency by percentile", run.file.source.is_some(), measure);
    if grouping == CurveGrouping::Operation {
        return chart_by_operation(run, &title, all.filter(|c| c.node.is_none()).collect());
    }
    let mut nodes: Vec<&LatencyPercentileCurve> =
        all.filter(|c| c.op.is_none() && c.node.is_some()).collect();
    let node_count = nodes.len();
    let mut title = title;
    if node_count > MAX_NODE_CURVES {
        nodes.sort_by_key(|c| std::cmp::Reverse(curve_median_us(c)));
        nodes.truncate(SLOWEST_NODES_SHOWN);
        title += &format!(", the {SLOWEST_NODES_SHOWN} slowest of {node_count} nodes");
    }
    let colored = nodes.into_iter().enumerate().map(|(i, c)| (ColorName::for_series(i), c));
    build_percentile_chart(&title, colored)
}

fn chart_by_operation(
    run: &RunView,
    title: &str,
    mut curves: Vec<&LatencyPercentileCurve>,
) -> Result<OptionalChart, ChartError> {
    // The curve of the only operation is that of all.
    curves.retain(|curve| curve.op.is_none() || run.by_op.len() > 1);
    let count = curves.iter().filter(|curve| curve.op.is_some()).count();
    if count <= MAX_OPERATION_CURVES {
        let colored = curves.into_iter().map(|c| (operation_color(run, c.op.as_deref()), c));
        return build_percentile_chart(title, colored);
    }
    let (mut single, of_all): (Vec<_>, Vec<_>) = curves.into_iter().partition(|c| c.op.is_some());
    single.sort_by_key(|curve| std::cmp::Reverse(curve.count));
    let frequent = (0..FREQUENT_OPERATIONS_SHOWN).map(ColorName::for_series).zip(single);
    build_percentile_chart(
        &format!("{title}, the {FREQUENT_OPERATIONS_SHOWN} most frequent of {count} operations"),
        of_all.into_iter().map(|curve| (ColorName::Text, curve)).chain(frequent),
    )
}

fn curve_median_us(curve: &LatencyPercentileCurve) -> u64 {
    curve.points.iter().find(|(rank, _)| *rank >= 0.5).map_or(0, |(_, us)| *us)
}

fn build_percentile_chart<'a>(
    title: &str,
    selected_curves: impl Iterator<Item = (ColorName, &'a LatencyPercentileCurve)>,
) -> Result<OptionalChart, ChartError> {
    let curves: Vec<PercentileCurve> = selected_curves
        .map(|(color, c)| {
            percentile_curve(c.op.as_deref().or(c.node.as_deref()).unwrap_or("all"), color, c)
        })
        .collect();
    if curves.is_empty() {
        return Ok(None);
    }
    Ok(some_chart(PercentileChart::new(
        title,
        ChartAxis::log("latency", AxisQuantity::Micros),
        curves,
    )?))
}

/// Percentile curves of several runs, with confidence intervals if known.
pub fn comparison_percentile_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    measure: Measure,
    intervals: Option<&ComparisonIntervals>,
) -> Result<OptionalChart, ChartError> {
    let intervals = intervals.filter(|c| c.measure == time_series_measure(measure));
    let spreads = intervals.and_then(|c| c.for_operation(None));
    let mut curves = Vec::new();
    for (index, (run, style)) in runs.iter().zip(styles).enumerate() {
        let of_all =
            curves_for_measure(run, measure).iter().find(|c| c.node.is_none() && c.op.is_none());
        let Some(measured) = of_all.filter(|curve| curve.count > 0) else { continue };
        let mut curve = percentile_curve(&style.name, style.color(), measured);
        let spread = spreads.and_then(|s| s.runs.get(index)).and_then(Option::as_ref);
        curve.band = spread.map(|run| confidence_band(&curve.ranks, &curve.values, run));
        curve.style_index = Some(style.line_style);
        curves.push(curve);
    }
    if curves.is_empty() {
        return Ok(None);
    }
    let has_imported_run = runs.iter().any(|run| run.file.source.is_some());
    let title = title_with_measure("Latency by percentile", has_imported_run, measure);
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(some_chart(PercentileChart::new(&title, axis, curves)?))
}

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
fn operation_color(run: &RunView, op: Option<&str>) -> ColorName {
    let index = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    let of_all = if run.by_op.len() > 1 { ColorName::Text } else { RunStyle::for_run(run).color() };
    index.map_or(of_all, ColorName::for_series)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::summary::build_run_view;

    use super::*;

    #[test]
    fn only_the_most_frequent_of_many_operations_have_curves() {
        let mut run = build_run_view(&sample_run_file("a", 5, |_, _| vec![10; 50]));
        run.cluster_curves.retain(|curve| curve.op.is_none() && curve.node.is_none());
        let of_all = run.cluster_curves[0].clone();
        let curve = |count: u64| LatencyPercentileCurve {
            op: Some(count.to_string()),
            count,
            ..of_all.clone()
        };
        run.cluster_curves.extend((1..=30).map(curve));
        let chart = run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation)
            .unwrap()
            .unwrap();
        let series = chart.legend().into_iter().filter(|entry| entry.series.is_some());
        assert_eq!(
            Vec::from_iter(series.map(|entry| entry.label)),
            ["all", "30", "29", "28", "27", "26"]
        );
        assert!(chart.title().ends_with("5 most frequent of 30 operations"));
    }
}

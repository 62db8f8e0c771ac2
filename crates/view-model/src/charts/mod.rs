//! Builds charts from a [`RunView`]: selects series and axes, and marks excluded time ranges.
//!
//! The functions return `Ok(None)` if there is nothing to draw, and a [`ChartError`] for invalid
//! data.

pub mod distributions;
pub mod explorer;
pub mod groups;
#[cfg(test)]
mod layout_tests;
pub mod over_time;
pub(crate) mod time_series;

use std::sync::Arc;

use fwit_analysis::run::intervals::{
    ComparisonIntervals, INTERVAL_QUANTILES, RunIntervalEstimates,
};
use fwit_analysis::run::view::{self, Measure, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::heatmap::{Heatmap, HeatmapGrid, HeatmapLine};
use fwit_chart::histogram::{BarHeightMode, HistogramChart, HistogramSeries, ValueMark};
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileChart, PercentileCurve, max_reliable_rank};
use fwit_chart::scene::DashPattern;

pub use self::time_series::{
    LiveCharts, TimelineMarks, concurrency_chart, time_series_measure, without_partial_last_second,
};
use self::time_series::{operation_color, title_with_measure};
use crate::comparison::compared_runs::RunStyle;

/// A chart to show; `None` if there is nothing to draw.
pub type OptionalChart = Option<Arc<dyn Chart>>;

pub(crate) fn some_chart(chart: impl Chart + 'static) -> OptionalChart {
    Some(Arc::new(chart))
}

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

fn percentile_curve(
    label: &str,
    color: ColorName,
    measured: &view::LatencyPercentileCurve,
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
        max_reliable_rank: max_reliable_rank(measured.count, MIN_TAIL_SAMPLES),
    }
}

fn curves_for_measure(run: &RunView, measure: Measure) -> &[view::LatencyPercentileCurve] {
    if measure == Measure::Cluster { &run.cluster_curves } else { &run.response_curves }
}

/// More node curves than this cannot be told apart.
const MAX_NODE_CURVES: usize = 8;
/// Above [`MAX_NODE_CURVES`] nodes, only this many of the slowest are shown.
const SLOWEST_NODES_SHOWN: usize = 5;

/// Latency by percentile. If there are many nodes, only the slowest are shown.
pub fn run_percentile_chart(
    run: &RunView,
    measure: Measure,
    grouping: CurveGrouping,
) -> Result<OptionalChart, ChartError> {
    let all = curves_for_measure(run, measure).iter().filter(|c| c.count > 0);
    let title = title_with_measure("Latency by percentile", run.file.source.is_some(), measure);
    if grouping == CurveGrouping::Operation {
        // The curve of the only operation is that of all.
        let selected_curves =
            all.filter(|c| c.node.is_none() && (c.op.is_none() || run.by_op.len() > 1));
        return build_percentile_chart(
            &title,
            selected_curves.map(|c| (operation_color(run, c.op.as_deref()), c)),
        );
    }
    let mut nodes: Vec<&view::LatencyPercentileCurve> =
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

fn curve_median_us(curve: &view::LatencyPercentileCurve) -> u64 {
    curve.points.iter().find(|(rank, _)| *rank >= 0.5).map_or(0, |(_, us)| *us)
}

fn build_percentile_chart<'a>(
    title: &str,
    selected_curves: impl Iterator<Item = (ColorName, &'a view::LatencyPercentileCurve)>,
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

/// Latency over time as a heat map.
pub fn latency_heatmap(run: &RunView) -> Result<OptionalChart, ChartError> {
    let heat = &run.heat;
    let bins = heat.edges_us.len().saturating_sub(1);
    let (Some(&lowest), Some(&next)) = (heat.edges_us.first(), heat.edges_us.get(1)) else {
        return Ok(None);
    };
    if heat.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let step = f64::from(heat.column_s.max(1));
    let grid = HeatmapGrid {
        start: 0.0,
        step,
        columns: heat.counts.len() / bins,
        lowest,
        ratio: next / lowest,
        bins,
    };
    let marks = TimelineMarks::from_run(run);
    let x = marks.time_axis();
    let y = ChartAxis::log("latency", AxisQuantity::Micros);
    let mut medians = Vec::new();
    let mut tails = Vec::new();
    for second in without_partial_last_second(run) {
        let Some([p50_us, p99_us]) = second.cluster_us else { continue };
        let middle_s = f64::from(second.t_s) + 0.5;
        medians.push([middle_s, f64::from(p50_us)]);
        tails.push([middle_s, f64::from(p99_us)]);
    }
    let chart = Heatmap::new("Latency heat map", x, y, grid, heat.counts.clone())?
        .with_y_range_from_counts_after(run.file.window.warmup_s)
        .with_line(HeatmapLine { label: "p50".into(), dash: DashPattern::Solid, points: medians })
        .with_line(HeatmapLine { label: "p99".into(), dash: DashPattern::Dashed, points: tails });
    Ok(some_chart(chart.with_annotations(marks.to_time_annotations())))
}

/// The distribution of latencies, with its modes.
pub fn latency_histogram(run: &RunView) -> Result<OptionalChart, ChartError> {
    let title = "Latency distribution";
    let color = RunStyle::for_run(run).color();
    let Some(h) = run.histograms.iter().find(|h| h.op.is_none()) else { return Ok(None) };
    if h.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let label = "requests".into();
    let spreads = vec![HistogramSeries { label, color, counts: h.counts.clone() }];
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    let chart =
        HistogramChart::new(title, axis, h.edges_us.clone(), spreads, BarHeightMode::Count)?;
    let mark = |bin: &u32| {
        let bin = *bin as usize;
        let at = (h.edges_us.get(bin)? * h.edges_us.get(bin + 1)?).sqrt();
        Some(ValueMark {
            value: at,
            label: format!("peak {}", AxisQuantity::Micros.format_value(at)),
            color: ColorName::Text,
        })
    };
    let marks = h.modes.iter().filter_map(mark);
    Ok(some_chart(marks.fold(chart, HistogramChart::with_mark)))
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
    let mut line_styles = Vec::new();
    for (index, (run, style)) in runs.iter().zip(styles).enumerate() {
        let of_all =
            curves_for_measure(run, measure).iter().find(|c| c.node.is_none() && c.op.is_none());
        let Some(measured) = of_all.filter(|curve| curve.count > 0) else { continue };
        let mut curve = percentile_curve(&style.name, style.color(), measured);
        let spread = spreads.and_then(|s| s.runs.get(index)).and_then(Option::as_ref);
        curve.band = spread.map(|run| confidence_band(&curve.ranks, &curve.values, run));
        curves.push(curve);
        line_styles.push(style.line_style);
    }
    if curves.is_empty() {
        return Ok(None);
    }
    let has_imported_run = runs.iter().any(|run| run.file.source.is_some());
    let title = title_with_measure("Latency by percentile", has_imported_run, measure);
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(some_chart(PercentileChart::new(&title, axis, curves)?.with_style_indices(line_styles)))
}

/// The confidence interval of a percentile, as factors of its value.
#[derive(Clone, Copy)]
struct RelativeInterval {
    rank: f64,
    low: f64,
    high: f64,
}

/// Log-linear between the `known` intervals, which are sorted by rank. `None` beyond them.
fn interpolate_interval(known: &[RelativeInterval], rank: f64) -> Option<RelativeInterval> {
    let (below, from_rank) = known.split_at(known.partition_point(|interval| interval.rank < rank));
    let after = from_rank.first()?;
    let Some(before) = below.last() else {
        return (after.rank <= rank).then_some(*after);
    };
    let t = (rank - before.rank) / (after.rank - before.rank);
    Some(RelativeInterval {
        rank,
        low: before.low.powf(1.0 - t) * after.low.powf(t),
        high: before.high.powf(1.0 - t) * after.high.powf(t),
    })
}

/// The lower and upper edge of a curve's confidence band. NaN where there is none.
fn confidence_band(ranks: &[f64], values: &[f64], run: &RunIntervalEstimates) -> [Vec<f64>; 2] {
    let mut known = Vec::new();
    for (rank, estimate) in INTERVAL_QUANTILES.iter().zip(&run.at) {
        if let Some(estimate) = estimate.filter(|estimate| estimate.value > 0.0) {
            let low = estimate.low / estimate.value;
            let high = estimate.high / estimate.value;
            known.push(RelativeInterval { rank: *rank, low, high });
        }
    }

    let mut lower = Vec::with_capacity(ranks.len());
    let mut upper = Vec::with_capacity(ranks.len());
    for (rank, value) in ranks.iter().zip(values) {
        match interpolate_interval(&known, *rank) {
            // The curve has steps, but the band is smooth. It is widened to include the curve.
            Some(RelativeInterval { low, high, .. }) if !low.is_nan() => {
                lower.push((value * low).min(*value));
                upper.push((value * high).max(*value));
            }
            _ => {
                lower.push(f64::NAN);
                upper.push(f64::NAN);
            }
        }
    }
    [lower, upper]
}

/// Groups of clients leave the first two colours to compared runs.
pub(crate) const FIRST_GROUP_COLOR: usize = 2;

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{LatencyHeatMap, LogHistogram, PerSecondView};

    use super::*;

    fn run_with_chart_data(id: &str) -> RunView {
        let mut run = sample_run_view(id, 1.0);
        run.seconds = (0..30)
            .map(|t_s| PerSecondView {
                t_s,
                successes: 100 + t_s,
                cluster_us: Some([t_s + 1, t_s + 9]),
                ..PerSecondView::default()
            })
            .collect();
        let points = vec![(0.0, 100), (0.5, 200), (0.9, 400), (1.0, 900), (1.0, 950)];
        let curve = |op: Option<&str>, node: Option<&str>| view::LatencyPercentileCurve {
            op: op.map(Into::into),
            node: node.map(Into::into),
            count: 1_000,
            points: points.clone(),
        };
        run.cluster_curves =
            vec![curve(None, None), curve(Some("get"), None), curve(None, Some("n1"))];
        run.heat =
            LatencyHeatMap { column_s: 1, edges_us: vec![1.0, 2.0, 4.0], counts: vec![1, 0, 2, 3] };
        run.histograms = vec![LogHistogram {
            op: None,
            edges_us: vec![1.0, 2.0, 4.0],
            counts: vec![5, 6],
            modes: vec![1],
        }];
        run
    }

    #[test]
    fn empty_run_has_no_charts_and_no_errors() {
        let run = sample_run_view("a", 1.0);
        assert!(
            run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation)
                .unwrap()
                .is_none()
        );
        assert!(
            latency_heatmap(&run).unwrap().is_none() && latency_histogram(&run).unwrap().is_none()
        );
    }

    #[test]
    fn each_chart_names_its_series() {
        let run = run_with_chart_data("a");
        let legend =
            |d: OptionalChart| d.unwrap().legend().into_iter().map(|e| e.label).collect::<Vec<_>>();
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation).unwrap())
                [..1],
            ["all"]
        );
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Node).unwrap())[..1],
            ["n1"]
        );
        assert!(
            latency_heatmap(&run).unwrap().is_some() && latency_histogram(&run).unwrap().is_some()
        );
    }

    #[test]
    fn percentile_curve_includes_maximum() {
        let run = run_with_chart_data("a");
        let c = percentile_curve("all", ColorName::Text, &run.cluster_curves[0]);
        assert_eq!(c.values.last(), Some(&950.0));
        assert!(c.ranks.last().is_some_and(|r| *r < 1.0 && *r > 0.999));
        assert!(c.ranks.windows(2).all(|w| w[0] < w[1]));
    }

    #[test]
    fn band_exists_only_between_known_percentiles() {
        let estimate = fwit_analysis::run::intervals::IntervalEstimate {
            value: 100.0,
            low: 80.0,
            high: 125.0,
        };
        let at = INTERVAL_QUANTILES.iter().map(|p| (*p <= 0.9).then_some(estimate));
        let run = RunIntervalEstimates { at: at.collect(), ..RunIntervalEstimates::default() };
        let [low, high] =
            confidence_band(&[0.01, 0.1, 0.45, 0.9, 0.99], &[10.0, 10.0, 50.0, 90.0, 200.0], &run);
        assert!(low[0].is_nan() && high[4].is_nan());
        assert!(
            (low[2] - 40.0).abs() < 1e-9
                && (high[3] - 112.5).abs() < 1e-9
                && (low[1] - 8.0).abs() < 1e-9
        );
    }
}

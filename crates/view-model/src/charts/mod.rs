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

pub use self::time_series::{
    LiveCharts, TimelineMarks, concurrency_chart, time_series_measure, without_partial_last_second,
};
use self::time_series::{operation_color, title_with_measure};
use crate::comparison::compared_runs::RunStyle;
use fwit_analysis::run::intervals::{
    ComparisonIntervals, INTERVAL_QUANTILES, RunIntervalEstimates,
};
use fwit_analysis::run::view::{self, Measure, PerSecondView, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::heatmap::{Heatmap, HeatmapGrid, HeatmapLine};
use fwit_chart::histogram::{BarHeightMode, HistogramChart, HistogramSeries, ValueMark};
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileChart, PercentileCurve, max_reliable_rank};
use fwit_chart::scene::DashPattern;

/// A chart to show; `None` if there is nothing to draw.
pub type OptionalChart = Option<Arc<dyn Chart>>;

pub(crate) fn some_chart(chart: impl Chart + 'static) -> OptionalChart {
    Some(Arc::new(chart))
}

/// Number of samples required above a percentile for it to be drawn as reliable.
const MIN_TAIL_SAMPLES: u64 = 10;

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
    let line = |(i, label, dash): (usize, &str, DashPattern)| {
        let point = |s: &PerSecondView| Some([f64::from(s.t_s) + 0.5, f64::from(s.cluster_us?[i])]);
        HeatmapLine {
            label: label.into(),
            dash,
            points: without_partial_last_second(run).iter().filter_map(point).collect(),
        }
    };
    let chart = Heatmap::new("Latency heat map", x, y, grid, heat.counts.clone())?
        .with_y_range_from_counts_after(run.file.window.warmup_s)
        .with_line(line((0, "p50", DashPattern::Solid)))
        .with_line(line((1, "p99", DashPattern::Dashed)));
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
    let (curves, line_styles): (Vec<PercentileCurve>, Vec<usize>) = runs
        .iter()
        .zip(styles)
        .enumerate()
        .filter_map(|(i, (run, style))| {
            let measured = curves_for_measure(run, measure)
                .iter()
                .find(|c| c.node.is_none() && c.op.is_none())?;
            let mut curve = (measured.count > 0)
                .then(|| percentile_curve(&style.name, style.color(), measured))?;
            let spread = spreads.and_then(|s| s.runs.get(i)).and_then(Option::as_ref);
            curve.band = spread.map(|run| confidence_band(&curve.ranks, &curve.values, run));
            Some((curve, style.line_style))
        })
        .unzip();
    if curves.is_empty() {
        return Ok(None);
    }
    let has_imported_run = runs.iter().any(|run| run.file.source.is_some());
    let title = title_with_measure("Latency by percentile", has_imported_run, measure);
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(some_chart(PercentileChart::new(&title, axis, curves)?.with_style_indices(line_styles)))
}

/// The lower and upper edge of a curve's confidence band. Between percentiles that have a
/// confidence interval, the band is interpolated log-linearly.
fn confidence_band(ranks: &[f64], values: &[f64], run: &RunIntervalEstimates) -> [Vec<f64>; 2] {
    let known: Vec<(f64, f64, f64)> = INTERVAL_QUANTILES
        .iter()
        .zip(&run.at)
        .filter_map(|(p, s)| {
            s.filter(|s| s.value > 0.0).map(|s| (*p, s.low / s.value, s.high / s.value))
        })
        .collect();
    let mut out = [Vec::with_capacity(ranks.len()), Vec::with_capacity(ranks.len())];
    for (p, value) in ranks.iter().zip(values) {
        let after = known.partition_point(|k| k.0 < *p);
        let (low, high) = match (after.checked_sub(1).and_then(|i| known.get(i)), known.get(after))
        {
            (Some(a), Some(b)) => {
                let t = (p - a.0) / (b.0 - a.0);
                (a.1.powf(1.0 - t) * b.1.powf(t), a.2.powf(1.0 - t) * b.2.powf(t))
            }
            (None, Some(b)) if b.0 <= *p => (b.1, b.2),
            _ => (f64::NAN, f64::NAN),
        };
        // The curve has steps, but the band is smooth. The band is widened to include the curve.
        out[0].push((value * low).min(*value));
        out[1].push((value * high).max(*value));
        if low.is_nan() {
            out.iter_mut().for_each(|side| {
                side.pop();
                side.push(f64::NAN);
            });
        }
    }
    out
}

/// Groups of clients leave the first two colours to compared runs.
pub(crate) const FIRST_GROUP_COLOR: usize = 2;

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{LatencyHeatMap, LogHistogram};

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

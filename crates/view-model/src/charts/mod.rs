//! Builds charts from a [`RunView`]: selects series and axes, and marks excluded time ranges.
//!
//! The functions return `Ok(None)` if there is nothing to draw, and a [`ChartError`] for invalid
//! data.

pub mod shift;
pub mod small_multiples;
pub(crate) mod strip_chart;
pub(crate) mod time_series;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::shift::confidence_band;
pub use self::strip_chart::{client_strip_chart, client_strip_chart_with_selection};
pub use self::time_series::{
    TimelineMarks, concurrency_chart, latency_time_series_chart, littles_law_chart,
    live_latency_chart, p50_by_operation_chart, throughput_chart, time_series_measure,
    without_partial_last_second,
};
use self::time_series::{operation_colour, p50_and_p99_us, title_with_measure};
use crate::comparison::compared_runs::RunStyle;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::select::SelectionView;
use fwit_analysis::run::view::{self, Measure, PerSecondView, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::{Chart, ChartError};
use fwit_chart::heatmap::{Heatmap, HeatmapGrid, HeatmapLine};
use fwit_chart::histogram::{BarHeightMode, HistogramChart, HistogramSeries, ValueMark};
use fwit_chart::line::{LineChart, LineSeries};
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
    colour: ColourName,
    measured: &view::LatencyPercentileCurve,
) -> PercentileCurve {
    let (mut ranks, mut values) = (Vec::new(), Vec::<f64>::new());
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
        colour,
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
        let selected_curves = all.filter(|c| c.node.is_none());
        return build_percentile_chart(
            &title,
            selected_curves.map(|c| (operation_colour(run, c.op.as_deref()), c)),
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
    let coloured = nodes.into_iter().enumerate().map(|(i, c)| (ColourName::for_series(i), c));
    build_percentile_chart(&title, coloured)
}

fn curve_median_us(curve: &view::LatencyPercentileCurve) -> u64 {
    curve.points.iter().find(|(rank, _)| *rank >= 0.5).map_or(0, |(_, us)| *us)
}

/// Latency by percentile, for a part of a run.
pub fn selection_percentile_chart(
    selected: &SelectionView,
    run: &RunView,
    measure: Measure,
) -> Result<OptionalChart, ChartError> {
    let curves = || curves_for_measure(&selected.run, measure).iter().filter(|c| c.node.is_none());
    // With one operation, its curve is the same as that of all.
    let one_operation = curves().count() == 2;
    let selected_curves = curves().filter(|c| !one_operation || c.op.is_some());
    let title = title_with_measure(
        "Latency by percentile, of the selection",
        run.file.source.is_some(),
        measure,
    );
    build_percentile_chart(
        &title,
        selected_curves.map(|c| (operation_colour(run, c.op.as_deref()), c)),
    )
}

fn build_percentile_chart<'a>(
    title: &str,
    selected_curves: impl Iterator<Item = (ColourName, &'a view::LatencyPercentileCurve)>,
) -> Result<OptionalChart, ChartError> {
    let curves: Vec<PercentileCurve> = selected_curves
        .map(|(colour, c)| {
            percentile_curve(c.op.as_deref().or(c.node.as_deref()).unwrap_or("all"), colour, c)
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
    let (x, y) = (
        ChartAxis::linear("time", AxisQuantity::Elapsed),
        ChartAxis::log("latency", AxisQuantity::Micros),
    );
    let line = |(i, label, dash): (usize, &str, DashPattern)| {
        let point = |s: &PerSecondView| Some([f64::from(s.t_s) + 0.5, f64::from(s.cluster_us?[i])]);
        HeatmapLine {
            label: label.into(),
            dash,
            points: without_partial_last_second(run).iter().filter_map(point).collect(),
        }
    };
    let chart = Heatmap::new("Latency over time", x, y, grid, heat.counts.clone())?
        .with_y_range_from_counts_after(run.file.window.warmup_s)
        .with_line(line((0, "p50", DashPattern::Solid)))
        .with_line(line((1, "p99", DashPattern::Dashed)));
    Ok(some_chart(chart.with_annotations(TimelineMarks::from_run(run).to_time_annotations())))
}

/// The distribution of latencies, of all operations or of one, with its modes.
pub fn latency_histogram(run: &RunView, op: Option<&str>) -> Result<OptionalChart, ChartError> {
    let colour = if op.is_some() { operation_colour(run, op) } else { ColourName::Muted };
    build_histogram(run, op, colour, "How latencies are spread")
}

/// The distribution for the selection.
pub fn selection_histogram(selected: &SelectionView) -> Result<OptionalChart, ChartError> {
    build_histogram(&selected.run, None, ColourName::Muted, "How they are spread, of the selection")
}

fn build_histogram(
    run: &RunView,
    op: Option<&str>,
    colour: ColourName,
    title: &str,
) -> Result<OptionalChart, ChartError> {
    let Some(h) = run.histograms.iter().find(|h| h.op.as_deref() == op) else { return Ok(None) };
    if h.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let label = op.unwrap_or("all operations").to_string();
    let spreads = vec![HistogramSeries { label, colour, counts: h.counts.clone() }];
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    let chart =
        HistogramChart::new(title, axis, h.edges_us.clone(), spreads, BarHeightMode::Count)?;
    let mark = |bin: &u32| {
        let bin = *bin as usize;
        let at = (h.edges_us.get(bin)? * h.edges_us.get(bin + 1)?).sqrt();
        Some(ValueMark {
            value: at,
            label: format!("mode {}", AxisQuantity::Micros.format_value(at)),
            colour: ColourName::Text,
        })
    };
    let marks = h.modes.iter().filter_map(mark);
    Ok(some_chart(marks.fold(chart, HistogramChart::with_mark)))
}

/// Percentile curves of several runs, for all operations or one, with confidence intervals if
/// known.
pub fn comparison_percentile_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    measure: Measure,
    op: Option<&str>,
    intervals: Option<&ComparisonIntervals>,
) -> Result<OptionalChart, ChartError> {
    let intervals = intervals.filter(|c| c.measure == time_series_measure(measure));
    let spreads = intervals.and_then(|c| c.for_operation(op));
    let (curves, line_styles): (Vec<PercentileCurve>, Vec<usize>) = runs
        .iter()
        .zip(styles)
        .enumerate()
        .filter_map(|(i, (run, style))| {
            let measured = curves_for_measure(run, measure)
                .iter()
                .find(|c| c.node.is_none() && c.op.as_deref() == op)?;
            let mut curve = (measured.count > 0)
                .then(|| percentile_curve(&style.name, style.colour(), measured))?;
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

/// The value that is compared over time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeSeriesMetric {
    /// Successful requests per second.
    Throughput,
    /// p50 or p99 (0 or 1) of a latency.
    Latency(usize, Measure),
}

/// One value of several runs over time, from the start of each measured window.
pub fn comparison_time_series_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    metric: TimeSeriesMetric,
) -> Result<OptionalChart, ChartError> {
    let value = |s: &PerSecondView| match metric {
        TimeSeriesMetric::Throughput => Some(f64::from(s.successes)),
        TimeSeriesMetric::Latency(i, measure) => {
            p50_and_p99_us(s, measure).and_then(|l| l.get(i).map(|v| f64::from(*v)))
        }
    };
    let measured = |run: &RunView| -> BTreeMap<u32, Option<f64>> {
        let first = run.file.window.warmup_s.ceil() as u32;
        let seconds = without_partial_last_second(run).iter().filter(|s| s.t_s >= first);
        seconds.map(|s| (s.t_s - first, value(s))).collect()
    };
    let series: Vec<BTreeMap<u32, Option<f64>>> = runs.iter().map(|run| measured(run)).collect();
    // Files of other tools may lack seconds.
    let times: BTreeSet<u32> = series.iter().flat_map(|s| s.keys().copied()).collect();
    let Some(last) = times.last() else { return Ok(None) };
    let end = f64::from(*last) + 1.0;
    let (title, axis) = match metric {
        TimeSeriesMetric::Throughput => {
            ("Throughput".to_string(), ChartAxis::linear("answers", AxisQuantity::PerSecond))
        }
        TimeSeriesMetric::Latency(i, measure) => {
            let name = if i == 0 { "p50" } else { "p99" };
            let has_imported_run = runs.iter().any(|run| run.file.source.is_some());
            let title = title_with_measure(&format!("{name} over time"), has_imported_run, measure);
            (title, ChartAxis::linear("latency", AxisQuantity::Micros))
        }
    };
    let x = times.iter().map(|t| f64::from(*t)).collect();
    let time = ChartAxis::linear("time measured", AxisQuantity::Elapsed);
    let mut chart = LineChart::new(&title, time, axis, x)?.with_x_end(end).with_y_from_zero(true);
    for (values, style) in series.into_iter().zip(styles) {
        let at = |t: &u32| values.get(t).copied().flatten().unwrap_or(f64::NAN);
        let y = times.iter().map(at).collect();
        chart = chart.with_series(LineSeries {
            label: style.name.clone(),
            colour: style.colour(),
            y,
            band: None,
        })?;
    }
    Ok(some_chart(chart.with_style_indices(styles.iter().map(|style| style.line_style).collect())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{
        ClientOpStats, LatencyHeatMap, LogHistogram, VirtualClientView,
    };
    use fwit_chart::figure::LegendSymbol;
    use fwit_chart::scene::MarkerShape;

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
        run.clients = ["n1", "n2"]
            .map(|home| VirtualClientView {
                name: format!("of {home}"),
                home: home.into(),
                ops: vec![ClientOpStats { count: 3, mean_us: 5.0, sd_us: 1.0 }],
                ..VirtualClientView::default()
            })
            .to_vec();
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
        assert!(throughput_chart(&run.seconds, TimelineMarks::from_run(&run)).unwrap().is_none());
        assert!(
            latency_time_series_chart(
                &run.seconds,
                TimelineMarks::from_run(&run),
                Measure::Cluster
            )
            .unwrap()
            .is_none()
        );
        assert!(p50_by_operation_chart(&run, Measure::Cluster).unwrap().is_none());
        assert!(
            run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation)
                .unwrap()
                .is_none()
        );
        assert!(
            latency_heatmap(&run).unwrap().is_none()
                && latency_histogram(&run, None).unwrap().is_none()
        );
        assert!(client_strip_chart(&run).unwrap().is_none());
    }

    #[test]
    fn each_chart_names_its_series() {
        let run = run_with_chart_data("a");
        let legend =
            |d: OptionalChart| d.unwrap().legend().into_iter().map(|e| e.label).collect::<Vec<_>>();
        assert_eq!(
            legend(throughput_chart(&run.seconds, TimelineMarks::from_run(&run)).unwrap())[..1],
            ["answers"]
        );
        assert_eq!(
            legend(
                latency_time_series_chart(
                    &run.seconds,
                    TimelineMarks::from_run(&run),
                    Measure::Cluster
                )
                .unwrap()
            )[..2],
            ["p50", "p99"]
        );
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation).unwrap())
                [..2],
            ["all", "get"]
        );
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Node).unwrap())[..1],
            ["n1"]
        );
        assert_eq!(legend(client_strip_chart(&run).unwrap())[..2], ["at n1", "at n2"]);
        assert!(
            latency_heatmap(&run).unwrap().is_some()
                && latency_histogram(&run, None).unwrap().is_some()
        );
    }

    #[test]
    fn percentile_curve_includes_maximum() {
        let run = run_with_chart_data("a");
        let c = percentile_curve("all", ColourName::Text, &run.cluster_curves[0]);
        assert_eq!(c.values.last(), Some(&950.0));
        assert!(c.ranks.last().is_some_and(|r| *r < 1.0 && *r > 0.999));
        assert!(c.ranks.windows(2).all(|w| w[0] < w[1]));
    }

    #[test]
    fn overlays_runs_of_different_length() {
        let (a, mut b) = (run_with_chart_data("a"), run_with_chart_data("b"));
        b.seconds.truncate(12);
        let styles = [
            RunStyle::default_for_index(0),
            RunStyle { line_style: 4, ..RunStyle::default_for_index(6) },
        ];
        let chart = comparison_time_series_chart(&[&a, &b], &styles, TimeSeriesMetric::Throughput)
            .unwrap()
            .unwrap();
        // The warm-up takes 2 s and the measured window 20 s. Later responses are not drawn.
        assert_eq!(chart.data_table().len, 20);
        // A run must have the same colour and line style in every chart.
        let curves = comparison_percentile_chart(&[&a, &b], &styles, Measure::Cluster, None, None);
        for entry in [chart.legend().remove(1), curves.unwrap().unwrap().legend().remove(1)] {
            assert_eq!((entry.label.as_str(), entry.colour), ("G", ColourName::for_series(6)));
            assert!(
                matches!(entry.symbol, LegendSymbol::LineWithMarker(_, shape) if shape == MarkerShape::for_series(4))
            );
        }
        assert_eq!(
            (without_partial_last_second(&a).len(), without_partial_last_second(&b).len()),
            (22, 12)
        );
        assert!(
            comparison_percentile_chart(&[&a, &b], &styles, Measure::Cluster, Some("get"), None)
                .unwrap()
                .is_some()
        );
        assert!(
            comparison_percentile_chart(&[&a, &b], &styles, Measure::Cluster, Some("set"), None)
                .unwrap()
                .is_none()
        );
    }
}

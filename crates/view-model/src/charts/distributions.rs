//! The charts of latency distributions: histograms, percentiles, the heat map and the clients'
//! means.

use std::collections::BTreeMap;

use fwit_analysis::judgement::Scope;
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::intervals::{
    ComparisonIntervals, INTERVAL_QUANTILES, RunIntervalEstimates,
};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{
    KindDistribution, LatencyPercentileCurve, LogHistogram, Measure, OperationKind, RunView,
    VirtualClientView,
};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::heatmap::{Heatmap, HeatmapGrid, HeatmapLine};
use fwit_chart::histogram::{BarHeightMode, HistogramSeries, histogram_plot};
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileCurve, max_reliable_rank, percentile_plot};
use fwit_chart::scene::DashPattern;
use fwit_chart::strip::{StripChart, StripClient, StripClientGroup, StripRow};

use super::client_groups::client_mean_us;
use super::measure::{time_series_measure, title_with_measure};
use super::time_series::without_partial_last_second;
use super::timeline_marks::TimelineMarks;
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::filter_names::OPERATION_KINDS;

struct ChartedClient<'a> {
    /// The index of its run's style among the distinct styles.
    group: usize,
    run: &'a RunView,
    client: &'a VirtualClientView,
}

/// One dot per client at its mean latency, with a row for each run's reads and one for its writes.
/// Groups of fast and slow clients appear as separate clusters. Returns the number of rows too.
pub(crate) fn comparison_client_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> (Result<OptionalChart, ChartError>, usize) {
    let groups = distinct_styles(styles);
    let mut clients = Vec::new();
    for (&run, style) in runs.iter().zip(styles) {
        let Some(group) = groups.iter().position(|known| *known == style) else { continue };
        for client in &run.clients {
            if selection.includes_node(client.sticky_or_home_node()) {
                clients.push(ChartedClient { group, run, client });
            }
        }
    }
    let rows = client_rows(&clients, &groups, selection);
    let row_count = rows.len();
    if rows.is_empty() {
        return (Ok(None), 0);
    }

    let groups = groups.iter().map(|style| StripClientGroup {
        label: style.name.clone(),
        color: style.color(),
        marker: style.marker(),
    });
    let dots = clients.iter().map(|ChartedClient { group, client, .. }| StripClient {
        label: format!("{} on {}", client.name, client.sticky_or_home_node()),
        group: *group,
    });
    let title = "Fast and slow clients (one dot each)";
    let axis = ChartAxis::log("mean latency", AxisQuantity::Micros);
    let chart = StripChart::new(title, axis, groups.collect(), dots.collect(), rows);
    (chart.map(some_chart), row_count)
}

/// A row has a mean for every client, which is NaN for those of other groups.
fn client_rows(
    clients: &[ChartedClient],
    groups: &[&RunStyle],
    selection: &RunSelection,
) -> Vec<StripRow> {
    let mut rows = Vec::new();
    for (kind, kind_name) in OPERATION_KINDS {
        for (group, style) in groups.iter().enumerate() {
            let mean_us = |client: &ChartedClient| {
                if client.group == group {
                    client_mean_us(client.run, client.client, Requests::Kind(kind), selection)
                        .unwrap_or(f64::NAN)
                } else {
                    f64::NAN
                }
            };
            let means: Vec<f64> = clients.iter().map(mean_us).collect();
            if !means.iter().any(|mean| mean.is_finite()) {
                continue;
            }
            let label = if groups.len() > 1 {
                format!("{kind_name}, {}", style.name)
            } else {
                kind_name.into()
            };
            rows.push(StripRow { label, means });
        }
    }
    rows
}

/// Repeats have the same style, and follow each other.
fn distinct_styles(styles: &[RunStyle]) -> Vec<&RunStyle> {
    let mut distinct = Vec::from_iter(styles);
    distinct.dedup();
    distinct
}

/// Number of samples required above a percentile for it to be drawn as reliable.
pub(crate) const MIN_TAIL_SAMPLES: u64 = 10;

/// What each curve of a run represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CurveGrouping {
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
pub(crate) fn run_percentile_chart(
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
    Ok(some_chart(percentile_plot(title, ChartAxis::log("latency", AxisQuantity::Micros), curves)?))
}

/// Percentile curves of several runs, with confidence intervals if known.
pub(crate) fn comparison_percentile_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    measure: Measure,
    intervals: Option<&ComparisonIntervals>,
    kind: Option<OperationKind>,
) -> Result<OptionalChart, ChartError> {
    let intervals = intervals.filter(|c| c.measure == time_series_measure(measure));
    let spreads = intervals.and_then(|all| {
        all.scopes.iter().find(|known| known.scope == kind.map_or(Scope::All, Scope::Kind))
    });
    let mut curves = Vec::new();
    for (index, (run, style)) in runs.iter().zip(styles).enumerate() {
        let of_all =
            curves_for_measure(run, measure).iter().find(|c| c.node.is_none() && c.op.is_none());
        let selected = kind.map_or(of_all, |kind| Some(&distribution_of(run, kind)?.curve));
        let Some(measured) = selected.filter(|curve| curve.count > 0) else { continue };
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
    let title = title_with_measure(
        &format!("{} by percentile", latency_name(kind)),
        has_imported_run,
        measure,
    );
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(some_chart(percentile_plot(&title, axis, curves)?))
}

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
fn operation_color(run: &RunView, op: Option<&str>) -> ColorName {
    let index = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    let of_all = if run.by_op.len() > 1 { ColorName::Text } else { RunStyle::for_run(run).color() };
    index.map_or(of_all, ColorName::for_series)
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

/// Reads and writes get their own charts, because they would look like two groups of clients. `None`
/// stands for all operations, which an API's endpoints are shown as.
pub(crate) fn distribution_kinds(runs: &[&RunView]) -> Vec<Option<OperationKind>> {
    let is_split = runs.iter().all(|run| !run.distributions_by_kind.is_empty() && !is_api(run));
    if is_split { OPERATION_KINDS.map(|(kind, _)| Some(kind)).into() } else { vec![None] }
}

fn latency_name(kind: Option<OperationKind>) -> &'static str {
    match kind {
        None => "Latency",
        Some(OperationKind::Read) => "Read latency",
        Some(_) => "Write latency",
    }
}

fn distribution_of(run: &RunView, kind: OperationKind) -> Option<&KindDistribution> {
    run.distributions_by_kind.iter().find(|distribution| distribution.kind == kind)
}

fn histogram_of(run: &RunView, kind: Option<OperationKind>) -> Option<&LogHistogram> {
    match kind {
        Some(kind) => Some(&distribution_of(run, kind)?.histogram),
        None => run.histograms.iter().find(|histogram| histogram.op.is_none()),
    }
}

pub(crate) fn latency_histogram(
    run: &RunView,
    kind: Option<OperationKind>,
) -> Result<OptionalChart, ChartError> {
    let title = &format!("{} distribution", latency_name(kind));
    let color = RunStyle::for_run(run).color();
    let Some(h) = histogram_of(run, kind) else { return Ok(None) };
    if h.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let label = "requests".into();
    let spreads = vec![HistogramSeries { label, color, counts: h.counts.clone() }];
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    let chart = histogram_plot(title, axis, h.edges_us.clone(), spreads, BarHeightMode::Count)?;
    Ok(some_chart(chart))
}

/// The share of each run's requests by cluster latency.
pub(crate) fn comparison_histogram(
    runs: &[&RunView],
    styles: &[RunStyle],
    kind: Option<OperationKind>,
) -> Result<OptionalChart, ChartError> {
    let mut histograms = Vec::new();
    for (run, style) in runs.iter().zip(styles) {
        let total = histogram_of(run, kind);
        histograms.extend(total.map(|histogram| (histogram, style)));
    }
    // All runs have their edges on one logarithmic grid.
    let Some(log_step) = histograms.iter().find_map(|(histogram, _)| log_step_of(histogram)) else {
        return Ok(None);
    };
    let grid_index = |edge_us: &f64| (edge_us.ln() / log_step).round() as i64;
    let indices = histograms.iter().flat_map(|(histogram, _)| &histogram.edges_us).map(grid_index);
    let first = indices.clone().min().unwrap_or_default();
    let last = indices.max().unwrap_or_default();
    let mut series = Vec::new();
    for style in distinct_styles(styles) {
        let repeats = Vec::from_iter(histograms.iter().filter(|(_, other)| *other == style));
        if repeats.is_empty() {
            continue;
        }
        let mut by_index = BTreeMap::<i64, u64>::new();
        for (edge_us, count) in repeats
            .iter()
            .flat_map(|(histogram, _)| histogram.edges_us.iter().zip(&histogram.counts))
        {
            *by_index.entry(grid_index(edge_us)).or_default() += count;
        }
        let counts =
            (first..last).map(|index| by_index.get(&index).copied().unwrap_or_default()).collect();
        series.push(HistogramSeries { label: style.name.clone(), color: style.color(), counts });
    }
    let edges_us = (first..=last).map(|index| (index as f64 * log_step).exp()).collect();
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    histogram_plot(
        &format!("{} distribution", latency_name(kind)),
        axis,
        edges_us,
        series,
        BarHeightMode::Fraction,
    )
    .map(some_chart)
}

fn log_step_of(histogram: &LogHistogram) -> Option<f64> {
    Some((histogram.edges_us.get(1)? / histogram.edges_us.first()?).ln())
}

/// Latency over time as a heat map.
pub(crate) fn latency_heatmap(
    run: &RunView,
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    let heat = &run.heat;
    let bins = heat.edges_us.len().saturating_sub(1);
    let (Some(&lowest), Some(&next)) = (heat.edges_us.first(), heat.edges_us.get(1)) else {
        return Ok(None);
    };
    let column_s = heat.column_s.max(1);
    let first_column = marks.from_s / column_s;
    let counts = heat.counts.get(first_column as usize * bins..).unwrap_or_default();
    if counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let grid = HeatmapGrid {
        start: f64::from(first_column * column_s),
        step: f64::from(column_s),
        columns: counts.len() / bins,
        lowest,
        ratio: next / lowest,
        bins,
    };
    let x = marks.time_axis();
    let y = ChartAxis::log("latency", AxisQuantity::Micros);
    let mut medians = Vec::new();
    let mut tails = Vec::new();
    for second in marks.drawn_seconds(without_partial_last_second(run)) {
        let Some([p50_us, p99_us]) = second.cluster_us else { continue };
        let middle_s = f64::from(second.t_s) + 0.5;
        medians.push([middle_s, f64::from(p50_us)]);
        tails.push([middle_s, f64::from(p99_us)]);
    }
    let lines = vec![
        HeatmapLine { label: "p50".into(), dash: DashPattern::Solid, points: medians },
        HeatmapLine { label: "p99".into(), dash: DashPattern::Dashed, points: tails },
    ];
    let chart = Heatmap::new(y.quantity, grid, counts.to_vec())?
        .with_y_range_from_counts_after(run.file.window.warmup_s)
        .into_plot("Latency heat map", [x, y], lines);
    Ok(some_chart(chart.with_annotations(marks.to_time_annotations())))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_chart::readout::LegendSymbol;
    use fwit_chart::scene::MarkerShape;
    use fwit_run_file::fixtures::sample_run_with_slowdown;

    use super::*;

    #[test]
    fn the_dots_of_a_run_have_its_marker_in_any_order() {
        let run = build_run_view(&sample_run_with_slowdown("a", 1.0));
        let styles = RunStyle::for_names(&["sticky".into(), "not sticky".into()]);
        let (chart, _) = comparison_client_chart(&[&run, &run], &styles, &RunSelection::default());
        let symbols =
            Vec::from_iter(chart.unwrap().unwrap().legend().iter().map(|entry| entry.symbol));
        assert_eq!(symbols, [MarkerShape::Square, MarkerShape::Circle].map(LegendSymbol::Marker));
    }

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

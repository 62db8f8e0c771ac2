//! The tiles and charts of an experiment. Its charts show pairs instead of time.

use fwit_analysis::experiment::view::{
    ExperimentView, MetricComparison, MetricUnit, PeriodView, VariantComparison,
};
use fwit_analysis::run::view::Percentile;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_quantities::units::capitalize;

use crate::charts::OptionalChart;
use crate::charts::time_series::{extent_of, latency_axis};
use crate::comparison::change::{CANT_TELL, format_number};
use crate::comparison::figures::error_metric;
use crate::document::{Block, BoardColumn, ChartSync, MetricTile, TAB_CHART_HEIGHT, charts_block};
use crate::experiment::{
    format_metric_change, format_metric_value, pairs_chart, quantity_for_unit, verdict_tone,
};
use crate::page::view_state::percentile_label;

const MAX_METRIC_COLUMNS: usize = 3;

fn percentile_of(metric_name: &str) -> Option<Percentile> {
    Percentile::ALL
        .into_iter()
        .find(|percentile| metric_name.rsplit(' ').next() == Some(&percentile_label(*percentile)))
}

pub fn tested_percentiles(view: &ExperimentView) -> Vec<Percentile> {
    let is_tested = |percentile: &Percentile| {
        view.metrics.iter().any(|(name, _)| percentile_of(name) == Some(*percentile))
    };
    Percentile::ALL.into_iter().filter(is_tested).collect()
}

/// The size of the largest difference that matters, or 0.
fn relevance(metric: &MetricComparison) -> f64 {
    if metric.is_relevant_difference() { metric.ratio.ln().abs() } else { 0.0 }
}

/// Indexes of metrics, latencies first. Of too many, those with the largest differences are shown.
fn shown_metrics(
    view: &ExperimentView,
    focus: Option<&VariantComparison>,
    percentile: Percentile,
) -> Vec<usize> {
    let tested = tested_percentiles(view);
    let chosen =
        Some(percentile).filter(|chosen| tested.contains(chosen)).or(tested.first().copied());
    let is_chosen = |index: &usize| {
        percentile_of(&view.metrics[*index].0).is_none_or(|other| Some(other) == chosen)
    };
    let size =
        |index: &usize| focus.and_then(|c| primary_of(view, c, *index)).map_or(0.0, relevance);
    let mut shown = Vec::from_iter((0..view.metrics.len()).filter(is_chosen));
    shown.sort_by(|a, b| size(b).total_cmp(&size(a)));
    shown.truncate(MAX_METRIC_COLUMNS);
    shown.sort_by_key(|index| (view.metrics[*index].1 != MetricUnit::Micros, *index));
    shown
}

fn primary_of<'a>(
    view: &ExperimentView,
    c: &'a VariantComparison,
    index: usize,
) -> Option<&'a MetricComparison> {
    c.primaries.iter().find(|metric| metric.name == view.metrics[index].0)
}

fn metric_chart(view: &ExperimentView, index: usize) -> Result<OptionalChart, ChartError> {
    let value_of = |period: &PeriodView| period.values.get(index).copied().flatten();
    let (name, unit) = &view.metrics[index];
    let included = view.periods.iter().filter(|period| period.excluded.is_none());
    let extent = extent_of(included.filter_map(value_of));
    let axis = if *unit == MetricUnit::Micros {
        latency_axis(extent)
    } else {
        ChartAxis::linear("", quantity_for_unit(*unit))
    };
    pairs_chart(view, name, axis, &value_of)
}

/// The charts of the pairs that are finished so far.
pub fn pair_charts_block(view: &ExperimentView) -> Block {
    let shown = shown_metrics(view, None, Percentile::P50);
    charts_block(
        TAB_CHART_HEIGHT,
        ChartSync::None,
        shown.iter().map(|index| metric_chart(view, *index)).collect(),
    )
}

pub(super) fn experiment_board(view: &ExperimentView, percentile: Percentile) -> Vec<BoardColumn> {
    let largest = |c: &&VariantComparison| c.primaries.iter().map(relevance).fold(0.0, f64::max);
    let Some(focus) =
        view.comparisons.iter().rev().max_by(|a, b| largest(a).total_cmp(&largest(b)))
    else {
        return Vec::new();
    };
    let variants = if view.comparisons.len() > 1 {
        format!("({} → {})", focus.a, focus.b)
    } else {
        String::new()
    };
    let column = |tile: MetricTile, chart| {
        BoardColumn::new(vec![tile.qualified(&variants)], ChartSync::None, (chart, String::new()))
    };
    let shown = shown_metrics(view, Some(focus), percentile);
    let columns = shown.iter().filter_map(|index| {
        Some(column(metric_tile(primary_of(view, focus, *index)?), metric_chart(view, *index)))
    });
    let mut columns = Vec::from_iter(columns);
    let error_share =
        |variant: u32| Some(view.variants.get(variant as usize)?.run.as_ref()?.total.error_share());
    if let (Some(before), Some(after)) = (error_share(0), error_share(focus.variant))
        && view.periods.iter().any(|period| period.error_share > 0.0)
    {
        let [before, value] = [before, after].map(|share| format_number(&error_metric(), share));
        let tile =
            MetricTile { before: Some(before), value, ..MetricTile::from_metric(&error_metric()) };
        let axis = ChartAxis::linear("errors", AxisQuantity::Fraction);
        columns.push(column(
            tile,
            pairs_chart(view, "Errors", axis, &|period| Some(period.error_share)),
        ));
    }
    columns
}

fn metric_tile(metric: &MetricComparison) -> MetricTile {
    let (name, qualifier) = match (metric.name.rsplit_once(' '), percentile_of(&metric.name)) {
        (Some((kind @ ("read" | "write"), percentile)), Some(_)) => {
            (capitalize(kind) + "s", percentile)
        }
        (None, Some(_)) => ("Latency".into(), &*metric.name),
        _ => (capitalize(&metric.name), ""),
    };
    let [before, after] = [metric.a, metric.b].map(|value| format_metric_value(metric.unit, value));
    let (value, unit) = after.split_at(after.find([' ', '/']).unwrap_or(after.len()));
    MetricTile {
        before: Some(before.strip_suffix(unit).unwrap_or(&before).into()),
        change: Some((
            verdict_tone(metric),
            if metric.masked_by_delay { CANT_TELL.into() } else { format_metric_change(metric) },
        )),
        ..MetricTile::new(&name, qualifier, value.into(), unit.trim())
    }
}

//! The board of an experiment. Its charts show pairs instead of time.

use fwit_analysis::experiment::view::{
    ExperimentView, MetricComparison, MetricUnit, PeriodView, VariantComparison, VariantView,
};
use fwit_analysis::run::view::Percentile;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;

use super::metric_choice::{most_relevant_comparison, primary_of, shown_metrics};
use super::metric_names::{TileTitle, tile_title};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{ChartWithNote, OptionalChart};
use crate::comparison::change::{CANT_TELL, format_number};
use crate::comparison::figures::error_metric;
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::{Block, BoardColumn, ChartSync, MetricTile, charts_block};
use crate::experiment::charts::pairs_chart;
use crate::experiment::{
    format_metric_change, format_metric_value, quantity_for_unit, verdict_tone,
};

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
    let Some(focus) = most_relevant_comparison(view) else { return Vec::new() };
    let variants = if view.comparisons.len() > 1 {
        format!("({} → {})", focus.a, focus.b)
    } else {
        String::new()
    };
    let column = |tile: MetricTile, chart| {
        BoardColumn::new(
            vec![tile.qualified(&variants)],
            ChartSync::None,
            ChartWithNote::without_note(chart),
        )
    };

    let mut columns = Vec::new();
    for index in shown_metrics(view, Some(focus), percentile) {
        if let Some(metric) = primary_of(view, focus, index) {
            columns.push(column(metric_tile(metric), metric_chart(view, index)));
        }
    }
    if let Some(tile) = error_share_tile(view, focus) {
        let axis = ChartAxis::linear("errors", AxisQuantity::Fraction);
        let chart = pairs_chart(view, "Errors", axis, &|period| Some(period.error_share));
        columns.push(column(tile, chart));
    }
    columns
}

/// `None` if no period had errors, or if a variant has no figures.
fn error_share_tile(view: &ExperimentView, focus: &VariantComparison) -> Option<MetricTile> {
    if !view.periods.iter().any(|period| period.error_share > 0.0) {
        return None;
    }
    let metric = error_metric();
    let share_of = |variant: &VariantView| {
        Some(format_number(&metric, variant.run.as_ref()?.total.error_share()))
    };
    let before = share_of(view.variants.first()?)?;
    let value = share_of(view.variants.get(focus.variant as usize)?)?;
    Some(MetricTile { before: Some(before), value, ..MetricTile::from_metric(&metric) })
}

fn metric_tile(metric: &MetricComparison) -> MetricTile {
    let [before, after] = [metric.a, metric.b].map(|value| format_metric_value(metric.unit, value));
    // The formatter chooses a unit for each value, and returns the two only as one text.
    let (value, unit) = after.split_at(after.find([' ', '/']).unwrap_or(after.len()));
    let change =
        if metric.masked_by_delay { CANT_TELL.into() } else { format_metric_change(metric) };
    let TileTitle { name, qualifier } = tile_title(&metric.name);
    MetricTile {
        before: Some(before.strip_suffix(unit).unwrap_or(&before).into()),
        change: Some((verdict_tone(metric), change)),
        ..MetricTile::new(&name, qualifier, value.into(), unit.trim())
    }
}

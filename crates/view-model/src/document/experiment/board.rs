//! The board of an experiment. Its charts show pairs instead of time.

use fwit_analysis::experiment::judged::{JudgedVariant, ReportedMetric};
use fwit_analysis::experiment::view::{ExperimentView, PeriodView};
use fwit_analysis::judgement::{DisplayUnit, Metric, Statistic, Subject};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::Percentile;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;

use super::ONLY_ROW;
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{ChartWithNote, OptionalChart};
use crate::comparison::figures::{Figures, error_metric};
use crate::comparison::focus::Focus;
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::comparison::subject::{board_metrics, named_tile};
use crate::document::{Block, BoardColumn, ChartSync, charts_block};
use crate::experiment::{pairs_chart, variant_runs};
use crate::run::endpoints::EndpointLabels;

const MAX_METRIC_COLUMNS: usize = 3;

pub(super) fn experiment_board(
    view: &ExperimentView,
    figures: &Figures,
    focus: &Focus,
    percentile: Percentile,
) -> Vec<BoardColumn> {
    let Some(variant) = shown_variant(view, focus) else { return Vec::new() };
    let runs = variant_runs(view);
    let subject = Subject::of(&runs);
    let mut metrics = board_metrics(&subject, &runs, figures, &focus.figures).unwrap_or_default();
    metrics.retain(|metric| metric.is_latency());
    let is_known = |metric: &Metric| figures.has_value(ONLY_ROW, variant, metric);
    if metrics.first().is_some_and(is_known) {
        let rates = view.judged.period_metrics.iter();
        metrics.extend(rates.filter(|it| it.statistic == Statistic::Throughput).cloned());
    } else {
        metrics = shown_metrics(view, view.judged.variants.get(variant - 1), percentile);
    }
    let has_errors = view.periods.iter().any(|period| period.error_share > 0.0);
    metrics.extend(has_errors.then(error_metric));

    let labels = EndpointLabels::new(&runs);
    let column = |metric: &Metric| {
        let tile = named_tile(figures.tile(ONLY_ROW, variant, metric), &subject, &labels, metric);
        let chart = ChartWithNote::without_note(metric_chart(view, metric));
        // Each period's clients have their own dots.
        let periods = runs.iter().map(|run| vec![*run]).collect();
        BoardColumn::new(vec![tile], ChartSync::None, chart).with_dots(figures.dots_chart(
            metric,
            periods,
            &RunSelection::default(),
        ))
    };
    metrics.iter().filter(|metric| is_known(metric)).map(column).collect()
}

/// The charts of the pairs that are finished so far.
pub fn pair_charts_block(view: &ExperimentView) -> Block {
    let metrics = shown_metrics(view, None, Percentile::P50);
    let charts = metrics.iter().map(|metric| metric_chart(view, metric));
    charts_block(TAB_CHART_HEIGHT, ChartSync::None, charts.collect())
}

pub fn tested_percentiles(view: &ExperimentView) -> Vec<Percentile> {
    let is_tested = |percentile: &Percentile| {
        let statistic = Statistic::Percentile(percentile.quantile());
        view.judged.period_metrics.iter().any(|metric| metric.statistic == statistic)
    };
    Percentile::ALL.into_iter().filter(is_tested).collect()
}

fn metric_chart(view: &ExperimentView, metric: &Metric) -> Result<OptionalChart, ChartError> {
    let value_of = |period: &PeriodView| value_in_period(view, period, metric);
    let included = view.periods.iter().filter(|period| period.excluded.is_none());
    let axis = match metric.display_unit {
        _ if metric.is_latency() => latency_axis(extent_of(included.filter_map(value_of))),
        DisplayUnit::Percent => ChartAxis::linear("errors", AxisQuantity::Fraction),
        DisplayUnit::PerSecond => ChartAxis::linear("", AxisQuantity::PerSecond),
        _ => ChartAxis::linear("", AxisQuantity::Plain),
    };
    let title = if *metric == error_metric() { "Errors" } else { &metric.name };
    pairs_chart(view, title, axis, &value_of)
}

/// The period must be included.
fn value_in_period(view: &ExperimentView, period: &PeriodView, metric: &Metric) -> Option<f64> {
    if *metric == error_metric() {
        return Some(period.error_share);
    }
    if let Some(index) = view.judged.period_metrics.iter().position(|known| known == metric) {
        return *period.values.get(index)?;
    }
    let variant = period.variant as usize;
    let exploratory = &view.judged.variants.get(variant.saturating_sub(1))?.exploratory;
    let values = &exploratory.iter().find(|it| it.metric() == metric && !it.is_pooled())?.values;
    let own =
        view.periods.iter().filter(|it| it.variant == period.variant && it.excluded.is_none());
    let pair = own.take_while(|it| it.started_s < period.started_s).count();
    if variant == 0 { &values.baseline } else { &values.candidate }.get(pair).copied()
}

/// The size of a difference that matters, or 0.
fn relevance(ReportedMetric { judged, tests, .. }: &ReportedMetric) -> f64 {
    if tests.is_relevant_difference() { judged.estimate.ratio.ln().abs() } else { 0.0 }
}

/// Latencies come first. Of too many, those with the largest differences are shown.
fn shown_metrics(
    view: &ExperimentView,
    variant: Option<&JudgedVariant>,
    percentile: Percentile,
) -> Vec<Metric> {
    let tested = tested_percentiles(view);
    let chosen =
        Some(percentile).filter(|chosen| tested.contains(chosen)).or(tested.first().copied());
    let is_chosen = |(_, metric): &(usize, &Metric)| match metric.statistic {
        Statistic::Percentile(quantile) => chosen.is_some_and(|it| it.quantile() == quantile),
        _ => true,
    };
    let size = |(_, metric): &(usize, &Metric)| {
        let mut primaries = variant.iter().flat_map(|variant| &variant.primaries);
        primaries.find(|primary| primary.metric() == *metric).map_or(0.0, relevance)
    };
    let mut shown = Vec::from_iter(view.judged.period_metrics.iter().enumerate().filter(is_chosen));
    shown.sort_by(|a, b| size(b).total_cmp(&size(a)));
    shown.truncate(MAX_METRIC_COLUMNS);
    shown.sort_by_key(|(index, metric)| (!metric.is_latency(), *index));
    // A judged metric has the unit that fits its values.
    let as_judged = |(_, metric): (usize, &Metric)| {
        let primaries = variant.iter().flat_map(|variant| &variant.primaries);
        primaries.map(ReportedMetric::metric).find(|it| *it == metric).unwrap_or(metric).clone()
    };
    shown.into_iter().map(as_judged).collect()
}

/// The index of the variant that the headline names, or else of the first with the largest
/// difference that matters.
pub(super) fn shown_variant(view: &ExperimentView, focus: &Focus) -> Option<usize> {
    let largest = |it: &JudgedVariant| it.primaries.iter().map(relevance).fold(0.0, f64::max);
    let variants = view.judged.variants.iter().enumerate().rev();
    let (index, _) = variants.max_by(|(_, a), (_, b)| largest(a).total_cmp(&largest(b)))?;
    let is_named = focus.group > 0 && !focus.figures.is_empty();
    Some(if is_named { focus.group } else { index + 1 })
}

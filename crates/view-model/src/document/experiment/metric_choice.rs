//! Chooses what the board of an experiment shows.

use fwit_analysis::experiment::view::{
    ExperimentView, MetricComparison, MetricUnit, VariantComparison,
};
use fwit_analysis::run::view::Percentile;

use super::metric_names::percentile_of;

const MAX_METRIC_COLUMNS: usize = 3;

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
pub(super) fn shown_metrics(
    view: &ExperimentView,
    focus: Option<&VariantComparison>,
    percentile: Percentile,
) -> Vec<usize> {
    let tested = tested_percentiles(view);
    let chosen =
        Some(percentile).filter(|chosen| tested.contains(chosen)).or(tested.first().copied());
    let is_chosen = |index: &usize| {
        let (name, _) = &view.metrics[*index];
        percentile_of(name).is_none_or(|other| Some(other) == chosen)
    };
    let size =
        |index: &usize| focus.and_then(|c| primary_of(view, c, *index)).map_or(0.0, relevance);
    let mut shown = Vec::from_iter((0..view.metrics.len()).filter(is_chosen));
    shown.sort_by(|a, b| size(b).total_cmp(&size(a)));
    shown.truncate(MAX_METRIC_COLUMNS);
    shown.sort_by_key(|index| {
        let (_, unit) = &view.metrics[*index];
        (*unit != MetricUnit::Micros, *index)
    });
    shown
}

pub(super) fn primary_of<'a>(
    view: &ExperimentView,
    c: &'a VariantComparison,
    index: usize,
) -> Option<&'a MetricComparison> {
    let (name, _) = &view.metrics[index];
    c.primaries.iter().find(|metric| metric.name == *name)
}

/// The comparison with the largest difference that matters. Of equal ones, it is the first.
pub(super) fn most_relevant_comparison(view: &ExperimentView) -> Option<&VariantComparison> {
    let largest = |c: &VariantComparison| c.primaries.iter().map(relevance).fold(0.0, f64::max);
    view.comparisons.iter().rev().max_by(|a, b| largest(a).total_cmp(&largest(b)))
}

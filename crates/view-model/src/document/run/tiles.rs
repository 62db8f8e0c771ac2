//! Tiles that several kinds of boards have.

use fwit_analysis::run::view::{ErrorCount, LatencySummary, Percentile, RunView};

use crate::document::{MetricTile, TableCell};
use crate::latency_format::{format_max, percentile_cell};
use crate::number_format::format_integer;
use crate::page::view_state::percentile_label;
use crate::run::latency_choice::best_tail;

pub(in crate::document) fn errors_tile(RunView { total, .. }: &RunView) -> MetricTile {
    let tile = MetricTile::from_failures(
        "Errors",
        total.errors(),
        &format_integer(total.errors() + total.successes()),
    );
    match total.error_count() {
        ErrorCount::Exact(_) => tile,
        errors => MetricTile {
            tone: tile.tone,
            ..MetricTile::new("Errors", "", errors.qualify(format_integer(total.errors())), "")
        },
    }
}

pub(in crate::document) fn percentile_tile(
    name: &str,
    summary: Option<&LatencySummary>,
    percentile: Percentile,
) -> MetricTile {
    let value = summary
        .map_or("–".into(), |summary| TableCell::from(percentile_cell(summary, percentile)).text);
    MetricTile::new(name, &percentile_label(percentile), value, "ms")
}

/// The best tail that the selected requests have, or else their maximum.
pub(super) fn tail_tile(
    name: &str,
    whole: &LatencySummary,
    selected: &LatencySummary,
) -> MetricTile {
    match best_tail(&[selected]) {
        None if whole.has_max() && selected.count_including_censored() > 0 => {
            MetricTile::new(name, "max", format_max(selected), "ms")
        }
        tail => percentile_tile(name, Some(selected), tail.unwrap_or(Percentile::P99)),
    }
}

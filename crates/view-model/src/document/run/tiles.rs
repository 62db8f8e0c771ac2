//! Tiles that several kinds of boards have.

use fwit_analysis::run::view::{Measure, Percentile, RunView};

use crate::document::MetricTile;
use crate::number_format::format_integer;
use crate::page::view_state::OPERATION_KINDS;

/// Files have the latencies of reads and writes only as cluster latencies.
pub(in crate::document) fn has_reads_and_writes(run: &RunView, measure: Measure) -> bool {
    let has_median = |(kind, _): &(_, _)| {
        run.summary_of_kind(*kind)
            .is_some_and(|summary| summary.count > 0 && summary.has_percentile(Percentile::P50))
    };
    measure == Measure::Cluster && OPERATION_KINDS.iter().all(has_median)
}

pub(super) fn errors_tile(run: &RunView) -> MetricTile {
    MetricTile::from_failures(
        "Errors",
        run.total.errors(),
        &format_integer(run.total.errors() + run.total.successes()),
    )
}

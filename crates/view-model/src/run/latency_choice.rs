//! Decides which latency figures a run has the data for.

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::view::{LatencySummary, Measure, Percentile, RunView};

use crate::filter_names::OPERATION_KINDS;

/// Files have the latencies of reads and writes only as cluster latencies.
pub(crate) fn has_reads_and_writes(run: &RunView, measure: Measure) -> bool {
    let has_median = |(kind, _): &(_, _)| {
        run.summary_of_kind(*kind)
            .is_some_and(|summary| summary.count > 0 && summary.has_percentile(Percentile::P50))
    };
    measure == Measure::Cluster && !is_api(run) && OPERATION_KINDS.iter().all(has_median)
}

/// The highest of p99, p95 and p90 that all of these latencies have enough samples for.
pub(crate) fn best_tail(summaries: &[&LatencySummary]) -> Option<Percentile> {
    let is_known = |tail: &Percentile| {
        summaries.iter().all(|summary| summary.percentile_us_if_enough_samples(*tail).is_some())
    };
    Percentile::TAILS.into_iter().find(is_known)
}

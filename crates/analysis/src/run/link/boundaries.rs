//! Chooses the cells of a link's histograms.

use fwit_run_file::format::RunFile;
use hdrhistogram::Histogram;

use super::compact_histograms::CellBoundaries;
use crate::run::view::{Measure, RunView};

/// The latencies that tables show get their own cells. `histograms` are those of the run's
/// `latency`, followed by those of `censored`.
pub(super) fn choose_cell_boundaries(
    run: &RunFile,
    view: &RunView,
    histograms: &[Histogram<u64>],
    cells_per_decade: u32,
) -> CellBoundaries {
    let longest = histograms.iter().map(|h| h.max()).max().unwrap_or_default();
    let mut ends = CellBoundaries::new(cells_per_decade, longest);
    let is_present = |measure: &Measure| run.latency.iter().any(|entry| entry.measure == *measure);
    let measures: Vec<Measure> = Measure::ALL.into_iter().filter(is_present).collect();
    for row in [&view.total].into_iter().chain(&view.by_op).chain(&view.by_node) {
        for summary in measures.iter().map(|measure| row.latency(*measure)) {
            let uncensored = summary.censored.map(|c| c.successes_at_us).unwrap_or_default();
            summary.at_us.into_iter().chain(uncensored).for_each(|us| ends.add_own_cell_for(us));
            ends.add_own_cell_for(summary.max_us);
        }
    }
    view.by_kind
        .iter()
        .flat_map(|(_, summary)| summary.at_us)
        .for_each(|us| ends.add_own_cell_for(us));
    // Keep exact values for censored latencies, so that their order relative to the other latencies
    // does not change.
    for histogram in histograms.iter().skip(run.latency.len()) {
        histogram
            .iter_recorded()
            .for_each(|bucket| ends.add_own_cell_for(bucket.value_iterated_to()));
    }
    ends
}

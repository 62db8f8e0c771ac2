//! Summarizes one part for the merged run's list of browsers.

use fwit_quantities::sample::Measure;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::format::NodeCountsRecord;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::latencies::EncodedHistogram;

use super::part::RunPart;
use crate::run::summary;

/// Its start and its clients are left at 0, because they depend on the other parts. Its health and
/// its environment are left for the caller to move in.
pub(super) fn summarize_part(part: &RunPart) -> BrowserResult {
    let RunPart { name, clock, error, run, .. } = part;
    let sum = |count_of: fn(&NodeCountsRecord) -> u64| {
        run.counts.iter().fold(0_u64, |sum, counts| sum.saturating_add(count_of(counts)))
    };
    let service = run.latency.iter().filter(|entry| entry.measure == Measure::Service);
    let service = EncodedHistogram::sum_histograms(service.map(|entry| &entry.hist));
    BrowserResult {
        name: name.clone(),
        ended: Some(run.ended),
        problem: error.clone(),
        clock_ahead_s: round_to_three_decimals(clock.ahead_s),
        clock_within_s: round_to_three_decimals(clock.uncertainty_s),
        measured_s: run.window.measured_s,
        issued: sum(|c| c.counts.issued),
        completed: sum(NodeCountsRecord::successes_for_rate),
        errors: sum(|c| c.counts.errors()),
        in_flight: run.concurrency.effective,
        waiting: run.concurrency.waiting,
        service: summary::summarize_histogram(&service),
        time_sources: run.time_sources,
        ..BrowserResult::default()
    }
}

//! Divides a run's time into the spans of its buckets.

use fwit_run_file::format::{PerSecondRecord, RunFile};

use super::grid::BucketGrid;
use crate::run::measured_seconds::{
    end_of_complete_seconds, end_of_series_s, first_measured_second, seconds_between,
};
use crate::run::selection::RunSelection;

/// Files have no later seconds.
const MAX_SERIES_S: u32 = 86_400;

/// The time of a [`super::TimeBucket`], with the seconds that the file has of it.
pub(super) struct BucketSpan<'a> {
    pub from_s: u32,
    pub length_s: u32,
    pub duration_s: f64,
    pub inside: &'a [PerSecondRecord],
}

pub(super) fn list_spans<'a>(
    file: &'a RunFile,
    selection: &RunSelection,
    grid: &BucketGrid,
) -> Vec<BucketSpan<'a>> {
    let seconds = &file.series.seconds;
    let run_end =
        if seconds.is_empty() { 0 } else { end_of_complete_seconds(file).min(MAX_SERIES_S) };
    let (mut from, end) =
        selection.seconds.map_or((0, run_end), |(from, to)| (from, to.min(run_end)));
    let anchor = selection.seconds.map_or(first_measured_second(file), |(from, _)| from);
    // The window of an import ends with its last response, within a second.
    let includes_last_response =
        file.source.is_some() && selection.seconds.is_none_or(|(_, to)| to > end);

    let mut spans = Vec::new();
    while from < end {
        let to = grid.end_of_bucket_s(from, anchor).min(end);
        let (first_after, end_s) = if includes_last_response && to == end {
            (to + 1, end_of_series_s(file).clamp(f64::from(to), f64::from(to) + 1.0))
        } else {
            (to, f64::from(to))
        };
        spans.push(BucketSpan {
            from_s: from,
            length_s: to - from,
            duration_s: end_s - f64::from(from),
            inside: seconds_between(file, from, first_after),
        });
        from = to;
    }
    spans
}

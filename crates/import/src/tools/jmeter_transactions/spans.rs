//! Compares the times of a thread's rows, to see whether a transaction encloses others.

use crate::tools::jmeter_head::FileHeadSample;

/// When a row of a thread began and ended, µs.
pub(super) struct SampleSpan<'r> {
    from: i64,
    to: i64,
    pub row: &'r FileHeadSample,
}

/// The rows of a thread, sorted by their start. `timeStamp` is the start or the end, depending on
/// JMeter's settings: with the right one, requests don't overlap.
pub(super) fn sorted_spans(
    mut rows: Vec<&FileHeadSample>,
    resolution_us: i64,
) -> Vec<SampleSpan<'_>> {
    rows.sort_by_key(|row| row.at_us);
    let requests: Vec<&FileHeadSample> =
        rows.iter().copied().filter(|row| !row.is_transaction).collect();
    let Overlaps { as_starts, as_ends } =
        match count_overlaps_per_timestamp_meaning(&requests, resolution_us) {
            Overlaps { as_starts: 0, as_ends: 0 } => {
                count_overlaps_per_timestamp_meaning(&rows, resolution_us)
            }
            counts => counts,
        };
    let span = |row: &'_ FileHeadSample| {
        let length = row.took_us.saturating_add(row.idle_us);
        let at = row.at_us.unwrap_or_default();
        let from = if as_starts > as_ends { at.saturating_sub(length) } else { at };
        (from, from.saturating_add(length))
    };
    let mut spans: Vec<SampleSpan<'_>> = rows
        .into_iter()
        .map(|row| {
            let (from, to) = span(row);
            SampleSpan { from, to, row }
        })
        .collect();
    spans.sort_by_key(|span| span.from);
    spans
}

/// Number of overlapping rows if the timestamps are start times, and if they are end times.
#[derive(Default)]
struct Overlaps {
    as_starts: usize,
    as_ends: usize,
}

fn count_overlaps_per_timestamp_meaning(rows: &[&FileHeadSample], resolution_us: i64) -> Overlaps {
    rows.windows(2).fold(Overlaps::default(), |Overlaps { as_starts, as_ends }, pair| {
        let [before, after] = [pair[0], pair[1]].map(|row| row.at_us.unwrap_or_default());
        let gap_us = after.saturating_sub(before).saturating_add(2 * resolution_us);
        let is_over = |row: &FileHeadSample| usize::from(gap_us < row.took_us);
        Overlaps { as_starts: as_starts + is_over(pair[0]), as_ends: as_ends + is_over(pair[1]) }
    })
}

/// Whether a transaction took as long as the requests after its start together.
pub(super) fn duration_matches_sum_of_requests(
    transaction: &SampleSpan<'_>,
    spans: &[SampleSpan<'_>],
    resolution_us: i64,
) -> bool {
    let count = transaction.row.samples;
    let from = transaction.from.saturating_sub(resolution_us);
    let requests = spans.iter().filter(|span| !span.row.is_transaction && span.from >= from);
    let took: Vec<i64> = requests.take(count).map(|span| span.row.took_us).collect();
    let sum = took.iter().fold(0, |sum: i64, us| sum.saturating_add(*us));
    let tolerance_us = resolution_us.saturating_mul(took.len() as i64 + 1);
    count > 0
        && took.len() == count
        && sum.abs_diff(transaction.row.took_us) <= tolerance_us.unsigned_abs()
}

/// Whether a row lies in a transaction. Of two transactions with the same times, the one that was
/// written first lies in the other.
pub(super) fn contains_other_row(
    outer_index: usize,
    outer: &SampleSpan<'_>,
    spans: &[SampleSpan<'_>],
) -> bool {
    spans.iter().enumerate().any(|(i, inner)| {
        let is_within = outer.from <= inner.from && inner.from < outer.to && inner.to <= outer.to;
        let is_same = (inner.from, inner.to) == (outer.from, outer.to);
        i != outer_index && is_within && (i < outer_index || !is_same || !inner.row.is_transaction)
    })
}

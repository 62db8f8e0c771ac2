//! Chooses the best of the reports that browsers give of the same thing.

use std::cmp::Reverse;

/// A browser's report, with the start of its part. It is ranked by the number of polls, then by
/// part number.
#[derive(Debug)]
pub(super) struct RankedReport<T> {
    pub rank: (u64, Reverse<u32>),
    pub start_us: i64,
    pub reported: T,
}

/// Keeps the report with the higher rank.
pub(super) fn keep_higher_ranked<T>(best: &mut Option<RankedReport<T>>, report: RankedReport<T>) {
    if best.as_ref().is_none_or(|best| report.rank > best.rank) {
        *best = Some(report);
    }
}

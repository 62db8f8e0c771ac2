//! Derives the per-second series from Artillery's periods.

use std::ops::RangeInclusive;

use super::metrics::{PeriodMetrics, RequestCounts};
use crate::draft::RunDraft;
use crate::tools::even_share::even_share;
use crate::tools::json_numbers::parse_rounded_latency_us;

/// Periods last ten seconds. Of one that claims to be far longer, only this much is used.
const MAX_PERIOD_MS: i64 = 60_000;

/// Fills the seconds from the periods: spreads the counts of a period over the seconds in which it
/// has metrics.
pub(super) fn spread_periods_over_seconds(
    draft: &mut RunDraft,
    periods: &[PeriodMetrics],
    run_range: Option<&RangeInclusive<i64>>,
) {
    if periods.is_empty() {
        return;
    }
    let op = ("all requests", None);
    for period in periods {
        let Some((first, last)) = period.time_range().map(RangeInclusive::into_inner) else {
            draft.warn_of_loss("Periods without a time were left out.");
            continue;
        };
        if run_range.is_some_and(|run| first < *run.start() || last > *run.end() || first > last) {
            draft.warn("Periods outside of the run were left out.");
            continue;
        }
        let seconds = (last.min(first + MAX_PERIOD_MS) - first).max(0) / 1_000 + 1;
        let RequestCounts { successes, errors } = period.count_successes_and_errors();
        let times = period.latency_summary("http.response_time");
        let p50 = times.and_then(|t| parse_rounded_latency_us(&t.median, 1e3));
        let p99 = times.and_then(|t| parse_rounded_latency_us(&t.p99, 1e3));
        for i in 0..seconds {
            let began_us = (first + i * 1_000) * 1_000;
            let part = |sum| even_share(sum, i, seconds);
            draft.add_counts_to_second(began_us, op, part(successes), part(errors), None);
            if let (Some(p50), Some(p99)) = (p50, p99) {
                draft.set_percentiles_for_second(began_us, p50, p99.max(p50));
            }
        }
    }
    draft.warn("Artillery reports periods of ten seconds: within one, charts over time are flat.");
}

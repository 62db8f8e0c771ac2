//! Detects an outage while the run is in progress.

use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};

/// Seconds without a success are shown as an outage once this many requests are missing, judging by
/// the [`USUAL_RATE_SECONDS`] before them.
const MIN_MISSING_REQUESTS: f64 = 10.0;
const USUAL_RATE_SECONDS: usize = 10;

/// The number of `seconds` at the end without a success, if they are an outage.
pub(crate) fn find_ongoing_outage_s(
    live: &LiveSnapshot,
    seconds: &[PerSecondView],
) -> Option<usize> {
    let idle_s = seconds.iter().rev().take_while(|second| second.successes == 0).count();
    let before = seconds.iter().rev().skip(idle_s).take(USUAL_RATE_SECONDS);
    let usual_per_s =
        before.clone().map(|s| f64::from(s.successes)).sum::<f64>() / before.count().max(1) as f64;
    let is_trying = live.in_flight + live.waiting > 0 || seconds.last()?.errors > 0;
    (is_trying && usual_per_s * idle_s as f64 >= MIN_MISSING_REQUESTS).then_some(idle_s)
}

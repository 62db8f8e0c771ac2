//! Formats a measured proportion for a table.

use fwit_stats::distributions::clopper_pearson_interval;

/// `4.2 % (3.4 to 5.2)`: the proportion with Clopper and Pearson's 95 % interval.
pub fn format_proportion_with_interval(hits: u64, trials: u64) -> String {
    let percent = 100.0 * hits as f64 / trials.max(1) as f64;
    let [low, high] = clopper_pearson_interval(hits, trials, 0.95).map(|p| 100.0 * p);
    format!("{percent:.1} % ({low:.1} to {high:.1})")
}

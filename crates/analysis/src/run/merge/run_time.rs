//! Converts times since 1970 to times since the run's start.

use fwit_run_file::histogram_codec::round_to_three_decimals;

/// Converts a time to µs since the run's start.
pub(super) fn micros_since(run_start_us: i64, at_us: i64) -> u64 {
    u64::try_from(at_us.saturating_sub(run_start_us)).unwrap_or_default()
}

/// Converts a time to s since the run's start.
pub(super) fn seconds_since(run_start_us: i64, at_us: i64) -> f64 {
    round_to_three_decimals(micros_since(run_start_us, at_us) as f64 / 1e6)
}

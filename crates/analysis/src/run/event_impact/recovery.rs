//! Measures when the throughput recovered from an event.

use fwit_run_file::format::PerSecondRecord;
use serde::{Deserialize, Serialize};

use super::TimeRangeStats;
use crate::run::measured_seconds::count_successes;

/// Measuring recovery needs at least this many seconds before the event, and this many successful
/// requests in them.
const MIN_BASELINE_S: u32 = 3;
const MIN_BASELINE_SUCCESSES: u64 = 30;
/// Throughput has recovered when its mean over this many seconds reaches this share of its value
/// before.
const RECOVERY_WINDOW_S: usize = 3;
const RECOVERED_SHARE: f64 = 0.9;
/// If the run ends sooner than this after an event, and the rate is above this share of its value
/// before, it is unknown whether the throughput would have recovered.
const MIN_OBSERVED_S: u32 = 10;
const OUTAGE_SHARE: f64 = 0.5;
/// An event may take effect up to this long after its end, s.
const MAX_DIP_DELAY_S: u32 = 10;

/// Whether the throughput recovered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum ThroughputRecovery {
    /// Not measured: there was too little data before the event, or the load itself was changed.
    #[default]
    Unknown,
    /// No three-second mean fell below 90 % of the earlier throughput.
    Undisturbed,
    /// Throughput was back at 90 % of its earlier value this many seconds after the event began.
    After(f64),
    /// It had not recovered by the end of the measured time.
    Never,
}

/// The mean throughput of [`RECOVERY_WINDOW_S`] seconds.
struct WindowMean {
    from_s: u32,
    is_recovered: bool,
}

/// Time from `at_s` until the throughput recovered. Three-second means are compared with the mean
/// before the event, because single seconds with few requests vary a lot.
pub(super) fn measure_throughput_recovery(
    seconds: &[&PerSecondRecord],
    before: TimeRangeStats,
    at_s: f64,
    from: u32,
    until: u32,
) -> ThroughputRecovery {
    let enough = before.rate_per_s * f64::from(before.seconds) >= MIN_BASELINE_SUCCESSES as f64;
    if before.seconds < MIN_BASELINE_S || !enough {
        return ThroughputRecovery::Unknown;
    }
    let later: Vec<&&PerSecondRecord> = seconds.iter().filter(|s| s.t_s >= from).collect();
    let limit = RECOVERED_SHARE * before.rate_per_s;
    let means: Vec<WindowMean> = later
        .windows(RECOVERY_WINDOW_S)
        .map(|w| {
            let mean =
                w.iter().map(|s| count_successes(s)).sum::<u64>() as f64 / RECOVERY_WINDOW_S as f64;
            WindowMean { from_s: w[0].t_s, is_recovered: mean >= limit }
        })
        .collect();
    let dip =
        means.iter().position(|mean| !mean.is_recovered && mean.from_s <= until + MAX_DIP_DELAY_S);
    let Some(dip) = dip else {
        return if means.is_empty() {
            ThroughputRecovery::Unknown
        } else {
            ThroughputRecovery::Undisturbed
        };
    };
    if let Some(recovered) = means[dip..].iter().find(|mean| mean.is_recovered) {
        return ThroughputRecovery::After((f64::from(recovered.from_s) - at_s).max(0.0));
    }
    let is_short = later.last().is_some_and(|last| last.t_s < from + MIN_OBSERVED_S);
    let final_rate = later
        .iter()
        .rev()
        .take(RECOVERY_WINDOW_S)
        .map(|s| count_successes(s) as f64 / RECOVERY_WINDOW_S as f64);
    let is_outage = final_rate.sum::<f64>() < OUTAGE_SHARE * before.rate_per_s;
    if is_short && !is_outage { ThroughputRecovery::Unknown } else { ThroughputRecovery::Never }
}

//! Derives the delay of the native engine's requests from how late its timers were.

/// The mean and the p99 of a timer's lateness on an idle machine, µs. They come from the timers'
/// resolution, and delay no response.
const IDLE_MEAN_US: f64 = 1_200.0;
const IDLE_P99_US: f64 = 2_000.0;
/// A stall of this length is a single freeze, and not a part of the usual lateness, µs.
const MIN_FREEZE_US: f64 = 1e6;
/// A lower mean lateness also occurs if other programs only compete for the CPU, µs.
const MIN_THROTTLED_MEAN_US: f64 = 5_000.0;
/// The stalled shares of the time that count as throttling. An estimate far above 1 means a steady
/// lateness instead of stalls.
const THROTTLED_SHARES: std::ops::Range<f64> = 0.4..1.5;

#[derive(Clone, Copy, Debug)]
pub(super) struct NativeDelay {
    /// Of a typical request, µs.
    pub typical_us: f64,
    /// Of the slowest requests, µs.
    pub tail_us: f64,
    /// Whether the engine was stopped again and again for much of the time, as by a CPU quota.
    pub is_throttled: bool,
}

impl NativeDelay {
    /// `cycle_us` is the mean time between the requests of a client, in a closed load.
    pub fn new(
        [mean_lateness_us, p99_lateness_us]: [f64; 2],
        cycle_us: Option<f64>,
    ) -> NativeDelay {
        let mean_us = (mean_lateness_us - IDLE_MEAN_US).max(0.0);
        let stall_us = (p99_lateness_us - IDLE_P99_US).max(mean_us);
        // During a stall, a timer is on average late by half of its length.
        let stalled_share = 2.0 * mean_us / stall_us.max(1.0);
        let is_freeze = stall_us >= MIN_FREEZE_US;
        let is_throttled = !is_freeze
            && mean_us > MIN_THROTTLED_MEAN_US
            && THROTTLED_SHARES.contains(&stalled_share);
        let typical_us = match cycle_us {
            // Clients fall into step with the stalls, so each request may wait for a whole one.
            _ if is_throttled => stall_us,
            // Clients send nothing during a freeze, so it delays only one request of each.
            Some(cycle_us) if is_freeze => mean_us.min(stalled_share * cycle_us),
            _ => mean_us,
        };
        NativeDelay { typical_us, tail_us: stall_us, is_throttled }
    }
}

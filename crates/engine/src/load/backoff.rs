//! The pauses of a client after a failed connection or a `Retry-After`.

use std::cell::Cell;

use fwit_quantities::units::Micros;

use crate::run_windows::TimeWindow;

/// Why a client pauses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ClientPauseReason {
    /// Its connection failed.
    #[default]
    Failure,
    /// The node asked for it (`Retry-After`).
    RetryAfter,
}

/// How long a client paused, by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientPauseTotals {
    pub after_failures: Micros,
    pub retry_after: Micros,
}

#[derive(Clone, Copy, Debug, Default)]
struct Pause {
    from: Micros,
    until: Micros,
    cause: ClientPauseReason,
}

/// The pauses of a client.
#[derive(Debug, Default)]
pub struct ClientPauseTracker {
    last: Cell<Pause>,
    /// All before it, as far as they were in the measured window.
    before: Cell<ClientPauseTotals>,
}

impl ClientPauseTracker {
    /// Records a pause that begins when the last one is over.
    pub(crate) fn record_pause(
        &self,
        from: Micros,
        until: Micros,
        cause: ClientPauseReason,
        window: TimeWindow,
    ) {
        self.before.set(self.totals_in_window(window));
        self.last.set(Pause { from, until, cause });
    }

    /// How long the client has paused in this window.
    pub fn totals_in_window(&self, window: TimeWindow) -> ClientPauseTotals {
        let Pause { from, until, cause } = self.last.get();
        let time = window.overlap(from, until);
        let mut all = self.before.get();
        match cause {
            ClientPauseReason::Failure => all.after_failures += time,
            ClientPauseReason::RetryAfter => all.retry_after += time,
        }
        all
    }
}

/// The backoff after the first failed connection. It doubles with each further failure, up to the
/// maximum. Each pause is a random 50 to 100 % of that, so that clients don't retry at the same
/// time.
const INITIAL_BACKOFF: Micros = Micros(100_000);
const MAX_BACKOFF: Micros = Micros(1_000_000);

/// The pause after this many failed connections in a row. `random` is between 0 and 1.
pub(crate) fn backoff_duration(failures: u32, random: f64) -> Micros {
    let doubled = INITIAL_BACKOFF.0 << failures.saturating_sub(1).min(10);
    Micros((doubled.min(MAX_BACKOFF.0) as f64 * (0.5 + 0.5 * random)) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pauses_in_the_measured_window_count() {
        let pauses = ClientPauseTracker::default();
        let window = TimeWindow { from: Micros(100), to: Micros(200) };
        pauses.record_pause(Micros(50), Micros(120), ClientPauseReason::Failure, window);
        pauses.record_pause(Micros(130), Micros(900), ClientPauseReason::RetryAfter, window);
        let paused = |until| pauses.totals_in_window(TimeWindow { to: Micros(until), ..window });
        assert_eq!(
            paused(150),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(20) }
        );
        assert_eq!(
            paused(200),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(70) }
        );
    }

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let backoff_ms: Vec<u64> = (1..8).map(|n| backoff_duration(n, 1.0).0 / 1_000).collect();
        assert_eq!(backoff_ms, [100, 200, 400, 800, 1_000, 1_000, 1_000]);
        assert_eq!(backoff_duration(u32::MAX, 0.0), Micros(500_000));
    }
}

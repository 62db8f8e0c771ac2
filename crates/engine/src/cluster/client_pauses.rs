//! Adds up how long a client has paused in the measured window.

use std::cell::Cell;

use fwit_quantities::units::Micros;

use crate::run_windows::TimeWindow;

/// Why a client pauses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientPauseReason {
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
    pub fn record_pause(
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
}

//! The pauses of a client after a failed connection or a `Retry-After`.

use std::cell::Cell;

use fwit_quantities::units::Micros;

use crate::run_windows::TimeWindow;

/// Why a client pauses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ClientPauseReason {
    /// This machine has run out of a resource.
    #[default]
    LocalFailure,
    /// Its connection failed, after a response.
    FirstFailure,
    /// Its connection failed again.
    RepeatedFailure,
    /// The node asked for it.
    RetryAfter { is_after_error: bool },
}

/// How long a client paused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientPauseTotals {
    pub after_failures: Micros,
    pub retry_after: Micros,
    /// The part of both in which its requests may have failed.
    pub hiding_errors: Micros,
    /// The part of both in which they may have succeeded.
    pub hiding_successes: Micros,
}

impl ClientPauseTotals {
    pub fn add(&mut self, more: ClientPauseTotals) {
        self.after_failures += more.after_failures;
        self.retry_after += more.retry_after;
        self.hiding_errors += more.hiding_errors;
        self.hiding_successes += more.hiding_successes;
    }

    #[must_use]
    pub fn divided_by(self, clients: u64) -> ClientPauseTotals {
        let divide = |time: Micros| Micros(time.0 / clients);
        ClientPauseTotals {
            after_failures: divide(self.after_failures),
            retry_after: divide(self.retry_after),
            hiding_errors: divide(self.hiding_errors),
            hiding_successes: divide(self.hiding_successes),
        }
    }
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
    /// Whether the request after it has failed. `None` until that has ended.
    has_next_failed: Cell<Option<bool>>,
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
        self.has_next_failed.set(None);
    }

    pub(crate) fn record_request_end(&self, has_failed: bool) {
        self.has_next_failed.update(|known| known.or(Some(has_failed)));
    }

    /// How long the client has paused in this window.
    pub fn totals_in_window(&self, window: TimeWindow) -> ClientPauseTotals {
        let Pause { from, until, cause } = self.last.get();
        let has_next_failed = self.has_next_failed.get() == Some(true);
        let (is_requested, hides_errors) = match cause {
            ClientPauseReason::LocalFailure => (false, false),
            ClientPauseReason::FirstFailure => (false, has_next_failed),
            ClientPauseReason::RepeatedFailure => (false, true),
            ClientPauseReason::RetryAfter { is_after_error } => (true, is_after_error),
        };
        let time_if = |applies| if applies { window.overlap(from, until) } else { Micros::ZERO };
        let mut all = self.before.get();
        all.add(ClientPauseTotals {
            after_failures: time_if(!is_requested),
            retry_after: time_if(is_requested),
            hiding_errors: time_if(hides_errors),
            hiding_successes: time_if(!has_next_failed),
        });
        all
    }
}

/// The backoff after the first failed connection. It doubles with each further failure, up to the
/// maximum. Each pause is a random 50 to 100 % of that, so that clients don't retry at the same
/// time.
const INITIAL_BACKOFF: Micros = Micros(100_000);
pub(crate) const MAX_BACKOFF: Micros = Micros(1_000_000);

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
        let retry_after = ClientPauseReason::RetryAfter { is_after_error: true };
        pauses.record_pause(Micros(50), Micros(120), ClientPauseReason::FirstFailure, window);
        pauses.record_pause(Micros(130), Micros(900), retry_after, window);
        let paused = |until| {
            let totals = pauses.totals_in_window(TimeWindow { to: Micros(until), ..window });
            [totals.after_failures.0, totals.retry_after.0]
        };
        assert_eq!([paused(150), paused(200)], [[20, 20], [20, 70]]);
    }

    #[test]
    fn the_cause_and_the_next_request_decide_what_a_pause_may_hide() {
        use ClientPauseReason::{FirstFailure, LocalFailure, RepeatedFailure, RetryAfter};
        for (cause, has_next_failed, errors_and_successes) in [
            (FirstFailure, false, [0, 10]),
            (FirstFailure, true, [10, 0]),
            (RepeatedFailure, false, [10, 10]),
            (LocalFailure, false, [0, 10]),
            (RetryAfter { is_after_error: true }, false, [10, 10]),
            (RetryAfter { is_after_error: false }, false, [0, 10]),
        ] {
            let pauses = ClientPauseTracker::default();
            let window = TimeWindow { from: Micros(0), to: Micros(100) };
            pauses.record_pause(Micros(0), Micros(10), cause, window);
            pauses.record_request_end(has_next_failed);
            pauses.record_request_end(!has_next_failed);
            let totals = pauses.totals_in_window(window);
            assert_eq!([totals.hiding_errors.0, totals.hiding_successes.0], errors_and_successes);
        }
    }

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let backoff_ms: Vec<u64> = (1..8).map(|n| backoff_duration(n, 1.0).0 / 1_000).collect();
        assert_eq!(backoff_ms, [100, 200, 400, 800, 1_000, 1_000, 1_000]);
        assert_eq!(backoff_duration(u32::MAX, 0.0), Micros(500_000));
    }
}

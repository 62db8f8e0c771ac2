//! Pauses all unmeasured requests after a server has responded with 429.

use std::cell::Cell;

use fwit_quantities::units::Micros;

/// Bounds of a pause without `Retry-After`. Between them, each pause doubles the time waited.
const MIN_PAUSE: Micros = Micros(250_000);
const MAX_PAUSE: Micros = Micros(4_000_000);
/// Long enough for a limit per minute.
const DEFAULT_MAX_WAIT: Micros = Micros(90_000_000);
/// `Retry-After` is rounded to seconds.
const RECOVERY_MARGIN: Micros = Micros(1_000_000);

#[derive(Debug)]
pub(crate) struct RateLimitBackoff {
    /// Requests fail if the server accepts none for this long.
    pub max_wait: Cell<Micros>,
    paused_until: Cell<Micros>,
    /// The first rejection since the last accepted request.
    limited_since: Cell<Option<Micros>>,
    longest_wait: Cell<Option<Micros>>,
}

impl RateLimitBackoff {
    pub fn new() -> RateLimitBackoff {
        RateLimitBackoff {
            max_wait: Cell::new(DEFAULT_MAX_WAIT),
            paused_until: Cell::default(),
            limited_since: Cell::default(),
            longest_wait: Cell::default(),
        }
    }

    pub fn paused_until(&self) -> Micros {
        self.paused_until.get()
    }

    /// Begins a pause. Returns `false` instead if the wait would be too long.
    pub fn try_pause(&self, retry_after: Option<Micros>, now: Micros) -> bool {
        let since = self.limited_since.get().unwrap_or(now);
        self.limited_since.set(Some(since));
        let until = now + retry_after.unwrap_or(now.since(since).min(MAX_PAUSE)).max(MIN_PAUSE);
        if until.since(since) > self.max_wait.get() {
            return false;
        }
        self.paused_until.update(|earlier| earlier.max(until));
        self.longest_wait.update(|longest| longest.max(Some(until.since(since))));
        true
    }

    pub fn record_accepted_request(&self) {
        self.limited_since.set(None);
    }

    /// How long the limit needs to recover from the requests so far, if they have reached it.
    pub fn take_recovery_time(&self) -> Option<Micros> {
        self.limited_since.set(None);
        self.longest_wait.take().map(|wait| wait + RECOVERY_MARGIN)
    }
}

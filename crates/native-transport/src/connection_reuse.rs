//! Learns when a server closes its kept-alive connections without notice (RFC 9112, 9.5), so that
//! few requests cross such a close.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU8, AtomicU64};
use std::sync::{Arc, Mutex, PoisonError};

use fwit_quantities::units::Micros;

/// How long a busy server may take to close a connection after it has decided to.
const MAX_CLOSE_DELAY: Micros = Micros(100_000);
/// A connection is not used in the last second before the server closes it.
const KEEP_ALIVE_MARGIN: Micros = Micros(1_000_000);

/// For how long a connection is reused if the server closes it after this idle time.
pub(crate) fn usable_idle_time(timeout: Micros) -> Micros {
    timeout - KEEP_ALIVE_MARGIN.min(Micros(timeout.0 / 2))
}

/// Whether a close that has arrived this long after a request was sent can have been on its way.
pub(crate) fn is_within_round_trip(waited: Micros, round_trip: Micros) -> bool {
    waited <= round_trip + MAX_CLOSE_DELAY
}

/// The state of an idle connection when a request takes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IdleState {
    pub idle_time: Micros,
    /// That of its last response.
    pub status: u16,
}

/// The record of a status counts the closes that followed it, until one connection stays open.
const KEEPS_OPEN: u8 = u8::MAX;
/// After this many, it is taken for the server's habit, and not for dropped requests.
const CLOSES: u8 = 3;
/// A status has three digits.
const STATUS_COUNT: usize = 1_000;

/// Which idle connections to one origin are reused.
#[derive(Debug)]
pub(crate) struct ReusePolicy {
    max_idle_us: AtomicU64,
    after_status: [AtomicU8; STATUS_COUNT],
}

impl Default for ReusePolicy {
    fn default() -> ReusePolicy {
        ReusePolicy {
            max_idle_us: AtomicU64::new(u64::MAX),
            after_status: [const { AtomicU8::new(0) }; STATUS_COUNT],
        }
    }
}

impl ReusePolicy {
    pub fn allows(&self, idle: IdleState) -> bool {
        idle.idle_time.0 < self.max_idle_us.load(Relaxed)
            && self.after(idle).load(Relaxed) != CLOSES
    }

    /// Whether a close belongs to the connection's last response, however late it arrives. uvicorn
    /// closes after an unhandled exception, but only when it has served all other waiting requests.
    pub fn expects_close(&self, idle: IdleState) -> bool {
        idle.status >= 500 && self.after(idle).load(Relaxed) != KEEPS_OPEN
    }

    /// Records that such a connection has carried another response.
    pub fn record_response(&self, idle: IdleState) {
        // A store for each response would move the cache line between the threads.
        if self.after(idle).load(Relaxed) != KEEPS_OPEN {
            self.after(idle).store(KEEPS_OPEN, Relaxed);
        }
    }

    /// Records that a request has crossed the close of such a connection.
    pub fn record_close(&self, idle: IdleState) {
        if self.expects_close(idle) {
            self.after(idle).store(CLOSES, Relaxed);
        } else if idle.idle_time > MAX_CLOSE_DELAY {
            self.max_idle_us.fetch_min(usable_idle_time(idle.idle_time).0, Relaxed);
        } else {
            // One restart must not end all reuse at a server that is known to keep connections.
            let count = |closes| (closes < CLOSES).then(|| closes + 1);
            let _known = self.after(idle).fetch_update(Relaxed, Relaxed, count);
        }
    }

    fn after(&self, idle: IdleState) -> &AtomicU8 {
        &self.after_status[usize::from(idle.status) % STATUS_COUNT]
    }
}

/// Clones share the policies, so that all threads know what one has learned.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReusePolicies(Arc<Mutex<BTreeMap<String, Arc<ReusePolicy>>>>);

impl ReusePolicies {
    pub fn for_origin(&self, origin: &str) -> Arc<ReusePolicy> {
        let mut policies = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        policies.entry(origin.to_owned()).or_default().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn idle(ms: u64, status: u16) -> IdleState {
        IdleState { idle_time: Micros(ms * 1_000), status }
    }

    #[test]
    fn an_idle_close_limits_the_idle_time() {
        let policy = ReusePolicy::default();
        policy.record_close(idle(5_000, 200));
        assert_eq!([0, 3_900, 4_100].map(|ms| policy.allows(idle(ms, 200))), [true, true, false]);
    }

    #[test]
    fn a_close_after_a_response_ends_reuse_after_that_status_unless_it_has_worked() {
        let policy = ReusePolicy::default();
        policy.record_response(idle(0, 200));
        policy.record_response(idle(0, 503));
        for status in [200, 200, 200, 201, 404, 404, 404, 500] {
            policy.record_close(idle(1, status));
        }
        let statuses = [200, 201, 404, 500, 503];
        assert_eq!(
            statuses.map(|it| policy.allows(idle(500, it))),
            [true, true, false, false, true]
        );
        assert_eq!(
            statuses.map(|it| policy.expects_close(idle(1, it))),
            [false, false, false, true, false]
        );
    }
}

//! Ends a load after an exact number of requests.

use std::cell::Cell;

use crate::signal::Signal;

#[derive(Debug)]
pub struct RequestLimit {
    limit: Option<u32>,
    begun: Cell<u32>,
    ended: Cell<u32>,
    /// Raised when the last request has ended.
    pub reached: Signal,
}

impl RequestLimit {
    pub(crate) fn new(limit: Option<u32>) -> RequestLimit {
        RequestLimit { limit, begun: Cell::new(0), ended: Cell::new(0), reached: Signal::default() }
    }

    pub(crate) fn allows_more(&self) -> bool {
        self.limit.is_none_or(|limit| self.begun.get() < limit)
    }

    pub(crate) fn record_begin(&self) {
        self.begun.update(|count| count.wrapping_add(1));
    }

    pub(super) fn record_end(&self) {
        self.ended.update(|count| count.wrapping_add(1));
        if self.limit == Some(self.ended.get()) {
            self.reached.raise();
        }
    }

    /// The share of the requests that have ended, 0 to 1. `None` without a limit.
    pub fn progress(&self) -> Option<f64> {
        self.limit.map(|limit| f64::from(self.ended.get()) / f64::from(limit))
    }
}

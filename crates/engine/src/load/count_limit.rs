//! Ends a load after an exact number of requests or passes.

use std::cell::Cell;

use fwit_plan::plan::{CountLimit, CountUnit};

use crate::signal::Signal;

#[derive(Debug)]
pub struct LimitCounter {
    limit: Option<CountLimit>,
    begun: Cell<u32>,
    ended: Cell<u32>,
    /// Raised when the last request or pass has ended.
    pub reached: Signal,
}

impl LimitCounter {
    pub(crate) fn new(limit: Option<CountLimit>) -> LimitCounter {
        LimitCounter { limit, begun: Cell::new(0), ended: Cell::new(0), reached: Signal::default() }
    }

    pub(crate) fn allows_pass(&self) -> bool {
        self.limit.is_none_or(|limit| self.begun.get() < limit.count)
    }

    /// Whether a pass that has begun may send another request.
    pub(crate) fn allows_later_request(&self) -> bool {
        self.counts(CountUnit::Passes) || self.allows_pass()
    }

    /// Counts a pass, and its first request.
    pub(crate) fn begin_pass(&self) {
        self.begun.update(|count| count.wrapping_add(1));
    }

    pub(super) fn begin_later_request(&self) {
        if self.counts(CountUnit::Requests) {
            self.begin_pass();
        }
    }

    /// A request outside a flow is a whole pass.
    pub(super) fn end_request(&self, is_step: bool) {
        if self.limit.is_some_and(|limit| limit.unit == CountUnit::Requests || !is_step) {
            self.record_end();
        }
    }

    pub(super) fn end_pass_of_flow(&self) {
        if self.counts(CountUnit::Passes) {
            self.record_end();
        }
    }

    fn counts(&self, unit: CountUnit) -> bool {
        self.limit.is_some_and(|limit| limit.unit == unit)
    }

    fn record_end(&self) {
        self.ended.update(|count| count + 1);
        if self.limit.is_some_and(|limit| limit.count == self.ended.get()) {
            self.reached.raise();
        }
    }

    /// The share that has ended, 0 to 1. `None` without a limit.
    pub fn progress(&self) -> Option<f64> {
        self.limit.map(|limit| f64::from(self.ended.get()) / f64::from(limit.count))
    }
}

//! Counts arrivals of an open load by the window in which they were due.

use std::cell::Cell;

#[derive(Debug, Default)]
pub struct ArrivalCount {
    total: Cell<u64>,
    measured: Cell<u64>,
}

impl ArrivalCount {
    pub(crate) fn increment(&self, is_measured: bool) {
        self.total.update(|count| count + 1);
        self.measured.update(|count| count + u64::from(is_measured));
    }

    /// Includes the warm-up.
    pub fn total(&self) -> u64 {
        self.total.get()
    }

    pub fn measured(&self) -> u64 {
        self.measured.get()
    }
}

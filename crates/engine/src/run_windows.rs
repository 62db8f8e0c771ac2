//! The times that divide a run into its warm-up and its measured window.

use fwit_quantities::units::Micros;

/// Times on the run's clock. The warm-up lasts from `start` to `measured_from`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunWindows {
    pub start: Micros,
    pub measured_from: Micros,
    pub measured_to: Micros,
}

impl RunWindows {
    pub(crate) fn measured(self) -> TimeWindow {
        TimeWindow { from: self.measured_from, to: self.measured_to }
    }

    /// The part of the measured window that has passed at `now`.
    pub fn measured_until(self, now: Micros) -> TimeWindow {
        TimeWindow { from: self.measured_from, to: now.min(self.measured_to) }
    }
}

/// A time range on the run's clock. It is empty if `to` is before `from`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimeWindow {
    pub from: Micros,
    pub to: Micros,
}

impl TimeWindow {
    pub fn duration(self) -> Micros {
        self.to.since(self.from)
    }

    /// How much of the time between `from` and `until` is inside the window.
    pub(crate) fn overlap(self, from: Micros, until: Micros) -> Micros {
        until.min(self.to).since(from.max(self.from))
    }
}

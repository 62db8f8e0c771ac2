//! Measures the time that requests spend in the system in two independent ways. By Little's law,
//! both agree.

use fwit_quantities::units::Micros;

use super::Recorder;

/// Both measurements for the same interval, in request-seconds.
#[derive(Clone, Copy, Debug)]
pub struct TimeInSystem {
    /// The sum of the times that the recorded requests spent in the system.
    pub recorded: f64,
    /// The integral of the number of requests in the system.
    pub counted: f64,
}

impl Recorder {
    pub fn time_in_system_in_second(&self, second: usize) -> TimeInSystem {
        let recorded_us = self.seconds.get(second).map_or(0, |tally| tally.recorded_us);
        TimeInSystem {
            recorded: recorded_us as f64 / 1e6,
            counted: self.in_system.mean_in_second(second),
        }
    }

    /// Checks Little's law, `λ W / L`, for the measured window up to `now`. The numerator is the
    /// time that recorded requests spent in the system. The denominator is the integral of the
    /// number of requests in the system, which is counted separately. The ratio is 1 if no time is
    /// missing. Requests in progress are not in the numerator yet, so the ratio is valid only after
    /// they have ended. `None` if no request was in the system.
    pub fn littles_law_ratio(&self, now: Micros) -> Option<f64> {
        let window = now.min(self.measured_to).since(self.measured_from).0 as f64;
        let area = self.system_window.mean_until(now.min(self.measured_to)) * window;
        (area > 0.0).then(|| self.recorded_us as f64 / area)
    }

    /// Adds the time that a request spent in the system.
    pub(super) fn add_time_in_system(&mut self, from: Micros, until: Micros) {
        self.recorded_us += until.min(self.measured_to).since(from.max(self.measured_from)).0;
        let mut at = from.max(self.start);
        while at < until {
            let second = (at.since(self.start).0 / 1_000_000 + 1) * 1_000_000;
            let stop = until.min(self.start + Micros(second));
            let Some(cell) = self.second_tally_mut(at) else { return };
            cell.recorded_us += stop.since(at).0;
            at = stop;
        }
    }
}

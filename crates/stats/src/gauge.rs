//! A number that changes over time (requests in flight, waiting clients), with its exact integral.

use fwit_quantities::units::Micros;

const US_PER_SECOND: u64 = 1_000_000;

/// A counter and its integral over time, per second.
#[derive(Clone, Debug)]
pub struct TimeWeightedGauge {
    start: Micros,
    value: u32,
    last_update: Micros,
    /// End of the second that `last_update` lies in.
    second_ends: Micros,
    /// Value times microseconds, for each second since the start. The last second is incomplete.
    by_second: Vec<f64>,
}

impl TimeWeightedGauge {
    /// A gauge with value zero, from `start` on.
    pub fn new(start: Micros) -> TimeWeightedGauge {
        TimeWeightedGauge {
            start,
            value: 0,
            last_update: start,
            second_ends: start,
            by_second: Vec::new(),
        }
    }

    /// The value now.
    pub fn value(&self) -> u32 {
        self.value
    }

    #[inline]
    pub fn increment(&mut self, now: Micros) {
        self.advance_to(now);
        self.value += 1;
    }

    /// Records at `now` an increment that took effect earlier, at `from`.
    #[inline]
    pub fn increment_backdated(&mut self, from: Micros, now: Micros) {
        self.advance_to(now);
        let start = self.start;
        let mut at = from.max(start);
        while at < self.last_update {
            let second = (at.since(start).0 / US_PER_SECOND) as usize;
            let stop = self.last_update.min(start + Micros((second as u64 + 1) * US_PER_SECOND));
            if let Some(area) = self.by_second.get_mut(second) {
                *area += stop.since(at).0 as f64;
            }
            at = stop;
        }
        self.value += 1;
    }

    #[inline]
    pub fn decrement(&mut self, now: Micros) {
        self.advance_to(now);
        self.value = self.value.saturating_sub(1);
    }

    /// Updates the integral to `now`. Does nothing if `now` is earlier than the last update.
    #[inline]
    pub fn advance_to(&mut self, now: Micros) {
        while self.last_update < now {
            if self.last_update == self.second_ends {
                self.second_ends += Micros(US_PER_SECOND);
                self.by_second.push(0.0);
            }
            let stop = now.min(self.second_ends);
            if let Some(area) = self.by_second.last_mut() {
                *area += f64::from(self.value) * stop.since(self.last_update).0 as f64;
            }
            self.last_update = stop;
        }
    }

    /// The average over a whole second of the run.
    pub fn mean_in_second(&self, second: usize) -> f64 {
        self.by_second.get(second).map_or(0.0, |area| area / US_PER_SECOND as f64)
    }
}

/// A gauge that is integrated over one time window only.
#[derive(Clone, Copy, Debug)]
pub struct WindowedGauge {
    value: u32,
    last_update: Micros,
    from: Micros,
    to: Micros,
    area: f64,
}

impl WindowedGauge {
    /// The current value.
    pub fn value(&self) -> u32 {
        self.value
    }

    /// Over `from..to`.
    pub fn new(from: Micros, to: Micros) -> WindowedGauge {
        WindowedGauge { value: 0, last_update: from, from, to, area: 0.0 }
    }

    /// The value becomes `value` at `now`.
    #[inline]
    fn set(&mut self, value: u32, now: Micros) {
        let now = now.clamp(self.from, self.to);
        self.area += f64::from(self.value) * now.since(self.last_update).0 as f64;
        self.last_update = self.last_update.max(now);
        self.value = value;
    }

    #[inline]
    pub fn increment(&mut self, now: Micros) {
        self.set(self.value + 1, now);
    }

    /// Records at `now` an increment that took effect earlier, at `from`.
    #[inline]
    pub fn increment_backdated(&mut self, from: Micros, now: Micros) {
        self.increment(now);
        self.area += now.min(self.to).since(from.max(self.from)).0 as f64;
    }

    /// Ends the window at `to`, if that is earlier than its end. Later changes are not counted.
    pub fn end_window_at(&mut self, to: Micros) {
        self.set(self.value, to.min(self.to));
        self.to = self.to.min(to).max(self.from);
    }

    #[inline]
    pub fn decrement(&mut self, now: Micros) {
        self.set(self.value.saturating_sub(1), now);
    }

    /// The average from the window's start to `now` (or its end); zero before it starts.
    pub fn mean_until(&self, now: Micros) -> f64 {
        let mut upto = *self;
        upto.set(self.value, now);
        let length = now.clamp(self.from, self.to).since(self.from).0;
        if length == 0 { 0.0 } else { upto.area / length as f64 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_integral_at_second_boundaries() {
        let mut g = TimeWeightedGauge::new(Micros(500_000));
        g.increment(Micros(1_000_000)); // 0.5 s into second 0
        g.increment(Micros(2_000_000)); // 0.5 s into second 1
        g.decrement(Micros(4_500_000)); // start of second 4
        g.advance_to(Micros(5_500_000));
        let seconds: Vec<f64> = (0..6).map(|s| g.mean_in_second(s)).collect();
        assert_eq!(seconds, [0.5, 1.5, 2.0, 2.0, 1.0, 0.0]);
    }

    #[test]
    fn tolerates_clock_stepping_back() {
        let mut g = TimeWeightedGauge::new(Micros(0));
        g.increment(Micros(1_000_000));
        g.decrement(Micros(900_000));
        g.advance_to(Micros(2_000_000));
        assert_eq!(g.mean_in_second(1), 0.0);
        assert_eq!(g.value(), 0);
    }

    #[test]
    fn window_ignores_time_outside_it() {
        let mut w = WindowedGauge::new(Micros(10), Micros(20));
        w.increment(Micros(0));
        w.increment(Micros(15));
        assert_eq!(w.mean_until(Micros(5)), 0.0);
        assert_eq!(w.mean_until(Micros(20)), 1.5);
        w.decrement(Micros(25));
        assert_eq!(w.mean_until(Micros(30)), 1.5);
    }
}

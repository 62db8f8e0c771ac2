//! The mean of a changing number over one time window.

use fwit_quantities::units::Micros;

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
    /// Over `from..to`.
    pub fn new(from: Micros, to: Micros) -> WindowedGauge {
        WindowedGauge { value: 0, last_update: from, from, to, area: 0.0 }
    }

    /// The value becomes `value` at `now`.
    #[inline]
    pub fn set(&mut self, value: u32, now: Micros) {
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

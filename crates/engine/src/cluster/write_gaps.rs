//! Finds the times in which the cluster acknowledged no write.

use fwit_quantities::units::Micros;

use crate::run_windows::TimeWindow;

/// Shortest pause between two acknowledged writes that can count as a gap.
const MIN_WRITE_GAP: Micros = Micros(250_000);
/// With fewer acknowledged writes, their mean rate is too uncertain to find gaps.
const MIN_WRITES_FOR_GAPS: f64 = 10.0;
const MIN_SIGNIFICANT_GAP_US: f64 = 500_000.0;
/// The longest of `n` random pauses exceeds `ln n` plus this many mean pauses with a probability of
/// about `exp(-5)`, or one in 150.
const GAP_MARGIN_IN_MEAN_PAUSES: f64 = 5.0;
/// Maximum number of stored gaps. Beyond it, the longest ones are kept.
const MAX_WRITE_GAPS: usize = 500;

#[derive(Clone, Debug, Default)]
pub struct WriteGapTracker {
    /// The last acknowledged write, or else the start of the load. `None` while none is expected.
    last_write: Option<Micros>,
    gaps: Vec<TimeWindow>,
    acknowledged: u64,
    /// How long all acknowledged writes took together.
    total_write_latency: Micros,
}

impl WriteGapTracker {
    /// Starts the load, so writes are expected from now on. Earlier ones are forgotten.
    pub fn reset_at_load_start(&mut self, now: Micros) {
        *self = WriteGapTracker { last_write: Some(now), ..WriteGapTracker::default() };
    }

    /// Records an acknowledged write that took this long.
    pub fn record_write_acknowledged(&mut self, now: Micros, latency: Micros) {
        self.acknowledged += 1;
        self.total_write_latency = Micros(self.total_write_latency.0.saturating_add(latency.0));
        self.record_write_gap(now);
        self.last_write = Some(now);
    }

    /// Ends the load, so no more writes are expected.
    pub fn record_load_end(&mut self, now: Micros) {
        self.record_write_gap(now);
        self.last_write = None;
    }

    fn record_write_gap(&mut self, now: Micros) {
        let Some(from) = self.last_write.filter(|from| now.since(*from) >= MIN_WRITE_GAP) else {
            return;
        };
        self.gaps.push(TimeWindow { from, to: now });
        if self.gaps.len() > MAX_WRITE_GAPS {
            let shortest = (0..self.gaps.len()).min_by_key(|i| self.gaps[*i].duration());
            self.gaps.remove(shortest.unwrap_or_default());
        }
    }

    /// Times without an acknowledged write that are too long to be random. If writes were
    /// acknowledged independently at their mean rate (a Poisson process), the longest pause would
    /// exceed the limit in one of 150 runs. Gaps are at least half a second long, and twice as long
    /// as a write takes, because clients that start together wait for their first responses
    /// together.
    pub fn significant_write_gaps(&self, load_duration: Micros) -> Vec<TimeWindow> {
        let n = self.acknowledged as f64;
        if n < MIN_WRITES_FOR_GAPS {
            return Vec::new();
        }
        let min_gap_us = (2.0 * self.total_write_latency.0 as f64 / n).max(MIN_SIGNIFICANT_GAP_US);
        let mut found: Vec<TimeWindow> = Vec::new();
        loop {
            // The time of the gaps is excluded from the mean rate.
            let gap_total_us: u64 = found.iter().map(|gap| gap.duration().0).sum();
            let mean = load_duration.0.saturating_sub(gap_total_us) as f64 / n;
            let limit = (mean * (libm::log(n) + GAP_MARGIN_IN_MEAN_PAUSES)).max(min_gap_us);
            let long = |gap: &&TimeWindow| gap.duration().0 as f64 >= limit;
            let longer: Vec<_> = self.gaps.iter().filter(long).copied().collect();
            // The limit decreases with each gap that is found, so the list can only grow.
            if longer.len() <= found.len() {
                return longer;
            }
            found = longer;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_to_micros(s: f64) -> Micros {
        Micros::from_secs(s)
    }

    #[test]
    fn random_pauses_are_not_write_gaps() {
        let mut steady = WriteGapTracker::default();
        steady.reset_at_load_start(seconds_to_micros(0.0));
        // 100 writes per second, and none between 10 and 12.5 s.
        for i in 0..3_000 {
            let t = 0.01 * f64::from(i);
            if !(10.0..12.5).contains(&t) {
                steady.record_write_acknowledged(seconds_to_micros(t), seconds_to_micros(0.01));
            }
        }
        steady.record_load_end(seconds_to_micros(31.0));
        let gaps = steady.significant_write_gaps(seconds_to_micros(31.0));
        let seconds: Vec<f64> = gaps.iter().map(|gap| gap.duration().as_secs()).collect();
        assert!((seconds[0] - 2.51).abs() < 1e-6 && (seconds[1] - 1.01).abs() < 1e-6, "{gaps:?}");
        assert_eq!(seconds.len(), 2);
        // With one write per second, pauses of a second are normal.
        let mut slow = WriteGapTracker::default();
        slow.reset_at_load_start(seconds_to_micros(0.0));
        (0..60).for_each(|i| {
            slow.record_write_acknowledged(
                seconds_to_micros(f64::from(i)),
                seconds_to_micros(0.01),
            );
        });
        slow.record_load_end(seconds_to_micros(60.0));
        assert!(slow.significant_write_gaps(seconds_to_micros(60.0)).is_empty());
        // Twenty clients whose writes take 0.6 s, and come in waves.
        let mut waves = WriteGapTracker::default();
        waves.reset_at_load_start(seconds_to_micros(0.0));
        for i in 0..600 {
            waves.record_write_acknowledged(
                seconds_to_micros(0.6 * f64::from(i / 20 + 1)),
                seconds_to_micros(0.6),
            );
        }
        assert!(waves.significant_write_gaps(seconds_to_micros(20.0)).is_empty());
    }

    #[test]
    fn stored_gaps_are_bounded() {
        let mut tracker = WriteGapTracker::default();
        tracker.reset_at_load_start(seconds_to_micros(0.0));
        for i in 0..10_000_u32 {
            tracker.record_write_acknowledged(
                seconds_to_micros(f64::from(i)),
                seconds_to_micros(0.01),
            );
        }
        assert_eq!(tracker.gaps.len(), MAX_WRITE_GAPS);
    }
}

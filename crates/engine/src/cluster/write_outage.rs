//! Measures the longest time during which writes were attempted and none was acknowledged.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use crate::monitoring::disturbance_monitor::DisturbanceMonitor;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LongestOutage {
    /// Without the times in which fwit itself did not run.
    pub duration: Micros,
    /// If those times count too.
    pub with_pauses: Micros,
}

/// Considers only the time between `from` and `until`.
#[derive(Clone, Copy, Debug, Default)]
pub struct WriteOutageTracker {
    /// The start of the time, or the last acknowledgement.
    from: Micros,
    until: Micros,
    /// The first attempt since `from`.
    attempted_at: Option<Micros>,
    has_failure: bool,
    longest: Option<LongestOutage>,
}

impl WriteOutageTracker {
    pub fn new(from: Micros, until: Micros) -> WriteOutageTracker {
        WriteOutageTracker { from, until, ..WriteOutageTracker::default() }
    }

    pub fn record_attempt(&mut self, due: Micros) {
        let at = due.max(self.from);
        self.attempted_at = Some(self.attempted_at.map_or(at, |first| first.min(at)));
    }

    pub fn record_end(
        &mut self,
        due: Micros,
        outcome: RequestOutcome,
        now: Micros,
        monitor: &DisturbanceMonitor,
    ) {
        // It may have been in flight since before the last acknowledgement.
        self.record_attempt(due);
        self.has_failure |= outcome.is_error();
        if outcome == RequestOutcome::Ok {
            self.from = self.from.max(now);
        } else if self.has_failure {
            return;
        }
        // A conflict ends the wait for its own response, but does not show that writes work again.
        self.longest = self.longest_until(now, monitor);
        self.attempted_at = None;
        self.has_failure = false;
    }

    pub fn end_at(&mut self, now: Micros) {
        self.until = self.until.min(now);
    }

    /// Includes an outage that is still going on. `None` if no write was attempted.
    pub fn longest_until(
        &self,
        now: Micros,
        monitor: &DisturbanceMonitor,
    ) -> Option<LongestOutage> {
        let end = now.min(self.until);
        let Some(start) = self.attempted_at.filter(|at| *at <= end) else { return self.longest };
        let with_pauses = end.since(start);
        let duration = with_pauses.since(monitor.paused_between(start, end));
        Some(match self.longest {
            Some(earlier) => LongestOutage {
                duration: duration.max(earlier.duration),
                with_pauses: with_pauses.max(earlier.with_pauses),
            },
            None => LongestOutage { duration, with_pauses },
        })
    }
}

#[cfg(test)]
mod tests {
    use RequestOutcome::{Conflict, Network, Ok};

    use super::*;

    /// The longest outage between 100 and 1,000 µs, for writes in the order of their ends.
    fn longest(writes: &[(u64, RequestOutcome, u64)]) -> Option<u64> {
        let mut tracker = WriteOutageTracker::new(Micros(100), Micros(1_000));
        for (due, outcome, ended) in writes {
            tracker.record_end(
                Micros(*due),
                *outcome,
                Micros(*ended),
                &DisturbanceMonitor::default(),
            );
        }
        tracker
            .longest_until(Micros(2_000), &DisturbanceMonitor::default())
            .map(|outage| outage.duration.0)
    }

    #[test]
    fn only_time_with_attempts_counts() {
        assert_eq!(longest(&[(10, Ok, 90)]), None);
        assert_eq!(longest(&[(200, Ok, 210), (500, Conflict, 505), (900, Ok, 905)]), Some(10));
        assert_eq!(
            longest(&[(200, Network, 201), (300, Conflict, 301), (490, Ok, 500)]),
            Some(300)
        );
        assert_eq!(longest(&[(200, Ok, 210), (205, Network, 600), (600, Ok, 610)]), Some(400));
        assert_eq!(longest(&[(50, Network, 60), (140, Ok, 150)]), Some(50));
        assert_eq!(longest(&[(700, Network, 701)]), Some(300));
    }

    #[test]
    fn pauses_of_fwit_are_subtracted_from_an_outage() {
        let ms = |ms: u64| Micros(1_000 * ms);
        let mut monitor = DisturbanceMonitor::default();
        let mut tracker = WriteOutageTracker::new(ms(0), ms(10_000));
        tracker.record_attempt(ms(100));
        // One pause began before the write, and the last one has had no heartbeat yet.
        for (due, ran) in [(50, 300), (325, 326), (351, 500)] {
            monitor.record_heartbeat(ms(due), ms(ran));
        }
        tracker.record_end(ms(100), Ok, ms(700), &monitor);
        let outage = tracker.longest_until(ms(700), &monitor);
        assert_eq!(outage, Some(LongestOutage { duration: ms(76), with_pauses: ms(600) }));
    }
}

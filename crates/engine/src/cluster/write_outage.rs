//! Measures the longest time during which writes were attempted and none was acknowledged.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

/// Considers only the time between `from` and `until`.
#[derive(Clone, Copy, Debug, Default)]
pub struct WriteOutageTracker {
    /// The start of the time, or the last acknowledgement.
    from: Micros,
    until: Micros,
    /// The first attempt since `from`.
    attempted_at: Option<Micros>,
    has_failure: bool,
    longest: Option<Micros>,
}

impl WriteOutageTracker {
    pub fn new(from: Micros, until: Micros) -> WriteOutageTracker {
        WriteOutageTracker { from, until, ..WriteOutageTracker::default() }
    }

    pub fn record_attempt(&mut self, due: Micros) {
        let at = due.max(self.from);
        self.attempted_at = Some(self.attempted_at.map_or(at, |first| first.min(at)));
    }

    pub fn record_end(&mut self, due: Micros, outcome: RequestOutcome, now: Micros) {
        // It may have been in flight since before the last acknowledgement.
        self.record_attempt(due);
        self.has_failure |= outcome.is_error();
        if outcome == RequestOutcome::Ok {
            self.from = self.from.max(now);
        } else if self.has_failure {
            return;
        }
        // A conflict ends the wait for its own response, but does not show that writes work again.
        self.longest = self.longest_until(now);
        (self.attempted_at, self.has_failure) = (None, false);
    }

    /// Leaves out a time in which fwit did not run, unless writes were already failing.
    pub fn skip_stall(&mut self, (from, until): (Micros, Micros)) {
        if self.from < until && !self.has_failure {
            (self.longest, self.from) = (self.longest_until(from), until);
            self.attempted_at = self.attempted_at.map(|at| at.max(until));
        }
    }

    pub fn end_at(&mut self, now: Micros) {
        self.until = self.until.min(now);
    }

    /// Includes an outage that is still going on. `None` if no write was attempted.
    pub fn longest_until(&self, now: Micros) -> Option<Micros> {
        let end = now.min(self.until);
        self.longest.max(self.attempted_at.filter(|at| *at <= end).map(|at| end.since(at)))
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
            tracker.record_end(Micros(*due), *outcome, Micros(*ended));
        }
        tracker.longest_until(Micros(2_000)).map(|outage| outage.0)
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
    fn a_stall_of_fwit_is_not_an_outage() {
        let mut tracker = WriteOutageTracker::new(Micros(0), Micros(1000));
        tracker.record_attempt(Micros(10));
        tracker.skip_stall((Micros(15), Micros(500)));
        tracker.record_end(Micros(10), RequestOutcome::Ok, Micros(502));
        assert_eq!(tracker.longest_until(Micros(600)), Some(Micros(5)));
    }
}

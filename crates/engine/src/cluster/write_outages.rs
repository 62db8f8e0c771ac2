//! Finds the times in which writes were pending or failing, and none succeeded.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use crate::monitoring::disturbance_monitor::DisturbanceMonitor;
use crate::run_windows::TimeWindow;

/// Shorter outages are not listed.
const MIN_LISTED_OUTAGE: Micros = Micros(500_000);
/// Beyond this number, the longest ones are kept.
const MAX_LISTED_OUTAGES: usize = 500;
/// With fewer acknowledged writes, their mean rate is too uncertain to list outages.
const MIN_WRITES: f64 = 10.0;
/// The longest of `n` random pauses exceeds `ln n` plus this many mean pauses with a probability of
/// about `exp(-5)`, or one in 150.
const MARGIN_IN_MEAN_PAUSES: f64 = 5.0;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LongestOutage {
    /// Without the pauses of fwit that may explain it.
    pub duration: Micros,
    pub with_pauses: Micros,
}

#[derive(Clone, Debug, Default)]
pub struct WriteOutageTracker {
    /// Only this time counts for the longest outage. The list includes the warm-up before it.
    measured: TimeWindow,
    last_acknowledged: Micros,
    /// The first attempt since then.
    attempted_at: Option<Micros>,
    has_failure: bool,
    longest: Option<LongestOutage>,
    listed: Vec<TimeWindow>,
    acknowledged: u64,
    /// Of the acknowledged writes.
    total_latency: Micros,
}

impl WriteOutageTracker {
    pub(crate) fn new(from: Micros, to: Micros) -> WriteOutageTracker {
        WriteOutageTracker { measured: TimeWindow { from, to }, ..WriteOutageTracker::default() }
    }

    pub(crate) fn record_attempt(&mut self, due: Micros) {
        let at = due.max(self.last_acknowledged);
        self.attempted_at = Some(self.attempted_at.map_or(at, |first| first.min(at)));
    }

    /// `sent` lasts from when the write was issued until its end.
    pub(crate) fn record_end(
        &mut self,
        due: Micros,
        outcome: RequestOutcome,
        sent: TimeWindow,
        monitor: &DisturbanceMonitor,
    ) {
        // It may have been in flight since before the last acknowledgement.
        self.record_attempt(due);
        self.has_failure |= outcome.is_error();
        if outcome == RequestOutcome::Ok {
            self.last_acknowledged = self.last_acknowledged.max(sent.to);
            self.acknowledged += 1;
            self.total_latency += sent.duration();
        } else if self.has_failure {
            return;
        }
        // A conflict ends the wait for its own response, but does not show that writes work again.
        if let Some(outage) = self.ongoing(sent.to) {
            self.longest = self.longer_of(self.longest, outage, monitor);
            add_to_list(&mut self.listed, outage);
        }
        self.attempted_at = None;
        self.has_failure = false;
    }

    pub(crate) fn end_at(&mut self, now: Micros) {
        self.measured.to = self.measured.to.min(now);
    }

    fn ongoing(&self, now: Micros) -> Option<TimeWindow> {
        let to = now.min(self.measured.to);
        self.attempted_at.filter(|from| *from <= to).map(|from| TimeWindow { from, to })
    }

    fn longer_of(
        &self,
        longest: Option<LongestOutage>,
        outage: TimeWindow,
        monitor: &DisturbanceMonitor,
    ) -> Option<LongestOutage> {
        if outage.to < self.measured.from {
            return longest;
        }
        let outage = TimeWindow { from: outage.from.max(self.measured.from), ..outage };
        let longest = longest.unwrap_or_default();
        Some(LongestOutage {
            duration: longest
                .duration
                .max(outage.duration().since(monitor.pauses_that_may_explain(outage))),
            with_pauses: longest.with_pauses.max(outage.duration()),
        })
    }

    /// Includes an outage that is still going on. `None` if no write was attempted.
    pub(crate) fn longest_until(
        &self,
        now: Micros,
        monitor: &DisturbanceMonitor,
    ) -> Option<LongestOutage> {
        // A write that has ended since may have shown that a pause explains nothing.
        let recent = self
            .listed
            .iter()
            .copied()
            .filter(|outage| monitor.remembers_pauses_since(outage.from));
        recent
            .chain(self.ongoing(now))
            .fold(self.longest, |longest, outage| self.longer_of(longest, outage, monitor))
    }

    /// The outages that are too long to be random. If writes were acknowledged independently at their
    /// mean rate (a Poisson process), the longest pause would exceed the limit in one of 150 runs.
    /// They are also twice as long as a write takes, because clients that start together wait for
    /// their first responses together.
    pub fn significant_outages(&self, load: TimeWindow) -> Vec<TimeWindow> {
        let n = self.acknowledged as f64;
        if n < MIN_WRITES {
            return Vec::new();
        }
        let mut all = self.listed.clone();
        self.ongoing(load.to).into_iter().for_each(|outage| add_to_list(&mut all, outage));
        let mut found: Vec<TimeWindow> = Vec::new();
        loop {
            // The time of the outages is excluded from the mean rate.
            let outages_us: u64 = found.iter().map(|outage| outage.duration().0).sum();
            let mean = load.duration().0.saturating_sub(outages_us) as f64 / n;
            let limit = (mean * (libm::log(n) + MARGIN_IN_MEAN_PAUSES))
                .max(2.0 * self.total_latency.0 as f64 / n);
            let longer = Vec::from_iter(
                all.iter().copied().filter(|outage| outage.duration().0 as f64 >= limit),
            );
            // The limit decreases with each outage that is found, so the list can only grow.
            if longer.len() <= found.len() {
                return longer;
            }
            found = longer;
        }
    }
}

/// Outages overlap if a write has outlasted the conflict or the abort that ended the earlier one.
fn add_to_list(list: &mut Vec<TimeWindow>, mut outage: TimeWindow) {
    if outage.duration() < MIN_LISTED_OUTAGE {
        return;
    }
    while let Some(earlier) = list.pop_if(|earlier| earlier.to > outage.from) {
        outage.from = outage.from.min(earlier.from);
    }
    list.push(outage);
    if list.len() > MAX_LISTED_OUTAGES {
        list.remove(
            (0..list.len()).min_by_key(|index| list[*index].duration()).unwrap_or_default(),
        );
    }
}

#[cfg(test)]
mod tests {
    use RequestOutcome::{Conflict, Network, Ok};

    use super::*;

    fn ms(ms: u64) -> Micros {
        Micros(1_000 * ms)
    }

    fn window(from_ms: u64, to_ms: u64) -> TimeWindow {
        TimeWindow { from: ms(from_ms), to: ms(to_ms) }
    }

    /// Each write has its start, its outcome and its end, ms. They are in the order of their ends.
    fn track(
        measured: TimeWindow,
        writes: impl IntoIterator<Item = (u64, RequestOutcome, u64)>,
    ) -> WriteOutageTracker {
        let mut tracker = WriteOutageTracker::new(measured.from, measured.to);
        let monitor = DisturbanceMonitor::default();
        for (due, outcome, ended) in writes {
            tracker.record_end(ms(due), outcome, window(due, ended), &monitor);
        }
        tracker
    }

    #[test]
    fn only_time_with_attempts_counts() {
        let longest = |writes: &[_]| {
            Some(
                track(window(100, 1_000), writes.to_vec())
                    .longest_until(ms(2_000), &DisturbanceMonitor::default())?
                    .duration
                    .0
                    / 1_000,
            )
        };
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
    fn failures_are_listed_but_pauses_and_waves_are_not() {
        let load = window(0, 30_000);
        let writes = (0..30_000)
            .step_by(10)
            .map(|at| (at, if (10_000..12_500).contains(&at) { Network } else { Ok }, at + 5));
        assert_eq!(track(load, writes.clone()).significant_outages(load), [window(10_000, 12_505)]);
        assert_eq!(track(load, writes.filter(|write| write.1 == Ok)).significant_outages(load), []);
        let waves = (0..1_000).map(|write| (600 * (write / 20), Ok, 600 * (write / 20 + 1)));
        assert_eq!(track(load, waves).significant_outages(load), []);
    }

    #[test]
    fn the_list_is_bounded() {
        let writes = (0..1_000).map(|second| (1_000 * second, Ok, 1_000 * second + 900));
        assert_eq!(track(window(0, 1_000_000), writes).listed.len(), MAX_LISTED_OUTAGES);
    }

    #[test]
    fn a_pause_is_subtracted_unless_a_write_has_outlasted_it() {
        // fwit does not run from 1 to 3 s. The first attempt is at 0.
        for (sent, ended, expected) in [(0, 6_000, 6_000), (0, 3_010, 1_010), (5_990, 6_000, 4_000)]
        {
            let mut monitor = DisturbanceMonitor::default();
            monitor.record_heartbeat(ms(1_000), ms(3_000));
            monitor.record_heartbeat(ms(ended), ms(ended));
            monitor.record_unanswered_write(window(sent, ended));
            let mut tracker = WriteOutageTracker::new(ms(0), ms(10_000));
            tracker.record_end(ms(0), Ok, window(sent, ended), &monitor);
            assert_eq!(
                tracker.longest_until(ms(ended), &monitor),
                Some(LongestOutage { duration: ms(expected), with_pauses: ms(ended) })
            );
        }
    }

    #[test]
    fn pauses_of_fwit_are_subtracted_from_an_outage() {
        let mut monitor = DisturbanceMonitor::default();
        let mut tracker = WriteOutageTracker::new(ms(0), ms(10_000));
        tracker.record_attempt(ms(100));
        // One pause began before the write, and the last one has had no heartbeat yet.
        for (due, ran) in [(50, 300), (325, 326), (351, 500)] {
            monitor.record_heartbeat(ms(due), ms(ran));
        }
        tracker.record_end(ms(100), Ok, window(100, 700), &monitor);
        let outage = tracker.longest_until(ms(700), &monitor);
        assert_eq!(outage, Some(LongestOutage { duration: ms(76), with_pauses: ms(600) }));
    }
}

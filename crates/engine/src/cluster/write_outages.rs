//! Finds the times in which writes were pending or failing, and none succeeded.

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::leadership::MIN_OUTAGE;

use crate::load::backoff::MAX_BACKOFF;
use crate::monitoring::disturbance_monitor::DisturbanceMonitor;
use crate::run_windows::TimeWindow;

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
    /// Like `duration`, but without the time between its last failed write and the next one.
    pub observed: Micros,
}

/// The weight of the latest time between two acknowledgements in their moving average is 1 in this many.
const AVERAGED_WRITES: u64 = 16;

#[derive(Clone, Copy, Debug)]
struct WriteOutage {
    window: TimeWindow,
    /// The time after its last failure in which no write was in flight.
    idle: Micros,
    /// The usual time between two acknowledgements before it.
    usual_pause: Micros,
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
    listed: Vec<WriteOutage>,
    in_flight: u32,
    /// Since when no write is in flight, after a failure.
    idle_since: Option<Micros>,
    /// The length of that time, once the next write was attempted.
    idle: Micros,
    /// The moving average of the time between two acknowledgements.
    usual_pause: Micros,
    acknowledged: u64,
    /// Of the acknowledged writes.
    total_latency: Micros,
}

impl WriteOutageTracker {
    pub(crate) fn new(from: Micros, to: Micros) -> WriteOutageTracker {
        WriteOutageTracker { measured: TimeWindow { from, to }, ..WriteOutageTracker::default() }
    }

    pub(crate) fn record_attempt(&mut self, due: Micros) {
        self.in_flight += 1;
        self.extend_to(due);
    }

    fn extend_to(&mut self, due: Micros) {
        if let Some(since) = self.idle_since.take() {
            self.idle = due.since(since);
        }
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
        self.extend_to(due);
        self.in_flight = self.in_flight.saturating_sub(1);
        self.has_failure |= outcome.is_error();
        let pause = sent.to.since(self.last_acknowledged);
        if outcome == RequestOutcome::Ok {
            self.last_acknowledged = self.last_acknowledged.max(sent.to);
            self.acknowledged += 1;
            self.total_latency += sent.duration();
        } else if self.has_failure {
            self.idle = Micros::ZERO;
            self.idle_since = (self.in_flight == 0).then_some(sent.to);
            return;
        }
        // A conflict ends the wait for its own response, but does not show that writes work again.
        if let Some(outage) = self.ongoing(sent.to) {
            self.longest = self.longer_of(self.longest, outage, monitor);
            add_to_list(&mut self.listed, outage);
        }
        self.attempted_at = None;
        self.has_failure = false;
        self.idle = Micros::ZERO;
        // The first acknowledgement has none before it.
        if outcome == RequestOutcome::Ok && self.acknowledged > 1 {
            let sum = (AVERAGED_WRITES - 1) * self.usual_pause.0 + pause.0;
            self.usual_pause = Micros(sum / AVERAGED_WRITES);
        }
    }

    pub(crate) fn end_at(&mut self, now: Micros) {
        self.measured.to = self.measured.to.min(now);
    }

    fn ongoing(&self, now: Micros) -> Option<WriteOutage> {
        let to = now.min(self.measured.to);
        let from = self.attempted_at.filter(|from| *from <= to)?;
        let idle = self.idle_since.map_or(self.idle, |since| to.since(since));
        Some(WriteOutage { window: TimeWindow { from, to }, idle, usual_pause: self.usual_pause })
    }

    fn longer_of(
        &self,
        longest: Option<LongestOutage>,
        WriteOutage { window: outage, idle, .. }: WriteOutage,
        monitor: &DisturbanceMonitor,
    ) -> Option<LongestOutage> {
        if outage.to < self.measured.from {
            return longest;
        }
        let outage = TimeWindow { from: outage.from.max(self.measured.from), ..outage };
        let longest = longest.unwrap_or_default();
        let duration = outage.duration().since(monitor.pauses_that_may_explain(outage));
        Some(LongestOutage {
            duration: longest.duration.max(duration),
            observed: longest.observed.max(duration.since(idle)),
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
            .filter(|outage| monitor.remembers_pauses_since(outage.window.from));
        recent
            .chain(self.ongoing(now))
            .fold(self.longest, |longest, outage| self.longer_of(longest, outage, monitor))
    }

    /// The outages that are too long to be random. If writes were acknowledged independently at their
    /// mean rate (a Poisson process), the longest pause would exceed the limit in one of 150 runs.
    /// They are also twice as long as a write takes, because clients that start together wait for
    /// their first responses together. If the rate was lower just before an outage, that rate counts.
    pub fn significant_outages(&self, load: TimeWindow) -> Vec<TimeWindow> {
        let n = self.acknowledged as f64;
        if n < MIN_WRITES {
            return Vec::new();
        }
        let mut all = self.listed.clone();
        self.ongoing(load.to).into_iter().for_each(|outage| add_to_list(&mut all, outage));
        // A client that only thinks after a failure shows nothing about the rest of the time.
        all.retain(|outage| outage.idle <= MAX_BACKOFF.max(Micros(outage.window.duration().0 / 2)));
        let mut found: Vec<TimeWindow> = Vec::new();
        loop {
            // The time of the outages is excluded from the mean rate.
            let outages_us: u64 = found.iter().map(|outage| outage.duration().0).sum();
            let mean = load.duration().0.saturating_sub(outages_us) as f64 / n;
            let is_long = |outage: &&WriteOutage| {
                let pause = mean.max(outage.usual_pause.0 as f64);
                let limit = (pause * (libm::log(n) + MARGIN_IN_MEAN_PAUSES))
                    .max(2.0 * self.total_latency.0 as f64 / n);
                outage.window.duration().0 as f64 >= limit
            };
            let longer = Vec::from_iter(all.iter().filter(is_long).map(|outage| outage.window));
            // The limit decreases with each outage that is found, so the list can only grow.
            if longer.len() <= found.len() {
                return longer;
            }
            found = longer;
        }
    }
}

/// Outages overlap if a write has outlasted the conflict or the abort that ended the earlier one.
fn add_to_list(list: &mut Vec<WriteOutage>, mut outage: WriteOutage) {
    if outage.window.duration() < MIN_OUTAGE {
        return;
    }
    while let Some(earlier) = list.pop_if(|earlier| earlier.window.to > outage.window.from) {
        outage.window.from = outage.window.from.min(earlier.window.from);
    }
    list.push(outage);
    if list.len() > MAX_LISTED_OUTAGES {
        list.remove(
            (0..list.len()).min_by_key(|index| list[*index].window.duration()).unwrap_or_default(),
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
    fn the_time_after_the_last_failure_is_not_observed() {
        let load = window(0, 30_000);
        let writes = (0..100).map(|at| (10 * at, Ok, 10 * at + 5));
        let tracker = track(load, writes.chain([(1_000, Network, 1_200), (21_000, Ok, 21_010)]));
        let longest = tracker.longest_until(load.to, &DisturbanceMonitor::default()).unwrap();
        assert_eq!((longest.duration, longest.observed), (ms(20_010), ms(210)));
        assert_eq!(tracker.significant_outages(load), []);
    }

    #[test]
    fn a_wait_is_judged_by_the_rate_before_it() {
        let load = window(0, 120_000);
        let fast = (0..10_000).map(|at| (at, Ok, at + 1));
        let slow = (10..110).map(|second| (1_000 * second, Ok, 1_000 * second + 1));
        let late = [(110_000, Ok, 110_700)];
        assert_eq!(track(load, fast.chain(slow).chain(late)).significant_outages(load), []);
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
                Some(LongestOutage {
                    duration: ms(expected),
                    with_pauses: ms(ended),
                    observed: ms(expected)
                })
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
        assert_eq!(
            outage,
            Some(LongestOutage { duration: ms(76), with_pauses: ms(600), observed: ms(76) })
        );
    }
}

//! Monitors the browser and the machine during a run, with a heartbeat and a list of disturbances.
//!
//! A heartbeat is due every 25 ms on the same thread as the clients. If it is late, the clients'
//! timers are late too. No heartbeat runs while the thread is blocked, so a late heartbeat also
//! counts for all that were due in the meantime. Otherwise, a long stall would be one value among
//! many (coordinated omission). States that the page and the browser report (hidden, frozen, CPU
//! pressure) are stored as time ranges.

use std::collections::VecDeque;

use fwit_quantities::units::Micros;
use fwit_run_file::health::DisturbanceKind;
use fwit_stats::histogram::new_latency_histogram;
use hdrhistogram::Histogram;

use crate::run_windows::TimeWindow;

pub(crate) const HEARTBEAT_INTERVAL: Micros = Micros(25_000);
/// A heartbeat that is later than this is recorded as a disturbance.
const LATE_HEARTBEAT_THRESHOLD: Micros = Micros(100_000);
/// If a heartbeat is later than this, the thread did not run at all (frozen or suspended).
const STALL_THRESHOLD: Micros = Micros(1_000_000);
/// If the wall clock and the page clock differ by more than this, one of them was set, or the
/// machine slept. µs.
const CLOCK_STEP_THRESHOLD_US: i64 = 1_000_000;
/// Spans of one kind that are closer than this are merged.
const SPAN_MERGE_GAP: Micros = Micros(1_000_000);
/// Maximum number of stored spans.
const MAX_SPANS: usize = 500;
/// Older pauses are forgotten. They cover more than three minutes even if all heartbeats are late.
const MAX_PAUSES: usize = 4_096;

/// Once fwit has run for this long, it has handled the responses that arrived while it did not.
const CATCH_UP_TIME: Micros = Micros(100_000);

#[derive(Clone, Copy, Debug)]
struct Pause {
    time: TimeWindow,
    /// Whether a write that was sent before it still had no response after it.
    is_outlasted: bool,
}

/// A disturbance, with times of the engine's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordedDisturbance {
    pub kind: DisturbanceKind,
    pub from: Micros,
    pub until: Micros,
}

/// Heartbeats and disturbances of a run.
#[derive(Debug)]
pub struct DisturbanceMonitor {
    last_heartbeat: Option<Micros>,
    /// The times in which a whole heartbeat was missed, in order.
    pauses: VecDeque<Pause>,
    lag: Histogram<u64>,
    /// The lag of the heartbeats that ran, without the missed ones.
    observed_lag: Histogram<u64>,
    window: TimeWindow,
    spans: Vec<RecordedDisturbance>,
    /// Disturbances that have not ended.
    ongoing: Vec<(DisturbanceKind, Micros)>,
    /// Wall clock minus page clock at the last check, µs.
    offset_us: Option<i64>,
    /// Whether the browser reports CPU pressure.
    pub reports_cpu_pressure: bool,
}

impl Default for DisturbanceMonitor {
    fn default() -> DisturbanceMonitor {
        DisturbanceMonitor {
            last_heartbeat: None,
            pauses: VecDeque::new(),
            lag: new_latency_histogram(),
            observed_lag: new_latency_histogram(),
            window: TimeWindow::default(),
            spans: Vec::new(),
            ongoing: Vec::new(),
            offset_us: None,
            reports_cpu_pressure: false,
        }
    }
}

impl DisturbanceMonitor {
    /// Starts the load at `now`, with `measured_window`. Earlier disturbances are removed, and
    /// those in progress begin at `now`.
    pub(crate) fn reset_for_load_start(&mut self, now: Micros, measured_window: TimeWindow) {
        self.lag.reset();
        self.observed_lag.reset();
        self.window = measured_window;
        self.spans.clear();
        self.pauses.clear();
        self.last_heartbeat = None;
        self.ongoing.iter_mut().for_each(|(_, since)| *since = now);
    }

    /// Records a heartbeat that was due at `due` and ran at `now`. Heartbeats that were due in
    /// between are counted too. Each is late by the rest of the stall.
    ///
    /// Source: the correction for coordinated omission of HdrHistogram, by Gil Tene
    /// (`recordValueWithExpectedInterval`), here down to the last beat missed.
    pub fn record_heartbeat(&mut self, due: Micros, now: Micros) {
        self.last_heartbeat = Some(now);
        let lag = now.since(due);
        if lag > HEARTBEAT_INTERVAL {
            if self.pauses.len() == MAX_PAUSES {
                self.pauses.pop_front();
            }
            self.pauses
                .push_back(Pause { time: TimeWindow { from: due, to: now }, is_outlasted: false });
        }
        if self.window.from <= due && due < self.window.to {
            // An auto-resizing histogram accepts every value.
            self.observed_lag.record(lag.0).ok();
            let mut late = Some(lag.0);
            while let Some(us) = late {
                self.lag.record(us).ok();
                late = us.checked_sub(HEARTBEAT_INTERVAL.0);
            }
        }
        if lag > STALL_THRESHOLD {
            self.add_span(DisturbanceKind::StoodStill, due, now);
        } else if lag > LATE_HEARTBEAT_THRESHOLD {
            self.add_span(DisturbanceKind::Late, due, now);
        }
    }

    /// The pauses that overlap a time, which ends now at the latest. The last one is first.
    fn pauses_in(&self, time: TimeWindow) -> impl Iterator<Item = Pause> {
        // After a pause, responses may be handled before the next heartbeat.
        let next_due = self.last_heartbeat.map(|last| last + HEARTBEAT_INTERVAL);
        let ongoing = next_due
            .filter(|due| time.to.since(*due) > HEARTBEAT_INTERVAL)
            .map(|from| Pause { time: TimeWindow { from, to: time.to }, is_outlasted: false });
        let finished =
            self.pauses.iter().rev().copied().take_while(move |pause| pause.time.to > time.from);
        ongoing.into_iter().chain(finished.filter(move |pause| pause.time.from < time.to))
    }

    /// The latest moment of a time after which fwit has still run for [`CATCH_UP_TIME`].
    fn caught_up_with(&self, time: TimeWindow) -> Micros {
        let skip = |at: Micros, pause: Pause| {
            if pause.time.to > at { at.since(pause.time.overlap(time.from, time.to)) } else { at }
        };
        self.pauses_in(time).fold(time.to.since(CATCH_UP_TIME), skip)
    }

    /// Records the time from a write's last hop to its end.
    pub(crate) fn record_unanswered_write(&mut self, time: TimeWindow) {
        let until = self.caught_up_with(time);
        // A pause may begin before its heartbeat is due, and keep a request from being sent.
        let later = self
            .pauses
            .iter_mut()
            .rev()
            .take_while(|pause| pause.time.from > time.from + HEARTBEAT_INTERVAL);
        later.for_each(|pause| pause.is_outlasted |= pause.time.to <= until);
    }

    /// For how long fwit did not run during an outage, while the cluster may have been well.
    pub fn pauses_that_may_explain(&self, outage: TimeWindow) -> Micros {
        let until = self.caught_up_with(outage);
        let possible_causes =
            self.pauses_in(outage).filter(|pause| !pause.is_outlasted || pause.time.to > until);
        possible_causes
            .fold(Micros::ZERO, |sum, pause| sum + pause.time.overlap(outage.from, outage.to))
    }

    pub(crate) fn remembers_pauses_since(&self, from: Micros) -> bool {
        self.pauses.len() < MAX_PAUSES
            || self.pauses.front().is_some_and(|oldest| oldest.time.from <= from)
    }

    /// Records the start or the end of a disturbance.
    pub fn set_disturbance_active(&mut self, kind: DisturbanceKind, is_active: bool, now: Micros) {
        let at = self.ongoing.iter().position(|(t, _)| *t == kind);
        match (is_active, at) {
            (true, None) => self.ongoing.push((kind, now)),
            (false, Some(at)) => {
                let (_, since) = self.ongoing.swap_remove(at);
                self.add_span(kind, since, now);
            }
            _ => {}
        }
    }

    /// Compares the wall clock, `wall_us`, with the page's clock, `now`.
    pub fn detect_clock_step(&mut self, wall_us: i64, now: Micros) {
        let offset = wall_us.saturating_sub(i64::try_from(now.0).unwrap_or(i64::MAX));
        if let Some(before) = self.offset_us
            && offset.abs_diff(before) > CLOCK_STEP_THRESHOLD_US as u64
        {
            self.add_span(DisturbanceKind::ClockStep, now, now);
        }
        self.offset_us = Some(offset);
    }

    fn add_span(&mut self, kind: DisturbanceKind, from: Micros, until: Micros) {
        let has_capacity = self.spans.len() < MAX_SPANS;
        match self.spans.iter_mut().rev().find(|s| s.kind == kind) {
            Some(last) if from.since(last.until) < SPAN_MERGE_GAP => {
                last.until = last.until.max(until);
            }
            _ if has_capacity => self.spans.push(RecordedDisturbance { kind, from, until }),
            _ => {}
        }
    }

    /// How late the heartbeats of the measured window were, in µs, including the missed ones. A
    /// fraction of these values corresponds to the same fraction of the time.
    pub fn heartbeat_lag(&self) -> &Histogram<u64> {
        &self.lag
    }

    /// How many heartbeats of the measured window ran later than this. That is how often the thread
    /// was blocked, not how long.
    pub fn count_late_heartbeats(&self, threshold: Micros) -> u64 {
        self.observed_lag.len() - self.observed_lag.count_between(0, threshold.0)
    }

    /// All spans so far, sorted by their start. Those in progress end at `now`.
    pub fn disturbance_spans(&self, now: Micros) -> Vec<RecordedDisturbance> {
        let open = self.ongoing.iter().map(|(kind, from)| RecordedDisturbance {
            kind: *kind,
            from: *from,
            until: now,
        });
        let mut list: Vec<RecordedDisturbance> = self.spans.iter().copied().chain(open).collect();
        list.sort_by_key(|a| a.from);
        list
    }

    /// How long a disturbance lasted within a window, up to `now`.
    pub fn disturbance_duration(
        &self,
        kind: DisturbanceKind,
        window: TimeWindow,
        now: Micros,
    ) -> Micros {
        let inside = |s: &RecordedDisturbance| window.overlap(s.from, s.until);
        let list = self.disturbance_spans(now);
        list.iter().filter(|s| s.kind == kind).fold(Micros::ZERO, |sum, s| sum + inside(s))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND_US: u64 = 1_000_000;

    #[test]
    fn late_heartbeats_are_counted_and_long_ones_are_spans() {
        let mut i = DisturbanceMonitor::default();
        i.reset_for_load_start(
            Micros(0),
            TimeWindow { from: Micros(SECOND_US), to: Micros(20 * SECOND_US) },
        );
        i.record_heartbeat(Micros(SECOND_US / 2), Micros(SECOND_US / 2 + 90_000));
        i.record_heartbeat(Micros(2 * SECOND_US), Micros(2 * SECOND_US + 3_000));
        i.record_heartbeat(Micros(3 * SECOND_US), Micros(3 * SECOND_US + 150_000));
        i.record_heartbeat(Micros(3 * SECOND_US + 200_000), Micros(3 * SECOND_US + 400_000));
        i.record_heartbeat(Micros(5 * SECOND_US), Micros(7 * SECOND_US));
        assert_eq!(i.count_late_heartbeats(Micros(0)), 4, "the warm-up's are not counted");
        // A delay of 3 ms counts as one heartbeat, 150 and 200 ms as seven and nine, and 2 s as 81.
        assert_eq!(
            (i.heartbeat_lag().len(), i.heartbeat_lag().max() / 1_000),
            (1 + 7 + 9 + 81, 2_000)
        );
        let span = |kind, from, until| RecordedDisturbance {
            kind,
            from: Micros(from),
            until: Micros(until),
        };
        assert_eq!(
            i.disturbance_spans(Micros(9 * SECOND_US)),
            [
                span(DisturbanceKind::Late, 3 * SECOND_US, 3 * SECOND_US + 400_000),
                span(DisturbanceKind::StoodStill, 5 * SECOND_US, 7 * SECOND_US)
            ]
        );
    }

    #[test]
    fn a_late_heartbeat_counts_for_the_beats_it_missed() {
        // 99 ms late every 2.7 s: 3.7 % of the time, but only one heartbeat in a hundred.
        let mut i = DisturbanceMonitor::default();
        i.reset_for_load_start(
            Micros(0),
            TimeWindow { from: Micros(0), to: Micros(60 * SECOND_US) },
        );
        let mut due = Micros(0);
        let mut stall = Micros(2_700_000);
        while due < Micros(60 * SECOND_US) {
            let now = if due >= stall { due + Micros(99_000) } else { due };
            if due >= stall {
                stall += Micros(2_700_000);
            }
            i.record_heartbeat(due, now);
            due = now + HEARTBEAT_INTERVAL;
        }
        let p99 = i.heartbeat_lag().value_at_quantile(0.99);
        assert!((70_000..100_000).contains(&p99), "{p99}");
        // The heartbeats are late by 99, 74, 49 and 24 ms.
        let late = i.heartbeat_lag().len() - i.heartbeat_lag().count_between(0, 10_000);
        assert_eq!(late, 4 * i.count_late_heartbeats(Micros(10_000)));
        let share = late as f64 / i.heartbeat_lag().len() as f64;
        assert!((0.03..0.045).contains(&share), "{share}");
    }

    #[test]
    fn ongoing_disturbance_lasts_until_now() {
        let mut i = DisturbanceMonitor::default();
        i.set_disturbance_active(DisturbanceKind::Hidden, true, Micros(0));
        i.reset_for_load_start(
            Micros(SECOND_US),
            TimeWindow { from: Micros(2 * SECOND_US), to: Micros(10 * SECOND_US) },
        );
        i.set_disturbance_active(DisturbanceKind::Hidden, true, Micros(3 * SECOND_US));
        assert_eq!(
            i.disturbance_duration(
                DisturbanceKind::Hidden,
                TimeWindow { from: Micros(2 * SECOND_US), to: Micros(10 * SECOND_US) },
                Micros(5 * SECOND_US)
            ),
            Micros(3 * SECOND_US)
        );
        i.set_disturbance_active(DisturbanceKind::Hidden, false, Micros(6 * SECOND_US));
        i.set_disturbance_active(DisturbanceKind::Hidden, false, Micros(8 * SECOND_US));
        assert_eq!(i.disturbance_spans(Micros(9 * SECOND_US))[0].until, Micros(6 * SECOND_US));
    }

    #[test]
    fn detects_clock_step_but_ignores_drift() {
        let mut i = DisturbanceMonitor::default();
        for s in 0..100_i64 {
            i.detect_clock_step(
                1_000 * SECOND_US as i64 + s * 1_010_000,
                Micros(s as u64 * SECOND_US),
            );
        }
        assert!(i.disturbance_spans(Micros(100 * SECOND_US)).is_empty());
        i.detect_clock_step(3_000 * SECOND_US as i64, Micros(100 * SECOND_US));
        assert_eq!(
            i.disturbance_spans(Micros(100 * SECOND_US))[0].kind,
            DisturbanceKind::ClockStep
        );
    }
}

//! Monitors the browser and the machine during a run: a heartbeat, and disturbances with their
//! times.
//!
//! A heartbeat is due every 25 ms in the same thread as the clients. If it is late, the clients'
//! timers are late too. While the thread does not run, there is no heartbeat. So a late heartbeat
//! also counts for all that were due in the meantime. Otherwise, a long stall would be one value
//! among many (coordinated omission). States that the page and the browser report (hidden, frozen,
//! CPU pressure) are stored as spans of time.

use hdrhistogram::Histogram;

use fwit_quantities::units::Micros;
use fwit_run::verdict::Disturbance;
use fwit_stats::histogram::new_histogram;

/// Time between two heartbeats.
pub const HEARTBEAT: Micros = Micros(25_000);
/// A heartbeat that is later than this is recorded as a disturbance.
const LATE: Micros = Micros(100_000);
/// If a heartbeat is later than this, the thread did not run at all (frozen or suspended).
pub const GAP: Micros = Micros(1_000_000);
/// If the wall clock and the page clock differ by more than this, one of them was set, or the
/// machine slept. µs.
const STEP_US: i64 = 1_000_000;
/// Spans of one kind that are closer than this are merged.
const JOIN: Micros = Micros(1_000_000);
/// Most spans that are kept.
const SPANS_MAX: usize = 500;

/// A disturbance, with times of the engine's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// What.
    pub trouble: Disturbance,
    pub from: Micros,
    pub until: Micros,
}

/// Heartbeats and disturbances of a run.
#[derive(Debug)]
pub struct Instrument {
    lag: Histogram<u64>,
    /// Only of the heartbeats that ran, without the missed ones.
    beats: Histogram<u64>,
    window: (Micros, Micros),
    spans: Vec<Span>,
    /// Disturbances that have not ended.
    open: Vec<(Disturbance, Micros)>,
    /// Wall clock minus page clock at the last check, µs.
    offset_us: Option<i64>,
    /// Whether the browser reports CPU pressure.
    pub knows_pressure: bool,
}

impl Default for Instrument {
    fn default() -> Instrument {
        Instrument {
            lag: new_histogram(),
            beats: new_histogram(),
            window: (Micros::ZERO, Micros::ZERO),
            spans: Vec::new(),
            open: Vec::new(),
            offset_us: None,
            knows_pressure: false,
        }
    }
}

impl Instrument {
    /// Starts the load at `now`, with the measured window `window`. Earlier disturbances are
    /// removed, and those in progress begin at `now`.
    pub fn begin(&mut self, now: Micros, window: (Micros, Micros)) {
        self.lag.reset();
        self.beats.reset();
        self.window = window;
        self.spans.clear();
        self.open.iter_mut().for_each(|(_, since)| *since = now);
    }

    /// Records a heartbeat that was due at `due` and ran at `now`. Heartbeats that were due in
    /// between are counted too. Each is late by the rest of the stall.
    ///
    /// Source: the correction for coordinated omission of HdrHistogram, by Gil Tene
    /// (`recordValueWithExpectedInterval`), here down to the last beat missed.
    pub fn heartbeat(&mut self, due: Micros, now: Micros) {
        let lag = now.since(due);
        if self.window.0 <= due && due < self.window.1 {
            // An auto-resizing histogram accepts every value.
            self.beats.record(lag.0).ok();
            let mut late = Some(lag.0);
            while let Some(us) = late {
                self.lag.record(us).ok();
                late = us.checked_sub(HEARTBEAT.0);
            }
        }
        if lag > GAP {
            self.add(Disturbance::StoodStill, due, now);
        } else if lag > LATE {
            self.add(Disturbance::Late, due, now);
        }
    }

    /// Records the begin or the end of a disturbance.
    pub fn mark(&mut self, trouble: Disturbance, begins: bool, now: Micros) {
        let at = self.open.iter().position(|(t, _)| *t == trouble);
        match (begins, at) {
            (true, None) => self.open.push((trouble, now)),
            (false, Some(at)) => {
                let (_, since) = self.open.swap_remove(at);
                self.add(trouble, since, now);
            }
            _ => {}
        }
    }

    /// Compares the wall clock, `wall_us`, with the page's clock, `now`.
    pub fn wall_clock(&mut self, wall_us: i64, now: Micros) {
        let offset = wall_us.saturating_sub(i64::try_from(now.0).unwrap_or(i64::MAX));
        if let Some(before) = self.offset_us
            && offset.abs_diff(before) > STEP_US as u64
        {
            self.add(Disturbance::ClockStep, now, now);
        }
        self.offset_us = Some(offset);
    }

    fn add(&mut self, trouble: Disturbance, from: Micros, until: Micros) {
        let room = self.spans.len() < SPANS_MAX;
        match self.spans.iter_mut().rev().find(|s| s.trouble == trouble) {
            Some(last) if from.since(last.until) < JOIN => last.until = last.until.max(until),
            _ if room => self.spans.push(Span { trouble, from, until }),
            _ => {}
        }
    }

    /// How late the heartbeats of the measured window were, µs, including the missed ones. A share
    /// of these values is the same share of the time.
    pub fn lag(&self) -> &Histogram<u64> {
        &self.lag
    }

    /// How many heartbeats of the measured window ran later than this. That is how often the thread
    /// was blocked, not how long.
    pub fn late_beats(&self, than: Micros) -> u64 {
        self.beats.len() - self.beats.count_between(0, than.0)
    }

    /// All spans so far, sorted by their start. Those in progress end at `now`.
    pub fn spans(&self, now: Micros) -> Vec<Span> {
        let open = self.open.iter().map(|(trouble, from)| Span {
            trouble: *trouble,
            from: *from,
            until: now,
        });
        let mut list: Vec<Span> = self.spans.iter().copied().chain(open).collect();
        list.sort_by_key(|a| a.from);
        list
    }

    /// How long a disturbance lasted within a window, up to `now`.
    pub fn time_of(&self, trouble: Disturbance, window: (Micros, Micros), now: Micros) -> Micros {
        let inside = |s: &Span| s.until.min(window.1).since(s.from.max(window.0));
        let list = self.spans(now);
        list.iter().filter(|s| s.trouble == trouble).fold(Micros::ZERO, |sum, s| sum + inside(s))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: u64 = 1_000_000;

    #[test]
    fn late_heartbeats_are_counted_and_long_ones_are_spans() {
        let mut i = Instrument::default();
        i.begin(Micros(0), (Micros(S), Micros(20 * S)));
        i.heartbeat(Micros(S / 2), Micros(S / 2 + 90_000));
        i.heartbeat(Micros(2 * S), Micros(2 * S + 3_000));
        i.heartbeat(Micros(3 * S), Micros(3 * S + 150_000));
        i.heartbeat(Micros(3 * S + 200_000), Micros(3 * S + 400_000));
        i.heartbeat(Micros(5 * S), Micros(7 * S));
        assert_eq!(i.late_beats(Micros(0)), 4, "the warm-up's are not counted");
        // A delay of 3 ms counts as one heartbeat, 150 and 200 ms as seven and nine, and 2 s as 81.
        assert_eq!((i.lag().len(), i.lag().max() / 1_000), (1 + 7 + 9 + 81, 2_000));
        let span =
            |trouble, from, until| Span { trouble, from: Micros(from), until: Micros(until) };
        assert_eq!(
            i.spans(Micros(9 * S)),
            [
                span(Disturbance::Late, 3 * S, 3 * S + 400_000),
                span(Disturbance::StoodStill, 5 * S, 7 * S)
            ]
        );
    }

    #[test]
    fn a_late_heartbeat_counts_for_the_beats_it_missed() {
        // 99 ms late every 2.7 s: 3.7 % of the time, but only one heartbeat in a hundred.
        let mut i = Instrument::default();
        i.begin(Micros(0), (Micros(0), Micros(60 * S)));
        let (mut due, mut stall) = (Micros(0), Micros(2_700_000));
        while due < Micros(60 * S) {
            let now = if due >= stall { due + Micros(99_000) } else { due };
            if due >= stall {
                stall += Micros(2_700_000);
            }
            i.heartbeat(due, now);
            due = now + HEARTBEAT;
        }
        let p99 = i.lag().value_at_quantile(0.99);
        assert!((70_000..100_000).contains(&p99), "{p99}");
        // The heartbeats are late by 99, 74, 49 and 24 ms.
        let late = i.lag().len() - i.lag().count_between(0, 10_000);
        assert_eq!(late, 4 * i.late_beats(Micros(10_000)));
        let share = late as f64 / i.lag().len() as f64;
        assert!((0.03..0.045).contains(&share), "{share}");
    }

    #[test]
    fn a_trouble_lasts_until_it_ends_or_until_now() {
        let mut i = Instrument::default();
        i.mark(Disturbance::Hidden, true, Micros(0));
        i.begin(Micros(S), (Micros(2 * S), Micros(10 * S)));
        i.mark(Disturbance::Hidden, true, Micros(3 * S));
        assert_eq!(
            i.time_of(Disturbance::Hidden, (Micros(2 * S), Micros(10 * S)), Micros(5 * S)),
            Micros(3 * S)
        );
        i.mark(Disturbance::Hidden, false, Micros(6 * S));
        i.mark(Disturbance::Hidden, false, Micros(8 * S));
        assert_eq!(i.spans(Micros(9 * S))[0].until, Micros(6 * S));
    }

    #[test]
    fn a_wall_clock_that_jumps_is_noted_and_one_that_drifts_is_not() {
        let mut i = Instrument::default();
        for s in 0..100_i64 {
            i.wall_clock(1_000 * S as i64 + s * 1_010_000, Micros(s as u64 * S));
        }
        assert!(i.spans(Micros(100 * S)).is_empty());
        i.wall_clock(3_000 * S as i64, Micros(100 * S));
        assert_eq!(i.spans(Micros(100 * S))[0].trouble, Disturbance::ClockStep);
    }
}

//! The progress of a run in one or more other browsers: the data that `fwit run` has, and that a
//! page reads to show it.
//!
//! Tests: next to the code; the page in tests/e2e/tests/program.rs.

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use super::view::{Phase, Second};

/// The progress of a run, updated about once a second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Progress {
    /// The phase of the browser that is furthest behind.
    pub phase: Phase,
    /// Since the load began, warm-up included.
    pub elapsed: Micros,
    /// Warm-up and measured window.
    pub total: Micros,
    /// All browsers together.
    pub sum: Numbers,
    pub browsers: Vec<Seen>,
    /// For an experiment: the current period. The other fields are about this period.
    pub period: Option<PeriodProgress>,
    /// Each browser's run so far, without its seconds. It may be up to five seconds old.
    #[serde(skip)]
    pub runs: Vec<std::sync::Arc<fwit_run::wire::RunFile>>,
}

/// Numbers of the measured window so far, or, during the warm-up, of the warm-up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Numbers {
    /// Answers per second.
    pub rate_per_s: f64,
    pub answers: u64,
    /// Requests that failed.
    pub errors: u64,
    /// Median latency at the cluster. `None` without enough answers. For several browsers, it is
    /// computed from all their samples, which may be up to five seconds old.
    pub p50: Option<Micros>,
    /// The same, 99th percentile.
    pub p99: Option<Micros>,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
}

/// One browser.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seen {
    /// `browser 1`.
    pub name: String,
    pub state: State,
    /// Its current phase, to which its numbers belong.
    pub phase: Phase,
    /// Whether some of its part is already saved here, so that it is kept if the browser is lost.
    pub kept: bool,
    /// Its own numbers; for a lost browser, the last known ones.
    pub numbers: Numbers,
}

/// The state of a browser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// It prepares for the common start.
    Starting,
    /// Its load is running or ending.
    Running,
    /// Its part has finished, and is saved here.
    Done,
    /// It was lost, for this reason. The saved data of its part is used.
    Gone(String),
}

/// The progress of an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodProgress {
    /// Name of the variant.
    #[serde(rename = "arm")]
    pub variant: String,
    /// Number of the pair, from 1.
    pub pair: u32,
    /// Pairs planned.
    pub pairs: u32,
    /// Estimated maximum remaining time.
    pub left: Micros,
}

/// How long seconds are kept, s.
const KEPT_S: usize = 3_600;

/// The data that a page reads to show a run in other browsers. Page and program are from the same
/// build, so the format may change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Watched {
    /// Name of the plan.
    pub name: String,
    /// The current progress.
    pub now: Progress,
    /// The last hour, from the beginning of the load on, without latencies.
    pub seconds: Vec<Second>,
    /// The time up to which seconds have been counted, since the program began, and the state of
    /// each browser then.
    #[serde(skip)]
    counted: (Micros, Vec<Seen>),
    /// When the load began, since the program began.
    #[serde(skip)]
    began: Option<Micros>,
}

impl Watched {
    /// A run that has not begun.
    pub fn of(name: &str) -> Watched {
        Watched { name: name.into(), ..Watched::default() }
    }

    /// Updates the progress, at the time `passed` since the program began.
    pub fn tell(&mut self, now: &Progress, passed: Micros) {
        if now.phase == Phase::Starting && self.began.is_none() {
            self.counted.0 = passed;
        } else if now.phase != Phase::Starting && now.elapsed != self.now.elapsed {
            self.count(now, passed);
        }
        self.now = now.clone();
    }

    /// If a new second has begun, adds one with the answers and errors since the last one.
    fn count(&mut self, now: &Progress, passed: Micros) {
        let began = *self.began.get_or_insert(passed.since(now.elapsed));
        let t_s = passed.since(began).as_secs() as u32;
        if self.seconds.last().is_some_and(|last| last.t_s >= t_s) {
            return;
        }
        let (counted_at, before) = &self.counted;
        let since = passed.since(*counted_at).as_secs().max(1e-3);
        let a_second = |count: fn(&Numbers) -> u64| {
            (came(before, &now.browsers, count) as f64 / since).round() as u32
        };
        self.seconds.push(Second {
            t_s,
            answers: a_second(|numbers| numbers.answers),
            errors: a_second(|numbers| numbers.errors),
            in_flight: now.sum.in_flight as f32,
            waiting: now.sum.waiting as f32,
            ..Second::default()
        });
        self.seconds.drain(..self.seconds.len().saturating_sub(KEPT_S));
        self.counted = (passed, now.browsers.clone());
    }
}

/// The increase of a count since then, over all browsers. Each browser's counts begin again at 0
/// after its warm-up, and with each period of an experiment.
fn came(before: &[Seen], now: &[Seen], count: fn(&Numbers) -> u64) -> u64 {
    let increase = |(i, now): (usize, &Seen)| {
        let same = |then: &&Seen| (then.phase == Phase::Warmup) == (now.phase == Phase::Warmup);
        let then = before.get(i).filter(same).map_or(0, |then| count(&then.numbers));
        count(&now.numbers).checked_sub(then).unwrap_or(count(&now.numbers))
    };
    now.iter().enumerate().map(increase).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_hold_what_came_in_them() {
        let mut watched = Watched::of("plan");
        let mut tell = |passed, elapsed, phase, answers, errors| {
            let numbers = Numbers { answers, errors, ..Numbers::default() };
            let state = State::Running;
            let seen = Seen { name: "browser 1".into(), state, phase, kept: false, numbers };
            let elapsed = Micros::from_secs(elapsed);
            let now = Progress { phase, elapsed, browsers: vec![seen], ..Progress::default() };
            watched.tell(&now, Micros::from_secs(passed));
        };
        tell(3.0, 0.0, Phase::Starting, 0, 0);
        tell(4.0, 1.0, Phase::Warmup, 100, 0);
        tell(4.5, 1.5, Phase::Warmup, 150, 0);
        // No update in this second: the next one covers both seconds.
        tell(5.5, 1.5, Phase::Warmup, 150, 0);
        tell(6.0, 3.0, Phase::Warmup, 300, 2);
        // Counts begin again with the measured window, even if they are higher than in the warm-up.
        tell(7.0, 4.0, Phase::Measuring, 310, 1);
        tell(8.0, 5.0, Phase::Draining, 400, 1);
        let seen = |second: &Second| (second.t_s, second.answers, second.errors);
        let seconds: Vec<_> = watched.seconds.iter().map(seen).collect();
        assert_eq!(seconds, [(1, 100, 0), (3, 100, 1), (4, 310, 1), (5, 90, 0)]);
        let text = fwit_model::json::write(&watched);
        let read: Watched = fwit_model::json::read(text.as_bytes()).unwrap();
        assert_eq!((read.now, read.seconds), (watched.now, watched.seconds));
    }
}

//! The progress of a run in one or more other browsers. `fwit run` collects this data, and a page
//! reads it to display it.
//!
//! The page is tested in tests/e2e/tests/cli_run.rs.

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use super::view::{LiveRunPhase, PerSecondView, RecentFigures};

/// The progress of a run, updated about once a second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RemoteProgressSnapshot {
    /// The phase of the browser that is furthest behind.
    pub phase: LiveRunPhase,
    /// Since the load began, warm-up included.
    pub elapsed: Micros,
    /// Warm-up and measured window.
    pub total: Micros,
    /// All browsers together.
    pub sum: ProgressStats,
    pub browsers: Vec<BrowserProgress>,
    /// For an experiment: the current period. The other fields are about this period.
    pub period: Option<PeriodProgress>,
    /// Each browser's run so far, without its seconds. It may be up to five seconds old.
    #[serde(skip)]
    pub runs: Vec<std::sync::Arc<fwit_run_file::format::RunFile>>,
}

/// Statistics of the measured window so far, or of the warm-up while that is running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProgressStats {
    /// Successful requests per second.
    pub rate_per_s: f64,
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Requests that failed.
    pub errors: u64,
    /// Median cluster latency. `None` without enough samples. For several browsers, it is computed
    /// from all their samples, which may be up to five seconds old.
    pub p50: Option<Micros>,
    /// The same, 99th percentile.
    pub p99: Option<Micros>,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
    /// The clients, or the arrivals per second, that are wanted now.
    pub target_load: f64,
    pub recent: RecentFigures,
}

/// One browser.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BrowserProgress {
    /// `browser 1`.
    pub name: String,
    pub state: RemoteBrowserState,
    /// Its current phase, to which its numbers belong.
    pub phase: LiveRunPhase,
    /// Whether a checkpoint of its part has been saved here, so that this data survives if the
    /// browser is lost.
    #[serde(rename = "kept")]
    pub has_checkpoint: bool,
    /// Its own numbers; for a lost browser, the last known ones.
    pub numbers: ProgressStats,
}

/// The state of a browser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteBrowserState {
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
const MAX_HISTORY_S: usize = 3_600;

/// The data that a page reads to show a run in other browsers. The page and the CLI come from the
/// same build, so the format may change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RemoteProgressWithHistory {
    /// Name of the plan.
    pub name: String,
    /// The current progress.
    pub now: RemoteProgressSnapshot,
    /// The last hour, from the beginning of the load on, without latencies.
    pub seconds: Vec<PerSecondView>,
    /// The time up to which seconds have been counted, since the CLI started.
    #[serde(skip)]
    counted_at: Micros,
    /// The state of each browser when the last second was recorded.
    #[serde(skip)]
    counted_browsers: Vec<BrowserProgress>,
    /// When the load began, since the CLI started.
    #[serde(skip)]
    load_started_at: Option<Micros>,
}

impl RemoteProgressWithHistory {
    /// A run that has not begun.
    pub fn new(name: &str) -> RemoteProgressWithHistory {
        RemoteProgressWithHistory { name: name.into(), ..RemoteProgressWithHistory::default() }
    }

    /// Updates the progress. `uptime` is the time since the CLI started.
    pub fn update(&mut self, current: &RemoteProgressSnapshot, uptime: Micros) {
        if current.phase == LiveRunPhase::Starting && self.load_started_at.is_none() {
            self.counted_at = uptime;
        } else if current.phase != LiveRunPhase::Starting && current.elapsed != self.now.elapsed {
            self.record_second(current, uptime);
        }
        self.now = current.clone();
    }

    /// If a new second has begun, appends it with the successes and errors since the previous one.
    fn record_second(&mut self, current: &RemoteProgressSnapshot, uptime: Micros) {
        let began = *self.load_started_at.get_or_insert(uptime.since(current.elapsed));
        let t_s = uptime.since(began).as_secs() as u32;
        if self.seconds.last().is_some_and(|last| last.t_s >= t_s) {
            return;
        }
        let before = &self.counted_browsers;
        let since = uptime.since(self.counted_at).as_secs().max(1e-3);
        let per_second = |count: fn(&ProgressStats) -> u64| {
            (counter_delta(before, &current.browsers, count) as f64 / since).round() as u32
        };
        self.seconds.push(PerSecondView {
            t_s,
            successes: per_second(|numbers| numbers.successes),
            errors: per_second(|numbers| numbers.errors),
            in_flight: current.sum.in_flight as f32,
            waiting: current.sum.waiting as f32,
            ..PerSecondView::default()
        });
        self.seconds.drain(..self.seconds.len().saturating_sub(MAX_HISTORY_S));
        self.counted_at = uptime;
        self.counted_browsers.clone_from(&current.browsers);
    }
}

/// The increase of a count since `before`, over all browsers. Each browser's counts restart at 0
/// after its warm-up, and with each period of an experiment.
fn counter_delta(
    before: &[BrowserProgress],
    current: &[BrowserProgress],
    count: fn(&ProgressStats) -> u64,
) -> u64 {
    let increase = |(i, current): (usize, &BrowserProgress)| {
        let same = |previous: &&BrowserProgress| {
            (previous.phase == LiveRunPhase::Warmup) == (current.phase == LiveRunPhase::Warmup)
        };
        let previous = before.get(i).filter(same).map_or(0, |previous| count(&previous.numbers));
        count(&current.numbers).checked_sub(previous).unwrap_or(count(&current.numbers))
    };
    current.iter().enumerate().map(increase).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_per_second_counts_from_progress_updates() {
        let mut watched = RemoteProgressWithHistory::new("plan");
        let mut update = |uptime, elapsed, phase, successes, errors| {
            let numbers = ProgressStats { successes, errors, ..ProgressStats::default() };
            let state = RemoteBrowserState::Running;
            let browser = BrowserProgress {
                name: "browser 1".into(),
                state,
                phase,
                has_checkpoint: false,
                numbers,
            };
            let elapsed = Micros::from_secs(elapsed);
            let current = RemoteProgressSnapshot {
                phase,
                elapsed,
                browsers: vec![browser],
                ..RemoteProgressSnapshot::default()
            };
            watched.update(&current, Micros::from_secs(uptime));
        };
        update(3.0, 0.0, LiveRunPhase::Starting, 0, 0);
        update(4.0, 1.0, LiveRunPhase::Warmup, 100, 0);
        update(4.5, 1.5, LiveRunPhase::Warmup, 150, 0);
        // No update in this second: the next one covers both seconds.
        update(5.5, 1.5, LiveRunPhase::Warmup, 150, 0);
        update(6.0, 3.0, LiveRunPhase::Warmup, 300, 2);
        // Counts begin again with the measured window, even if they are higher than in the warm-up.
        update(7.0, 4.0, LiveRunPhase::Measuring, 310, 1);
        update(8.0, 5.0, LiveRunPhase::Draining, 400, 1);
        let browser = |second: &PerSecondView| (second.t_s, second.successes, second.errors);
        let seconds: Vec<_> = watched.seconds.iter().map(browser).collect();
        assert_eq!(seconds, [(1, 100, 0), (3, 100, 1), (4, 310, 1), (5, 90, 0)]);
        let text = fwit_plan::json::to_compact_string(&watched);
        let read: RemoteProgressWithHistory = fwit_plan::json::parse_json(text.as_bytes()).unwrap();
        assert_eq!((read.now, read.seconds), (watched.now, watched.seconds));
    }
}

//! Combines the states of all browsers into the progress of their load.

use std::cell::RefCell;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use fwit_analysis::experiment::view::ExperimentProgress;
use fwit_analysis::live_summary::{LiveSummary, p50_and_p99};
use fwit_analysis::run::remote_progress::{
    BrowserProgress, PeriodProgress, ProgressStats, RemoteBrowserState, RemoteProgressSnapshot,
};
use fwit_analysis::run::summary::summarize_histogram;
use fwit_analysis::run::view::LiveRunPhase;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;
use tokio::time::sleep;

/// One browser's state.
#[derive(Debug)]
struct TrackedBrowser {
    name: String,
    state: RemoteBrowserState,
    live: LiveSummary,
    /// The run so far, without seconds.
    head: Option<Arc<RunFile>>,
}

/// The state of all browsers. Each browser updates its own entry.
#[derive(Debug)]
pub(crate) struct BrowserProgressTracker {
    browsers: RefCell<Vec<TrackedBrowser>>,
    /// Names of an experiment's variants.
    variants: Vec<String>,
}

impl BrowserProgressTracker {
    pub(crate) fn new(
        names: impl Iterator<Item = String>,
        variants: Vec<String>,
    ) -> BrowserProgressTracker {
        let entry = |name| TrackedBrowser {
            name,
            state: RemoteBrowserState::Starting,
            live: LiveSummary::default(),
            head: None,
        };
        BrowserProgressTracker { browsers: RefCell::new(names.map(entry).collect()), variants }
    }

    /// Records a browser's report on its run.
    pub(crate) fn record_live_summary(&self, browser_index: usize, live: LiveSummary) {
        self.update_browser(browser_index, |entry| {
            if live.phase != LiveRunPhase::Starting {
                entry.state = RemoteBrowserState::Running;
            }
            entry.live = live;
        });
    }

    /// Records a browser's run so far.
    pub(crate) fn record_partial_run(&self, browser_index: usize, partial_run: RunFile) {
        self.update_browser(browser_index, |entry| entry.head = Some(Arc::new(partial_run)));
    }

    /// Records that a browser ended, successfully or not.
    pub(crate) fn record_end(&self, browser_index: usize, state: RemoteBrowserState) {
        self.update_browser(browser_index, |entry| {
            entry.state = state;
            entry.live.in_flight = 0;
            entry.live.waiting = 0;
            entry.live.rate_per_s = 0.0;
        });
    }

    /// Whether the load of any browser has begun.
    pub(crate) fn has_any_load_begun(&self) -> bool {
        self.browsers.borrow().iter().any(|entry| entry.state != RemoteBrowserState::Starting)
    }

    fn update_browser(&self, browser_index: usize, update: impl FnOnce(&mut TrackedBrowser)) {
        if let Some(entry) = self.browsers.borrow_mut().get_mut(browser_index) {
            update(entry);
        }
    }

    /// The progress to report.
    fn combined_progress(&self) -> RemoteProgressSnapshot {
        let entries = self.browsers.borrow();
        let statuses: Vec<BrowserProgress> =
            entries.iter().map(TrackedBrowser::to_browser_progress).collect();
        let sum = statuses.iter().fold(ProgressStats::default(), |sum, browser| ProgressStats {
            rate_per_s: sum.rate_per_s + browser.numbers.rate_per_s,
            successes: sum.successes + browser.numbers.successes,
            errors: sum.errors + browser.numbers.errors,
            in_flight: sum.in_flight + browser.numbers.in_flight,
            waiting: sum.waiting + browser.numbers.waiting,
            target_load: sum.target_load + browser.numbers.target_load,
            recent: sum.recent.merged_with(browser.numbers.recent),
            ..sum
        });
        let [p50, p99] = match &statuses[..] {
            [browser] => [browser.numbers.p50, browser.numbers.p99],
            _ => merged_p50_and_p99(entries.iter().filter_map(|entry| entry.head.as_deref())),
        };
        let is_active = |entry: &&TrackedBrowser| {
            matches!(entry.state, RemoteBrowserState::Starting | RemoteBrowserState::Running)
        };
        let first = entries.iter().find(is_active).or(entries.first()).map(|entry| &entry.live);
        let micros = |s: f64| Micros((s * 1e6) as u64);
        let Some(first) = first else { return RemoteProgressSnapshot::default() };
        RemoteProgressSnapshot {
            runs: entries.iter().filter_map(|entry| entry.head.clone()).collect(),
            phase: first.phase,
            elapsed: micros(first.elapsed_s),
            total: micros(first.total_s),
            sum: ProgressStats { p50, p99, ..sum },
            period: first.period.as_ref().map(|period| {
                let variant = self.variants.get(period.variant as usize);
                to_period_progress(period, variant.map(String::as_str))
            }),
            browsers: statuses,
        }
    }
}

impl TrackedBrowser {
    fn to_browser_progress(&self) -> BrowserProgress {
        let live = &self.live;
        let numbers = ProgressStats {
            rate_per_s: live.rate_per_s,
            successes: live.successes,
            errors: live.errors,
            p50: live.p50_us.map(Micros),
            p99: live.p99_us.map(Micros),
            in_flight: live.in_flight,
            waiting: live.waiting,
            target_load: live.target_load,
            recent: live.recent,
        };
        BrowserProgress {
            name: self.name.clone(),
            state: self.state.clone(),
            phase: live.phase,
            has_checkpoint: self.head.is_some(),
            numbers,
        }
    }
}

/// p50 and p99 over the samples of several runs.
fn merged_p50_and_p99<'a>(runs: impl Iterator<Item = &'a RunFile>) -> [Option<Micros>; 2] {
    let all = runs.flat_map(|run| &run.latency).filter(|entry| entry.measure == Measure::Cluster);
    p50_and_p99(&summarize_histogram(&EncodedHistogram::sum_histograms(
        all.map(|entry| &entry.hist),
    )))
    .map(|us| us.map(Micros))
}

/// `variant` is the name of the period's variant.
pub(crate) fn to_period_progress(
    period: &ExperimentProgress,
    variant: Option<&str>,
) -> PeriodProgress {
    PeriodProgress {
        variant: variant.unwrap_or_default().into(),
        // People count from 1.
        pair: period.pair + 1,
        pairs: period.pairs,
        left: Micros(period.left_us),
    }
}

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Waits for the browsers, and reports their progress meanwhile.
pub(crate) async fn await_with_progress<T>(
    work: impl Future<Output = T>,
    states: &BrowserProgressTracker,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> T {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            result = &mut work => {
                on_progress(&states.combined_progress());
                return result;
            }
            () = sleep(PROGRESS_INTERVAL) => on_progress(&states.combined_progress()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_sums_the_running_browsers() {
        let states =
            BrowserProgressTracker::new((1..=3).map(|n| format!("browser {n}")), vec!["a".into()]);
        assert!(!states.has_any_load_begun());
        let live = |successes| LiveSummary {
            phase: LiveRunPhase::Measuring,
            successes,
            rate_per_s: successes as f64,
            elapsed_s: 2.5,
            in_flight: 4,
            p50_us: Some(9),
            ..LiveSummary::default()
        };
        (0..3).for_each(|browser| states.record_live_summary(browser, live(browser as u64 + 1)));
        states.record_end(0, RemoteBrowserState::Gone("killed".into()));
        let progress = states.combined_progress();
        assert!(states.has_any_load_begun());
        assert_eq!((progress.sum.successes, progress.sum.in_flight), (6, 8));
        assert_eq!((progress.sum.rate_per_s, progress.elapsed), (5.0, Micros(2_500_000)));
        assert_eq!(progress.sum.p50, None, "percentiles are no sums");
        assert_eq!(progress.browsers[1].numbers.p50, Some(Micros(9)));
        assert_eq!(progress.browsers[0].state, RemoteBrowserState::Gone("killed".into()));
    }
}

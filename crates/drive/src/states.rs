//! The current state of all browsers, and their sum.

use std::cell::RefCell;
use std::sync::Arc;

use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_report::live_summary::{LiveSummary, p50_and_p99};
use fwit_report::run::summary::summarize;
use fwit_report::run::view::Phase;
use fwit_run::latencies::Latencies;
use fwit_run::wire::RunFile;

use fwit_report::run::watch::{Numbers, PeriodProgress, Progress, Seen, State};

/// One browser's state.
#[derive(Debug)]
struct Line {
    name: String,
    state: State,
    news: LiveSummary,
    /// The run so far, without seconds.
    head: Option<Arc<RunFile>>,
}

/// The state of all browsers. Each browser updates its own line.
#[derive(Debug)]
pub(crate) struct BrowserStates {
    lines: RefCell<Vec<Line>>,
    /// Names of an experiment's variants.
    variants: Vec<String>,
}

impl BrowserStates {
    pub(crate) fn new(names: impl Iterator<Item = String>, variants: Vec<String>) -> BrowserStates {
        let line =
            |name| Line { name, state: State::Starting, news: LiveSummary::default(), head: None };
        BrowserStates { lines: RefCell::new(names.map(line).collect()), variants }
    }

    /// Records a browser's report on its run.
    pub(crate) fn news(&self, browser: usize, news: LiveSummary) {
        self.change(browser, |line| {
            if news.phase != Phase::Starting {
                line.state = State::Running;
            }
            line.news = news;
        });
    }

    /// Records a browser's run so far.
    pub(crate) fn head(&self, browser: usize, head: RunFile) {
        self.change(browser, |line| line.head = Some(Arc::new(head)));
    }

    /// Records that a browser ended, successfully or not.
    pub(crate) fn ended(&self, browser: usize, state: State) {
        self.change(browser, |line| {
            line.state = state;
            (line.news.in_flight, line.news.waiting, line.news.rate_per_s) = (0, 0, 0.0);
        });
    }

    /// Whether the load of any browser has begun.
    pub(crate) fn has_begun(&self) -> bool {
        self.lines.borrow().iter().any(|line| line.state != State::Starting)
    }

    fn change(&self, browser: usize, change: impl FnOnce(&mut Line)) {
        if let Some(line) = self.lines.borrow_mut().get_mut(browser) {
            change(line);
        }
    }

    /// The progress to report.
    pub(crate) fn progress(&self) -> Progress {
        let lines = self.lines.borrow();
        let seen: Vec<Seen> = lines.iter().map(Line::seen).collect();
        let sum = seen.iter().fold(Numbers::default(), |sum, browser| Numbers {
            rate_per_s: sum.rate_per_s + browser.numbers.rate_per_s,
            answers: sum.answers + browser.numbers.answers,
            errors: sum.errors + browser.numbers.errors,
            in_flight: sum.in_flight + browser.numbers.in_flight,
            waiting: sum.waiting + browser.numbers.waiting,
            ..sum
        });
        let [p50, p99] = match &seen[..] {
            [browser] => [browser.numbers.p50, browser.numbers.p99],
            _ => together(lines.iter().filter_map(|line| line.head.as_deref())),
        };
        let under_way = |line: &&Line| matches!(line.state, State::Starting | State::Running);
        let first = lines.iter().find(under_way).or(lines.first()).map(|line| &line.news);
        let micros = |s: f64| Micros((s * 1e6) as u64);
        let Some(first) = first else { return Progress::default() };
        Progress {
            runs: lines.iter().filter_map(|line| line.head.clone()).collect(),
            phase: first.phase,
            elapsed: micros(first.elapsed_s),
            total: micros(first.total_s),
            sum: Numbers { p50, p99, ..sum },
            period: first.period.as_ref().map(|period| PeriodProgress {
                variant: self.variants.get(period.variant as usize).cloned().unwrap_or_default(),
                pair: period.pair + 1,
                pairs: period.pairs,
                left: Micros(period.left_us),
            }),
            browsers: seen,
        }
    }
}

impl Line {
    fn seen(&self) -> Seen {
        let news = &self.news;
        let numbers = Numbers {
            rate_per_s: news.rate_per_s,
            answers: news.answers,
            errors: news.errors,
            p50: news.p50_us.map(Micros),
            p99: news.p99_us.map(Micros),
            in_flight: news.in_flight,
            waiting: news.waiting,
        };
        Seen {
            name: self.name.clone(),
            state: self.state.clone(),
            phase: news.phase,
            kept: self.head.is_some(),
            numbers,
        }
    }
}

/// p50 and p99 over the samples of several runs.
fn together<'a>(runs: impl Iterator<Item = &'a RunFile>) -> [Option<Micros>; 2] {
    let all = runs.flat_map(|run| &run.latency).filter(|entry| entry.measure == Measure::Cluster);
    p50_and_p99(&summarize(&Latencies::sum(all.map(|entry| &entry.hist)))).map(|us| us.map(Micros))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn browsers_are_summed_up_while_they_run() {
        let states = BrowserStates::new((1..=3).map(|n| format!("browser {n}")), vec!["a".into()]);
        assert!(!states.has_begun());
        let news = |answers| LiveSummary {
            phase: Phase::Measuring,
            answers,
            rate_per_s: answers as f64,
            elapsed_s: 2.5,
            in_flight: 4,
            p50_us: Some(9),
            ..LiveSummary::default()
        };
        (0..3).for_each(|browser| states.news(browser, news(browser as u64 + 1)));
        states.ended(0, State::Gone("killed".into()));
        let progress = states.progress();
        assert!(states.has_begun());
        assert_eq!((progress.sum.answers, progress.sum.in_flight), (6, 8));
        assert_eq!((progress.sum.rate_per_s, progress.elapsed), (5.0, Micros(2_500_000)));
        assert_eq!(progress.sum.p50, None, "percentiles are no sums");
        assert_eq!(progress.browsers[1].numbers.p50, Some(Micros(9)));
        assert_eq!(progress.browsers[0].state, State::Gone("killed".into()));
    }
}

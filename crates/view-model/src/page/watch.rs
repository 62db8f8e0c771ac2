//! Presents the progress of a run that other browsers are executing.

use fwit_analysis::run::remote_progress::{
    BrowserProgress, ProgressStats, RemoteBrowserState, RemoteProgressSnapshot,
};
use fwit_analysis::run::view::LiveRunPhase;
use fwit_quantities::units::{Micros, format_three_significant_digits};

use crate::number_format::{format_integer, format_ms, format_stopwatch_time};
use crate::run::messages;

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WatchedBrowserRow {
    pub name: String,
    /// What it is doing, or why it left.
    pub status: String,
    /// Whether that is a problem.
    pub is_warning: bool,
    /// One for each of [`ProgressFigure::ALL`].
    pub cells: [String; 6],
}

pub(crate) fn watched_browser_rows(progress: &RemoteProgressSnapshot) -> Vec<WatchedBrowserRow> {
    progress.browsers.iter().map(watched_browser_row).collect()
}

fn watched_browser_row(browser: &BrowserProgress) -> WatchedBrowserRow {
    let status = match &browser.state {
        RemoteBrowserState::Starting => "starting".into(),
        RemoteBrowserState::Running => "runs".into(),
        RemoteBrowserState::Done => "done".into(),
        RemoteBrowserState::Gone(reason) => {
            let reason = reason.trim_end_matches('.');
            let data_note = if browser.has_checkpoint {
                "its part until then counts"
            } else {
                "nothing is kept"
            };
            format!("went away: {reason}; {data_note}")
        }
    };
    WatchedBrowserRow {
        name: browser.name.clone(),
        status,
        is_warning: matches!(browser.state, RemoteBrowserState::Gone(_)),
        cells: progress_cells(&browser.numbers),
    }
}

/// The figures of one browser, or of all together, in the order of [`ProgressFigure::ALL`].
fn progress_cells(numbers: &ProgressStats) -> [String; 6] {
    ProgressFigure::ALL.map(|figure| figure.format(numbers))
}

/// The figures that a browser reports during a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProgressFigure {
    Successes,
    Rate,
    Errors,
    P50,
    P99,
    InFlight,
}

impl ProgressFigure {
    pub(crate) const ALL: [Self; 6] =
        [Self::Successes, Self::Rate, Self::Errors, Self::P50, Self::P99, Self::InFlight];

    pub(crate) fn heading(self) -> &'static str {
        match self {
            Self::Successes => "successful",
            Self::Rate => "per s",
            Self::Errors => "errors",
            Self::P50 => "p50, ms",
            Self::P99 => "p99, ms",
            Self::InFlight => "in flight",
        }
    }

    /// Without the unit, which the heading has.
    pub fn format(self, numbers: &ProgressStats) -> String {
        match self {
            Self::Successes => format_integer(numbers.successes),
            Self::Rate => format_three_significant_digits(numbers.rate_per_s),
            Self::Errors => format_integer(numbers.errors),
            Self::P50 => format_latency(numbers.p50),
            Self::P99 => format_latency(numbers.p99),
            Self::InFlight => format_integer(numbers.in_flight.into()),
        }
    }
}

fn format_latency(latency: Option<Micros>) -> String {
    latency.map_or_else(|| "–".into(), |latency| format_ms(latency.0 as f64))
}

/// The current period of an experiment, as a prefix: `pair 2 of 6, sticky: `. Empty for a plan.
pub fn period_prefix(progress: &RemoteProgressSnapshot) -> String {
    progress.period.as_ref().map_or_else(String::new, |period| {
        format!("pair {} of {}, {}: ", period.pair, period.pairs, period.variant)
    })
}

/// The progress: `measuring, 0:12 of 0:30`. For an experiment, the pair and the variant come first.
pub(crate) fn progress_label(progress: &RemoteProgressSnapshot) -> String {
    let period = period_prefix(progress);
    let phase = messages::phase_label(progress.phase, false);
    if progress.phase == LiveRunPhase::Starting {
        return format!("{period}{phase}");
    }
    let elapsed = progress.elapsed.min(progress.total);
    let total = progress.total;
    format!(
        "{period}{phase}, {} of {}",
        format_stopwatch_time(elapsed.0),
        format_stopwatch_time(total.0)
    )
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::remote_progress::PeriodProgress;
    use fwit_analysis::run::view::LiveRunPhase;
    use fwit_quantities::units::Micros;

    use super::*;

    #[test]
    fn formats_browser_rows_and_progress() {
        let numbers = ProgressStats {
            rate_per_s: 12.34,
            successes: 1_234,
            p50: Some(Micros(4_200)),
            in_flight: 3,
            ..ProgressStats::default()
        };
        let gone = RemoteBrowserState::Gone("it did not answer.".into());
        let seen = |state| BrowserProgress {
            name: "browser 1".into(),
            state,
            phase: LiveRunPhase::Measuring,
            has_checkpoint: true,
            numbers,
        };
        let progress = RemoteProgressSnapshot {
            phase: LiveRunPhase::Measuring,
            elapsed: Micros::from_secs(12.0),
            total: Micros::from_secs(30.0),
            browsers: vec![seen(RemoteBrowserState::Running), seen(gone)],
            ..RemoteProgressSnapshot::default()
        };
        let rows = watched_browser_rows(&progress);
        assert_eq!(rows[0].cells, ["1234", "12.3", "0", "4.20", "–", "3"]);
        assert!(!rows[0].is_warning && rows[1].is_warning);
        assert_eq!(rows[1].status, "went away: it did not answer; its part until then counts");
        assert_eq!(progress_label(&progress), "measuring, 0:12 of 0:30");
        let period = PeriodProgress { variant: "a".into(), pair: 2, pairs: 6, left: Micros::ZERO };
        let progress = RemoteProgressSnapshot { period: Some(period), ..progress };
        assert_eq!(progress_label(&progress), "pair 2 of 6, a: measuring, 0:12 of 0:30");
        assert_eq!(progress_label(&RemoteProgressSnapshot::default()), "starting");
    }
}

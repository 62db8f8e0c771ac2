//! Presents the progress of a run that other browsers are executing.

mod figure;
mod label;

use fwit_analysis::run::remote_progress::{
    BrowserProgress, ProgressStats, RemoteBrowserState, RemoteProgressSnapshot,
};

pub use self::figure::ProgressFigure;
pub use self::label::{period_prefix, progress_label};

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchedBrowserRow {
    pub name: String,
    /// What it is doing, or why it left.
    pub status: String,
    /// Whether that is a problem.
    pub is_warning: bool,
    /// One for each of [`ProgressFigure::ALL`].
    pub cells: [String; 6],
}

pub fn watched_browser_rows(progress: &RemoteProgressSnapshot) -> Vec<WatchedBrowserRow> {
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

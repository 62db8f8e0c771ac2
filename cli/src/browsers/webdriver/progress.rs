//! Shows the progress that the browsers report.

use fwit_view_model::page::watch::{self, ProgressFigure};
use fwit_webdriver::{RemoteBrowserState, RemoteProgressSnapshot};

use super::watch::SharedWatchedRun;
use crate::progress::ProgressReporter;
use crate::run_totals::merge_run_measurements;
use crate::status_line::StatusLine;

/// Shows the progress in the terminal and in the page.
pub fn show_progress(
    status: &RemoteProgressSnapshot,
    progress: &ProgressReporter,
    watch: &SharedWatchedRun,
) {
    progress.update(progress_fraction(status), &progress_label(status));
    if status.period.is_none() {
        progress
            .metrics
            .publish_run(|| merge_run_measurements(status.runs.iter().map(|run| &**run)));
    }
    watch.update(status);
}

/// The completed fraction of the run, 0 to 1.
fn progress_fraction(status: &RemoteProgressSnapshot) -> f64 {
    match &status.period {
        Some(period) => f64::from(period.pair.saturating_sub(1)) / f64::from(period.pairs.max(1)),
        None => StatusLine::from(status).progress_fraction(),
    }
}

fn progress_label(status: &RemoteProgressSnapshot) -> String {
    let mut text = watch::period_prefix(status) + &StatusLine::from(status).to_text();
    let gone =
        status.browsers.iter().filter(|b| matches!(b.state, RemoteBrowserState::Gone(_))).count();
    if gone > 0 {
        text += &format!(" · {gone} of {} browsers lost", status.browsers.len());
    }
    text
}

impl From<&RemoteProgressSnapshot> for StatusLine {
    fn from(status: &RemoteProgressSnapshot) -> StatusLine {
        StatusLine {
            phase: status.phase,
            verify: false,
            elapsed: status.elapsed,
            total: status.total,
            rate_per_s: status.sum.rate_per_s,
            p50_ms: ProgressFigure::P50.format(&status.sum),
            p99_ms: ProgressFigure::P99.format(&status.sum),
            errors: status.sum.errors,
            search: None,
            progress: None,
        }
    }
}

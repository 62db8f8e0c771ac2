//! Merges the files that Locust writes for one run: `--json-file` has the latencies, the history
//! has users and percentiles by second, and the failures have reasons.

use super::locust_entries::UNEXPLAINED_FAILURE_MESSAGE;
use super::locust_failures::FAILURES_IMPORTER;
pub(crate) use super::locust_failures::missing_main_file_error;
use super::locust_warnings::{
    NO_FAILURE_REASONS_WARNING, NO_START_TIME_WARNING, TEN_SECOND_WINDOW_WARNING,
};
use super::{locust, locust_csv};
use crate::draft::RunDraft;

/// The tool whose files belong together.
pub(crate) const LOCUST_TOOL_NAME: &str = locust::JSON_IMPORTER.tool;

pub(crate) fn has_only_failures(draft: &RunDraft) -> bool {
    draft.source_info.format == FAILURES_IMPORTER.format
}

pub(crate) fn is_history(draft: &RunDraft) -> bool {
    draft.source_info.format == locust_csv::HISTORY_IMPORTER.format
}

/// The share of a run's requests that a file may lack and still count as complete. Locust writes
/// its CSV files once per second, so the last requests may be missing there.
pub(crate) fn tolerated_missing_share(draft: &RunDraft, duration_s: f64) -> f64 {
    const UNWRITTEN_S: f64 = 2.0;
    const SLACK: f64 = 0.05;
    if draft.source_info.tool == LOCUST_TOOL_NAME { UNWRITTEN_S / duration_s + SLACK } else { 0.0 }
}

/// Adds another file of the same run. Returns `false` if it has nothing to add.
pub(crate) fn try_merge(run: &mut RunDraft, other: RunDraft) -> bool {
    if has_only_failures(&other) {
        run.merge_warnings(&other);
        if other.has_errors() {
            merge_failure_reasons(run, &other);
        }
        return other.has_errors();
    }
    if other.source_info.tool != LOCUST_TOOL_NAME {
        return false;
    }
    if is_history(&other) {
        merge_history(run, &other);
    }
    run.merge_warnings(&other);
    run.alternatives.extend(other.alternatives);
    true
}

fn merge_history(run: &mut RunDraft, history: &RunDraft) {
    if !history.has_time_range() {
        return;
    }
    if !run.has_series() {
        run.started_us = history.started_us;
        // The history has whole seconds only.
        run.duration_s = run.duration_s.or(history.duration_s);
        run.withdraw_warning(NO_START_TIME_WARNING);
    }
    let has_percentiles = run.merge_series(history);
    run.clients_planned = history.clients_planned;
    if has_percentiles {
        run.warn_routinely(TEN_SECOND_WINDOW_WARNING);
    }
}

/// Replaces unexplained failures with those from the failures file.
fn merge_failure_reasons(run: &mut RunDraft, failures: &RunDraft) {
    let left = run.explain_failures(UNEXPLAINED_FAILURE_MESSAGE, failures);
    run.withdraw_warning(NO_FAILURE_REASONS_WARNING);
    if left > 0 {
        run.warn(format!(
            "The files do not say why {left} of the requests failed: they count as network errors."
        ));
    }
}

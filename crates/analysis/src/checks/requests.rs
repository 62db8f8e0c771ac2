//! The check that most requests are answered.

use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use super::counts::{NOTHING_MEASURED_MESSAGE, sum_counts};
use super::error_thresholds::ErrorThresholds;
use super::frequent_error::describe_most_frequent_error;
use crate::judgement::failures::{MOSTLY_FAILED_SHARE, are_most_requests};

/// With fewer requests, an operation's failures may be due to chance.
pub(super) const MIN_REQUESTS_TO_FAIL: u64 = 20;

fn describe_failure_count(counts: &OutcomeCounts) -> String {
    let ended = counts.successes().saturating_add(counts.errors());
    format!(
        "{} of {} failed",
        format_integer(counts.errors()),
        format_count_with_noun(ended, "request")
    )
}

/// For how many seconds before the end all requests have failed.
fn final_outage_s(file: &RunFile) -> Option<f64> {
    let seconds = &file.series.seconds;
    let last = seconds.iter().rposition(|second| second.ops.values().any(|op| op.successes > 0))?;
    let has_errors =
        seconds[last..].iter().flat_map(|second| second.ops.values()).any(|op| op.errors > 0);
    let end_s = file.window.warmup_s + file.window.measured_s;
    has_errors.then(|| end_s - f64::from(seconds[last].t_s) - 1.0)
}

/// Fails if no request succeeded, or more than half of those without an error threshold failed.
pub(super) fn evaluate_error_share(file: &RunFile) -> StatusAndDetail {
    let total = sum_counts(file.totals.values());
    // Requests of the warm-up may have ended in the measured time.
    if total.issued == 0 && file.counts.iter().all(|counts| counts.successes_for_rate() == 0) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    if total.issued > 0 && total.aborted == total.issued {
        return (NotChecked, "fwit aborted every request".into());
    }
    if total.successes() == 0 {
        return (
            Failed,
            format!("no request succeeded{}", describe_most_frequent_error(file, |_| true)),
        );
    }
    let thresholds = ErrorThresholds::of_run(file);
    let has_no_threshold = |op: &str| !thresholds.covers(op);
    let rest =
        sum_counts(file.totals.iter().filter(|(op, _)| has_no_threshold(op)).map(|(_, c)| c));
    let ended = rest.successes().saturating_add(rest.errors());
    let has_enough = thresholds.is_empty() || ended >= MIN_REQUESTS_TO_FAIL;
    if has_enough && are_most_requests(rest.errors() as f64 / ended as f64) {
        let scope = if thresholds.is_empty() { "" } else { " in operations without a threshold" };
        let error = describe_most_frequent_error(file, has_no_threshold);
        return (Failed, format!("{}{scope}{error}", describe_failure_count(&rest)));
    }
    // Clients pause after failed connections, so an outage adds few errors.
    if final_outage_s(file).is_some_and(|s| s > MOSTLY_FAILED_SHARE * file.window.measured_s) {
        return (Inconclusive, "no request succeeded in the second half of the run".into());
    }
    let not_found = format_integer(total.not_found);
    let conflicts = format_integer(total.conflict);
    (
        Passed,
        format!("{}; not found {not_found}, conflict {conflicts}", describe_failure_count(&total)),
    )
}

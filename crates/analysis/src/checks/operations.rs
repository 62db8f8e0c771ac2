//! The check that no operation fails every request.

use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::text_format::format_count_with_noun;

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use super::counts::{NOTHING_MEASURED_MESSAGE, has_no_outcomes};
use super::error_thresholds::ErrorThresholds;
use super::frequent_error::describe_most_frequent_error;
use super::requests::MIN_REQUESTS_TO_FAIL;
use crate::run::useless_responses::describe_useless_operation;

/// Maximum number of operations named in a message.
const MAX_LISTED_OPERATIONS: usize = 5;

/// Fails if all requests of an operation failed, unless the plan has `OPERATION.errors` for it.
pub(super) fn evaluate_failing_operations(file: &RunFile) -> StatusAndDetail {
    if has_no_outcomes(file) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let thresholds = ErrorThresholds::of_run(file);
    let failing = file.totals.iter().filter(|(op, counts)| {
        counts.successes() == 0 && counts.errors() > 0 && !thresholds.has_own_for(op)
    });
    let (certain, rare): (Vec<_>, Vec<_>) =
        failing.partition(|(_, counts)| counts.errors() >= MIN_REQUESTS_TO_FAIL);
    if !certain.is_empty() {
        return (Failed, describe_failing_operations(file, &certain));
    }
    if let Some(problem) = describe_useless_operation(file) {
        return (Inconclusive, problem);
    }
    if !rare.is_empty() {
        let failures = describe_failing_operations(file, &rare);
        let limit = format!("This check fails only after {MIN_REQUESTS_TO_FAIL} such requests");
        return (Inconclusive, format!("{failures}. {limit}"));
    }
    for (op, counts) in &file.totals {
        if counts.conflict >= MIN_REQUESTS_TO_FAIL && counts.conflict == counts.successes() {
            let conflicts = format_count_with_noun(counts.conflict, "conflict");
            return (Inconclusive, format!("“{op}” never succeeded: {conflicts}"));
        }
    }
    let succeeded = file.totals.values().filter(|counts| counts.successes() > 0).count();
    let operations = format_count_with_noun(succeeded as u64, "operation");
    (Passed, format!("{operations} had successful requests"))
}

fn describe_failing_operations(file: &RunFile, failing: &[(&String, &OutcomeCounts)]) -> String {
    let mut parts = Vec::new();
    for (op, counts) in failing.iter().take(MAX_LISTED_OPERATIONS) {
        let requests = format_count_with_noun(counts.errors(), "request");
        let error = describe_most_frequent_error(file, |name| name == op.as_str());
        parts.push(format!("“{op}” failed in all of its {requests}{error}"));
    }
    if failing.len() > MAX_LISTED_OPERATIONS {
        parts.push(format!("and {} more", failing.len() - MAX_LISTED_OPERATIONS));
    }
    parts.join("; ")
}

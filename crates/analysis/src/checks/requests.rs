//! The checks on the outcomes of requests.

use fwit_plan::plan::threshold::{self, ThresholdMetric};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::capacity::{CapacityFinding, CapacityResult, CapacityStep};
use fwit_run_file::count_format::{format_count_with_noun, format_integer};
use fwit_run_file::format::{OutcomeCounts, RunFile};

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use crate::judgement::failures::{MOSTLY_FAILED_SHARE, are_most_requests};
use crate::run::useless_responses::describe_useless_operation;

/// With fewer requests, an operation's failures may be due to chance.
const MIN_REQUESTS_TO_FAIL: u64 = 20;
/// Maximum number of operations named in a message.
const MAX_LISTED_OPERATIONS: usize = 5;

pub(super) const NOTHING_MEASURED_MESSAGE: &str = "no request was measured";

/// The operation of each error threshold; `None` for one that covers all operations.
fn operations_with_error_threshold(file: &RunFile) -> Vec<Option<String>> {
    let ops: Vec<&str> = file.operations.iter().map(|op| op.name.as_str()).collect();
    // A capacity search skips the plan's thresholds, but they still say which errors are expected.
    let skipped = file.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
    let texts = file.thresholds.iter().map(|threshold| &threshold.text).chain(skipped);
    let parsed = texts.filter_map(|text| threshold::parse_threshold(text, &ops).ok());
    parsed.filter(|t| t.metric == ThresholdMetric::Errors).map(|t| t.op).collect()
}

fn sum_counts<'a>(counts: impl Iterator<Item = &'a OutcomeCounts>) -> OutcomeCounts {
    counts.fold(OutcomeCounts::default(), |mut sum, counts| {
        sum.merge(counts);
        sum
    })
}

/// `, most often “HTTP 500” at n1`, for the errors of these operations.
fn describe_most_frequent_error(file: &RunFile, is_included: impl Fn(&str) -> bool) -> String {
    let groups = file.errors.iter().filter(|group| is_included(&group.op));
    let most_frequent = groups.max_by_key(|group| group.count);
    let Some(group) = most_frequent.filter(|group| !group.is_unexplained()) else {
        return String::new();
    };
    match group.failing_node().as_str() {
        // Another tool's file names no node.
        "unknown" => format!(", most often “{}”", group.text),
        node => format!(", most often “{}” at {node}", group.text),
    }
}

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
    let thresholds = operations_with_error_threshold(file);
    let has_no_threshold =
        |op: &str| !thresholds.iter().any(|of| of.as_ref().is_none_or(|name| name == op));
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

/// Fails if all requests of an operation failed, unless the plan has `OPERATION.errors` for it.
pub(super) fn evaluate_failing_operations(file: &RunFile) -> StatusAndDetail {
    if file.totals.values().all(|counts| counts.successes() == 0 && counts.errors() == 0) {
        return (NotChecked, NOTHING_MEASURED_MESSAGE.into());
    }
    let thresholds = operations_with_error_threshold(file);
    let failing = file.totals.iter().filter(|(op, counts)| {
        let has_threshold = thresholds.iter().flatten().any(|name| name == *op);
        counts.successes() == 0 && counts.errors() > 0 && !has_threshold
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

/// The counts of all operations of a kind. Includes the warm-up, because `verify` covers it too.
pub(super) fn counts_for_operation_kind(file: &RunFile, kind: OperationKind) -> OutcomeCounts {
    let is_of_kind = |name: &str| file.operations.iter().any(|o| o.name == name && o.kind == kind);
    let all = file.totals.iter().chain(&file.warmup_totals);
    sum_counts(all.filter(|(op, _)| is_of_kind(op)).map(|(_, counts)| counts))
}

pub(super) fn evaluate_reads_return_values(file: &RunFile) -> StatusAndDetail {
    let reads = counts_for_operation_kind(file, OperationKind::Read);
    let all = format_count_with_noun(reads.issued, "read");
    match (reads.ok, reads.issued) {
        (0, 0) => (Inconclusive, "no read was sent".into()),
        (0, _) => {
            let not_found = format_integer(reads.not_found);
            let advice = "Do the reads ask for the keys that the writes store?";
            (
                NotChecked,
                format!("none of {all} returned a value ({not_found} not found). {advice}"),
            )
        }
        (found, _) => (Passed, format!("{} of {all}", format_integer(found))),
    }
}

pub(super) fn evaluate_any_rate_met_limit(capacity: &CapacityResult) -> Option<StatusAndDetail> {
    let rate = format_three_significant_digits(
        capacity.sustained_step().map_or(capacity.per_s, CapacityStep::delivered_per_s),
    );
    match capacity.found {
        CapacityFinding::Between | CapacityFinding::AtLeast => {
            Some((Passed, format!("met at {rate} requests/s")))
        }
        CapacityFinding::Missed => Some((Failed, format!("not met even at {rate} requests/s"))),
        CapacityFinding::Nothing => None,
    }
}

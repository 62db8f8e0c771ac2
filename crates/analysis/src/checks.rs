//! Builds the list of checks from a plan, and evaluates it with the evidence in a run file.
//!
//! The page and the CLI both use this list for every verdict. This module does not handle exit
//! codes or the output formats of checks. No rule depends on human-readable text.
//!
//! cli/tests/cli/checks.rs tests every command against every kind of broken server.

mod capacity;
mod cleanup;
mod correctness;
mod faults;
mod planned;
mod redirects;
mod requests;

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::checks::CheckStatus::{Failed, NotChecked, Passed};
use fwit_run_file::format::RunFile;
use fwit_run_file::health::ThresholdResult;
use fwit_run_file::import_source::MissingFailures;

use self::faults::evaluate_fault_injection;
use self::requests::evaluate_load_completed;

pub use self::cleanup::describe_unchecked_cleanup;
pub use self::planned::{check_with_default_name, planned_checks};
pub(crate) use self::redirects::describe_common_page;
pub use fwit_run_file::checks::{Check, CheckKind, CheckStatus, CheckWaiver, overall_status};

/// A status, and the evidence for it.
type StatusAndDetail = (CheckStatus, String);

/// The checks that were planned for this run, with their results. Failed faults come first.
pub fn evaluate_checks(file: &RunFile) -> Vec<Check> {
    let mut checks = if file.checks.is_empty() {
        planned::infer_checks_from_evidence(file)
    } else {
        file.checks.clone()
    };
    for check in checks_with_results(file) {
        if !checks.iter().any(|known| known.kind == check.kind && known.name == check.name) {
            checks.push(check);
        }
    }
    let mut checks: Vec<Check> =
        checks.into_iter().map(|check| evaluate_check(check, file)).collect();
    checks.sort_by_key(|check| !check.is_failed_fault_injection());
    checks
}

/// The checks that count even if the plan has none for them: the user may inject further faults,
/// and a violation is never ignored.
fn checks_with_results(file: &RunFile) -> Vec<Check> {
    let mut kinds = Vec::from_iter(correctness::violated_check_kinds(file));
    if file.login.is_some() {
        kinds.push(CheckKind::Login);
    }
    if correctness::evaluate_revocations(file).is_some() {
        kinds.push(CheckKind::Revocation);
    }
    if file.cleanup.is_some() && file.plan.has_checked_cleanup() {
        kinds.push(CheckKind::Cleanup);
    }
    if redirects::evaluate_redirects(file).is_some() {
        kinds.push(CheckKind::Redirects);
    }
    let faults = file.faults.iter().map(|fault| Check::new(CheckKind::Fault, &fault.text));
    faults.chain(kinds.into_iter().map(check_with_default_name)).collect()
}

fn evaluate_check(check: Check, file: &RunFile) -> Check {
    let evaluation = match check.kind {
        CheckKind::Fault => {
            let fault = file.faults.iter().find(|f| f.text == check.name);
            fault.map(|fault| evaluate_fault_injection(fault, file.ended))
        }
        CheckKind::LoadCompleted => Some(evaluate_load_completed(file)),
        CheckKind::Flow => {
            let flow =
                file.flows.iter().find(|flow| requests::flow_check(&flow.name).name == check.name);
            flow.map(|flow| requests::evaluate_flow(flow, file))
        }
        CheckKind::Login => file.login.as_ref().map(requests::evaluate_login),
        CheckKind::Revocation => correctness::evaluate_revocations(file),
        CheckKind::Cleanup => {
            file.cleanup.as_ref().and_then(|result| cleanup::evaluate_cleanup(result, &file.plan))
        }
        CheckKind::Requests => Some(requests::evaluate_error_share(file)),
        CheckKind::Operations => Some(requests::evaluate_failing_operations(file)),
        CheckKind::Nodes => Some(requests::evaluate_failing_nodes(file)),
        CheckKind::Redirects => redirects::evaluate_redirects(file),
        CheckKind::ReadsReturnValues => Some(requests::evaluate_reads_return_values(file)),
        CheckKind::EventsDelivered => Some(correctness::evaluate_event_delivery(&file.subscribers)),
        CheckKind::Threshold => {
            file.thresholds.iter().find(|t| t.text == check.name).map(evaluate_threshold)
        }
        CheckKind::CapacityLimit => {
            file.capacity.as_ref().and_then(capacity::evaluate_any_rate_met_limit)
        }
        kind if kind.is_correctness() => correctness::evaluate_correctness_check(kind, file),
        _ => return check,
    };
    let (status, detail) =
        evaluation.unwrap_or_else(|| (NotChecked, "the run has no result for it".into()));
    if status == Passed && needs_missing_failures(check.kind, file) {
        return check
            .with_result(CheckStatus::Inconclusive, "the file does not count all failures");
    }
    check.with_result(status, detail)
}

fn needs_missing_failures(kind: CheckKind, file: &RunFile) -> bool {
    match kind {
        CheckKind::Requests => file.missing_failures().is_some(),
        // One successful response decides it.
        CheckKind::Operations => file.missing_failures() == Some(MissingFailures::All),
        _ => false,
    }
}

/// The check of an experiment's cleanup. `None` if the plan asks for none.
pub(crate) fn cleanup_check(
    result: &fwit_run_file::workload::CleanupResult,
    plan: &PlanFile,
) -> Option<Check> {
    let (status, detail) = cleanup::evaluate_cleanup(result, plan)?;
    Some(check_with_default_name(CheckKind::Cleanup).with_result(status, detail))
}

/// The check of a threshold, also for a run in progress.
pub fn threshold_check(result: &ThresholdResult) -> Check {
    let (status, detail) = evaluate_threshold(result);
    Check::new(CheckKind::Threshold, &result.text).with_result(status, detail)
}

fn evaluate_threshold(result: &ThresholdResult) -> StatusAndDetail {
    let status = result.pass.map_or(NotChecked, |passed| if passed { Passed } else { Failed });
    let suffix = if result.stopped { "; it ended the run" } else { "" };
    (status, format!("{}{suffix}", result.value_text))
}

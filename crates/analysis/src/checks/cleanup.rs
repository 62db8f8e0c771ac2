//! The check of the cleanup.

use fwit_run_file::checks::CheckStatus::{Inconclusive, NotChecked, Passed};
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, RemainingData, RemainingReason};

use super::{CheckStatus, StatusAndDetail};

/// Maximum number of errors, and of kinds of remaining data, in a check's detail.
const MAX_LISTED: usize = 5;

/// Data that is left behind says nothing about the cluster, so this check never fails.
pub(super) fn evaluate_cleanup(cleanup: &CleanupResult) -> StatusAndDetail {
    (cleanup_status(cleanup), describe_cleanup(cleanup))
}

fn cleanup_status(cleanup: &CleanupResult) -> CheckStatus {
    let has = |reason| cleanup.remaining.iter().any(|remaining| remaining.reason == reason);
    let has_found_nothing = cleanup.deleted == 0 && cleanup.not_found > 0;
    let is_uncertain = has(RemainingReason::NoResponse)
        || has(RemainingReason::KeyLimit)
        || has(RemainingReason::NotProvenNew)
        || has(RemainingReason::OldVersions)
        || has(RemainingReason::NotFound)
        || has(RemainingReason::DeleteUnconfirmed)
        || has_found_nothing;
    match cleanup.skipped {
        Some(CleanupSkipReason::VerificationFailed) => Inconclusive,
        Some(CleanupSkipReason::Interrupted) => NotChecked,
        None if has(RemainingReason::NotDeleted) || !cleanup.errors.is_empty() => NotChecked,
        None if is_uncertain => Inconclusive,
        None => Passed,
    }
}

fn describe_cleanup(cleanup: &CleanupResult) -> String {
    let mut parts: Vec<String> = Vec::new();
    match cleanup.skipped {
        Some(CleanupSkipReason::VerificationFailed) => {
            parts.push("skipped to keep the evidence of the failed verification".into());
        }
        Some(CleanupSkipReason::Interrupted) => {
            parts.push("the run was interrupted, so the data that it created remains".into());
        }
        None => {}
    }
    if cleanup.deleted > 0 {
        parts.push(format!("{} deleted", format_count_with_noun(cleanup.deleted, "key")));
    }
    if cleanup.not_found > 0 {
        parts.push(format!("{} not found", format_integer(cleanup.not_found)));
    }
    if cleanup.teardown_requests > 0 {
        let requests = format_count_with_noun(cleanup.teardown_requests.into(), "teardown request");
        parts.push(format!("{requests} succeeded"));
    }
    parts.extend(cleanup.remaining.iter().take(MAX_LISTED).map(describe_remaining));
    if cleanup.remaining.len() > MAX_LISTED {
        let more = cleanup.remaining.len() - MAX_LISTED;
        parts.push(format!("data of {more} more operations remains"));
    }
    parts.extend(cleanup.errors.iter().take(MAX_LISTED).cloned());
    if parts.is_empty() { "there was nothing to delete".into() } else { parts.join("; ") }
}

fn describe_remaining(remaining: &RemainingData) -> String {
    let RemainingData { op, count, examples, .. } = remaining;
    let writes = format!("the data of {} of “{op}”", format_count_with_noun(*count, "write"));
    let examples = if examples.is_empty() {
        String::new()
    } else {
        format!(", such as {}", examples.join(", "))
    };
    let keys = format!("{} of “{op}”{examples}", format_count_with_noun(*count, "key"));
    match remaining.reason {
        RemainingReason::NotFound => format!("may remain: {keys}, which the delete did not find"),
        RemainingReason::DeleteUnconfirmed => {
            format!("may remain: {keys}, whose delete had no clear response")
        }
        RemainingReason::Revoked => format!("may remain: {keys}, whose client was revoked"),
        RemainingReason::NotDeleted => format!("not deleted: {keys}"),
        RemainingReason::NotProvenNew => format!("kept: {keys}, which may have existed before"),
        RemainingReason::ExistedBefore => format!("kept: {keys}, which existed before"),
        RemainingReason::OldVersions => {
            format!("remaining: the old versions of {keys}, which the store keeps after a delete")
        }
        RemainingReason::MayBeRealRecord if !examples.is_empty() => {
            format!("kept: {keys}, which the request named and may be real records")
        }
        RemainingReason::NoResponse => format!("may remain: {writes}, for which no ID arrived"),
        RemainingReason::KeyLimit => {
            format!("remaining: {writes}, beyond the limit of a million keys")
        }
        RemainingReason::MayBeRealRecord => {
            format!("remaining: {writes}, whose keys may be real records")
        }
        RemainingReason::UnknownKeys => format!("may remain: {writes}, which has no key"),
        RemainingReason::NoDeleteOperation => {
            format!("remaining: {writes}, for which the protocol has no delete")
        }
    }
}

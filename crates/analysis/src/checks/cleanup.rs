//! What a cleanup has removed and what remains: as a check if the plan asks for the cleanup, and
//! otherwise as a note.

use std::collections::BTreeSet;

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::protocol::RequestEffect;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason, RemainingData, RemainingReason};

use super::CheckStatus::{self, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;

/// Maximum number of operations, and of errors, that a description names.
const MAX_LISTED: usize = 5;

/// `None` if the plan has neither `cleanup: true` nor a teardown. Data that is left behind says
/// nothing about the cluster, so this check never fails.
pub(super) fn evaluate_cleanup(
    cleanup: &CleanupResult,
    plan: &PlanFile,
) -> Option<StatusAndDetail> {
    let CleanupResult { teardown_requests, skipped, .. } = *cleanup;
    let errors = cleanup.errors.clone();
    let teardown = CleanupResult { teardown_requests, errors, skipped, ..CleanupResult::default() };
    let checked = if plan.asks_for_cleanup() { cleanup } else { &teardown };
    plan.has_checked_cleanup().then(|| (cleanup_status(checked, plan), describe_cleanup(checked)))
}

/// What no check says about a run's data: the removal of fwit's own keys, and what else remains.
/// `None` if there was neither.
pub fn describe_unchecked_cleanup(cleanup: &CleanupResult, plan: &PlanFile) -> Option<String> {
    let sentences = [describe_removal_of_own_keys(cleanup, plan), describe_left_behind(cleanup)];
    sentences.into_iter().flatten().reduce(|all, next| all + " " + &next)
}

fn describe_left_behind(cleanup: &CleanupResult) -> Option<String> {
    let list = list_remaining(&cleanup.left_behind, |data| {
        let RemainingData { op, count, .. } = data;
        let examples = describe_examples(data);
        match data.reason {
            RemainingReason::NotCleanedUp => {
                format!("the keys of {} of “{op}”", format_count_with_noun(*count, "write"))
            }
            RemainingReason::DeleteUnconfirmed => format!(
                "up to {} of “{op}” whose delete failed{examples}",
                format_count_with_noun(*count, "record")
            ),
            RemainingReason::NotProvenNew => format!(
                "{} of “{op}” that may have existed before{examples}",
                format_count_with_noun(*count, "record")
            ),
            _ => format!("{} of “{op}”{examples}", format_count_with_noun(*count, "record")),
        }
    });
    let exception =
        if cleanup.teardown_requests > 0 { ", unless the teardown has removed them" } else { "" };
    (!list.is_empty()).then(|| format!("Left behind{exception}: {}.", list.join("; ")))
}

fn list_remaining(
    all: &[RemainingData],
    describe: impl Fn(&RemainingData) -> String,
) -> Vec<String> {
    let mut list = Vec::from_iter(all.iter().take(MAX_LISTED).map(describe));
    let more = all.len() - list.len();
    list.extend((more > 0).then(|| format!("data of {more} more operations")));
    list
}

fn describe_examples(RemainingData { examples, .. }: &RemainingData) -> String {
    if examples.is_empty() { String::new() } else { format!(", such as {}", examples.join(", ")) }
}

/// fwit removes them unless the plan has `cleanup`.
fn describe_removal_of_own_keys(cleanup: &CleanupResult, plan: &PlanFile) -> Option<String> {
    let keys = CleanupResult {
        left_behind: Vec::new(),
        fresh_key_limits: Vec::new(),
        teardown_requests: 0,
        errors: cleanup.own_key_errors.clone(),
        // Otherwise the check says so.
        skipped: cleanup.skipped.filter(|_| !plan.has_checked_cleanup()),
        ..cleanup.clone()
    };
    (plan.cleanup.is_none() && !plan.asks_for_cleanup() && keys != CleanupResult::default()).then(
        || {
            format!(
                "Cleanup of fwit's own keys: {}.",
                describe_cleanup(&keys).trim_end_matches('.')
            )
        },
    )
}

fn cleanup_status(cleanup: &CleanupResult, plan: &PlanFile) -> CheckStatus {
    let has = |reason| cleanup.remaining.iter().any(|remaining| remaining.reason == reason);
    // The load or a teardown may have deleted the records, or a parent with all of them.
    let has_other_deletes = cleanup.teardown_requests > 0 || has_delete(plan);
    let lacks_delete =
        has(RemainingReason::NoDeleteOperation) || has(RemainingReason::CreatedWithoutDelete);
    let is_known_to_remain = has(RemainingReason::NotDeleted)
        || has(RemainingReason::KeyLimit)
        || lacks_delete && !has_other_deletes && cleanup.deleted == 0;
    let has_found_nothing = cleanup.deleted == 0
        && (cleanup.not_found > 0 || !has_other_deletes && has(RemainingReason::UnknownKeys));
    let is_uncertain = has(RemainingReason::NoResponse)
        || lacks_delete && cleanup.teardown_requests == 0
        || has(RemainingReason::NotProvenNew)
        || has(RemainingReason::FromUpsert)
        || has(RemainingReason::OldVersions)
        || has(RemainingReason::NotFound)
        || has(RemainingReason::DeleteUnconfirmed)
        || has(RemainingReason::GuessedDelete)
        || has_found_nothing;
    match cleanup.skipped {
        Some(CleanupSkipReason::VerificationFailed) => Inconclusive,
        Some(CleanupSkipReason::Interrupted) => NotChecked,
        None if is_known_to_remain || !cleanup.errors.is_empty() => NotChecked,
        None if is_uncertain => Inconclusive,
        None => Passed,
    }
}

/// Whether the load sends a delete.
fn has_delete(plan: &PlanFile) -> bool {
    let Some(protocol) = &plan.cluster.custom else { return false };
    let mut operations = protocol.operations.iter();
    operations
        .any(|spec| RequestEffect::of(spec) == RequestEffect::Delete && plan.sends(&spec.name))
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
        let names = Vec::from_iter(cleanup.requests.iter().map(|name| format!("“{name}”")));
        let with =
            if names.is_empty() { String::new() } else { format!(" with {}", names.join(", ")) };
        parts.push(format!("{} deleted{with}", format_count_with_noun(cleanup.deleted, "key")));
    }
    if cleanup.not_found > 0 {
        parts.push(format!("{} not found", format_integer(cleanup.not_found)));
    }
    if cleanup.teardown_requests > 0 {
        let requests = format_count_with_noun(cleanup.teardown_requests.into(), "teardown request");
        parts.push(format!("{requests} succeeded"));
    }
    parts.extend(list_remaining(&cleanup.remaining, describe_remaining));
    parts.extend(describe_cleanup_errors(&cleanup.errors));
    if parts.is_empty() { "there was nothing to delete".into() } else { parts.join("; ") }
}

/// Each part of a joined run may report the same error, with its own count.
fn describe_cleanup_errors(errors: &[String]) -> impl Iterator<Item = String> {
    let mut seen = BTreeSet::new();
    let distinct = errors.iter().filter(move |error| seen.insert(*error));
    distinct.take(MAX_LISTED).map(|error| {
        match errors.iter().filter(|other| *other == error).count() {
            1 => error.clone(),
            count => format!("{error} (reported {count} times)"),
        }
    })
}

fn describe_remaining(remaining: &RemainingData) -> String {
    let RemainingData { op, count, .. } = remaining;
    let writes = format!("the data of {} of “{op}”", format_count_with_noun(*count, "write"));
    let examples = describe_examples(remaining);
    let keys = format!("{} of “{op}”{examples}", format_count_with_noun(*count, "key"));
    match remaining.reason {
        RemainingReason::NotFound => format!("may remain: {keys}, which the delete did not find"),
        RemainingReason::DeleteUnconfirmed => {
            format!("may remain: {keys}, whose delete had no clear response")
        }
        RemainingReason::GuessedDelete => format!(
            "may remain: {} to which “{op}” was sent (if that deletes them, add “effect: delete”)",
            format_count_with_noun(*count, "record")
        ),
        RemainingReason::NotCleanedUp => format!("remaining: {writes}"),
        RemainingReason::Revoked => format!("may remain: {keys}, whose client was revoked"),
        RemainingReason::NotDeleted => format!("not deleted: {keys}"),
        RemainingReason::NotProvenNew => {
            format!("kept: {keys}, which may have existed before (if not, set “always_creates”)")
        }
        RemainingReason::FromUpsert => {
            format!("kept: {keys}, which may have existed before (“{op}” is an upsert)")
        }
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
        RemainingReason::UnknownKeys => format!("may remain: {writes}, which no delete addresses"),
        RemainingReason::CreatedWithoutDelete => {
            format!("created with status 201: {writes}, which no delete addresses")
        }
        RemainingReason::NoDeleteOperation => {
            format!("remaining: {writes}, for which the protocol has no delete")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_several_parts_is_listed_once_with_their_number() {
        let mut joined = CleanupResult::default();
        for error in ["1 delete failed", "1 delete failed", "2 deletes failed"] {
            joined.merge(CleanupResult { errors: vec![error.into()], ..CleanupResult::default() });
        }
        assert_eq!(
            describe_cleanup(&joined),
            "1 delete failed (reported 2 times); 2 deletes failed"
        );
    }
}

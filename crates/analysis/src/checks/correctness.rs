//! The checks of what the system did with the run's data: reads, events, revoked keys and cleanup.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_run_file::subscribers::{SubscriberResults, SubscriberStats};
use fwit_run_file::text_format::{format_count_with_noun, format_integer};
use fwit_run_file::verification::{
    ReadVerification, ReplicaComparison, UncheckedCount, VerificationResult, ViolationKind,
};

use super::CheckStatus::{self, Failed, Inconclusive, NotChecked, Passed};
use super::requests::counts_for_operation_kind;
use super::{CheckKind, StatusAndDetail};

/// The checks that fail on a single violation.
const CORRECTNESS_CHECK_KINDS: [CheckKind; 7] = [
    CheckKind::WritesKept,
    CheckKind::NodesAgree,
    CheckKind::RefusedWrites,
    CheckKind::ValuesMatch,
    CheckKind::ReadsAreFresh,
    CheckKind::Counters,
    CheckKind::Linearizable,
];

/// The kinds of checks for which the run recorded violations.
pub(super) fn violated_check_kinds(file: &RunFile) -> impl Iterator<Item = CheckKind> {
    let found = file.verification.as_ref();
    CORRECTNESS_CHECK_KINDS.into_iter().filter(move |kind| {
        found.is_some_and(|verified| describe_violations(*kind, verified).is_some())
    })
}

/// Returns `None` if the run has no verification results.
pub(super) fn evaluate_correctness_check(
    kind: CheckKind,
    file: &RunFile,
) -> Option<StatusAndDetail> {
    let verified = file.verification.as_ref()?;
    if let Some(found) = describe_violations(kind, verified) {
        return Some((
            Failed,
            found + &describe_first_violation(kind, verified).unwrap_or_default(),
        ));
    }
    // Without a successful read, there was nothing to compare.
    let reads = counts_for_operation_kind(file, OperationKind::Read);
    let without_comparison =
        if reads.ok == 0 && reads.issued > 0 { NotChecked } else { Inconclusive };
    Some(match kind {
        CheckKind::WritesKept => evaluate_write_durability(file, verified),
        CheckKind::NodesAgree => match &verified.replicas {
            Some(replicas) => evaluate_replicas(replicas),
            None => evaluate_compared_keys(verified.compared_across_nodes),
        },
        CheckKind::ValuesMatch => evaluate_values_match(verified),
        CheckKind::ReadsAreFresh => evaluate_freshness(verified, without_comparison),
        CheckKind::Counters => {
            let counters = &verified.counters;
            evaluate_read_back_coverage(counters.right, "counter", &counters.unchecked)
        }
        CheckKind::Linearizable => evaluate_linearizability(verified, without_comparison),
        _ => return None,
    })
}

/// `keys` had the same value at several nodes.
fn evaluate_compared_keys(keys: u64) -> StatusAndDetail {
    if keys == 0 {
        return (Inconclusive, "no key was read at more than one node".into());
    }
    (Passed, format!("{} compared", format_count_with_noun(keys, "key")))
}

fn evaluate_replicas(replicas: &ReplicaComparison) -> StatusAndDetail {
    let (status, mut detail) = if replicas.unconfirmed == 0 {
        evaluate_compared_keys(replicas.equal)
    } else {
        let keys = format_count_with_noun(replicas.unconfirmed, "key");
        (NotChecked, format!("{keys} differed, and could not be read again"))
    };
    if !replicas.unreachable.is_empty() {
        let nodes = Vec::from_iter(replicas.unreachable.iter().cloned()).join(", ");
        detail += &format!("; unreachable: {nodes}");
    }
    (status, detail)
}

fn evaluate_freshness(
    verified: &VerificationResult,
    without_comparison: CheckStatus,
) -> StatusAndDetail {
    let checked = sum_read_counts(verified, |reads| reads.checked);
    if checked == 0 {
        return (without_comparison, "no read could be compared with a write".into());
    }
    let mut detail = format!("{} checked", format_integer(checked));
    let stale = verified.stale_read_count();
    if stale > 0 {
        let verb = if stale == 1 { "was" } else { "were" };
        detail += &format!("; {} {verb} stale where that is allowed", format_integer(stale));
    }
    (Passed, detail)
}

fn evaluate_linearizability(
    verified: &VerificationResult,
    without_comparison: CheckStatus,
) -> StatusAndDetail {
    let Some(order) = &verified.linearizable else {
        return (without_comparison, "no write was acknowledged".into());
    };
    match &order.not_checked {
        Some(reason) => (without_comparison, reason.clone()),
        None => (Passed, format!("{} checked", format_count_with_noun(order.keys, "key"))),
    }
}

fn sum_read_counts(verified: &VerificationResult, count: fn(&ReadVerification) -> u64) -> u64 {
    verified.reads.iter().map(count).fold(0, u64::saturating_add)
}

/// The violations of a check, as text; `None` if there are none.
fn describe_violations(kind: CheckKind, verified: &VerificationResult) -> Option<String> {
    let broken_keys = verified.linearizable.as_ref().map_or(0, |order| order.broken);
    let counts: &[(u64, &str, &str)] = match kind {
        CheckKind::WritesKept => &[
            (verified.missing, "key is absent", "keys are absent"),
            (verified.outdated, "key has an older value", "keys have an older value"),
        ],
        CheckKind::NodesAgree => &[(
            verified
                .differs
                .max(verified.replicas.as_ref().map_or(0, |replicas| replicas.different)),
            "key still differed 30 s after the load",
            "keys still differed 30 s after the load",
        )],
        CheckKind::RefusedWrites => &[
            (verified.refused, "key has a refused value", "keys have refused values"),
            (
                sum_read_counts(verified, |r| r.refused),
                "read found a refused value",
                "reads found refused values",
            ),
        ],
        CheckKind::ValuesMatch => &[
            (verified.foreign, "key has an unknown value", "keys have unknown values"),
            (
                sum_read_counts(verified, |r| r.foreign),
                "read found an unknown value",
                "reads found unknown values",
            ),
        ],
        CheckKind::ReadsAreFresh => {
            &[(verified.forbidden_stale_read_count(), "read was stale", "reads were stale")]
        }
        CheckKind::Counters => &[
            (verified.counters.lost, "increment is missing", "increments are missing"),
            (
                verified.counters.extra,
                "extra increment was applied",
                "extra increments were applied",
            ),
        ],
        CheckKind::Linearizable => {
            &[(broken_keys, "key is not linearizable", "keys are not linearizable")]
        }
        _ => &[],
    };
    let found = counts.iter().filter(|(count, ..)| *count > 0).map(|(count, singular, plural)| {
        format!("{} {}", format_integer(*count), if *count == 1 { singular } else { plural })
    });
    Some(found.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
}

/// The first finding of a check, to append to its counts.
fn describe_first_violation(kind: CheckKind, verified: &VerificationResult) -> Option<String> {
    let kind_of = |violation| match violation {
        ViolationKind::Missing | ViolationKind::Outdated => CheckKind::WritesKept,
        ViolationKind::Differs => CheckKind::NodesAgree,
        ViolationKind::Refused | ViolationKind::RefusedRead => CheckKind::RefusedWrites,
        ViolationKind::Foreign | ViolationKind::ForeignRead => CheckKind::ValuesMatch,
        ViolationKind::StaleRead => CheckKind::ReadsAreFresh,
        ViolationKind::CounterLow | ViolationKind::CounterHigh => CheckKind::Counters,
    };
    let finding = verified.findings.iter().find(|f| kind_of(f.kind) == kind && !f.is_allowed)?;
    let key = &finding.key;
    let node = &finding.node;
    let at = Micros(finding.at_us);
    Some(format!(". For example {key}, read from {node} at {at}: {}", finding.description()))
}

fn evaluate_write_durability(file: &RunFile, verified: &VerificationResult) -> StatusAndDetail {
    let writes = counts_for_operation_kind(file, OperationKind::Write).issued;
    if writes == 0 && !file.plan.keys.preload {
        return (Inconclusive, "the load had no writes".into());
    }
    match evaluate_read_back_coverage(verified.read_back_key_count(), "key", &verified.reasons) {
        (Passed, detail) if verified.not_compared > 0 => {
            (Passed, format!("{detail}; {}", verified.existence_only_check_message()))
        }
        evaluation => evaluation,
    }
}

fn evaluate_values_match(verified: &VerificationResult) -> StatusAndDetail {
    let foreign = sum_read_counts(verified, |reads| reads.stale_foreign);
    match verified.values_compared.unwrap_or_default() {
        _ if foreign > 0 => {
            let reads = format_count_with_noun(foreign, "read");
            let advice = "It may be from before the run. Use new keys, or `linearizable` reads";
            (Inconclusive, format!("{reads} found a value that this run did not write. {advice}"))
        }
        0 if verified.not_compared > 0 && !verified.has_value_location => {
            (Inconclusive, verified.existence_only_check_message())
        }
        0 => (NotChecked, "no response had a value to compare".into()),
        values => (Passed, format!("{} checked", format_integer(values))),
    }
}

/// The result when all keys or counters that were read back are correct. Keys skipped because of
/// fwit's own limits only reduce the count. If any were skipped for another reason, data loss
/// cannot be ruled out.
fn evaluate_read_back_coverage(
    passed: u64,
    noun: &str,
    unchecked: &[UncheckedCount],
) -> StatusAndDetail {
    let reasons =
        unchecked.iter().map(|u| format!("{}: {}", u.description, format_integer(u.count)));
    let reasons = reasons.collect::<Vec<_>>().join("; ");
    let checked = format_count_with_noun(passed, noun);
    match unchecked {
        [] if passed == 0 => (NotChecked, format!("no write to a {noun} was acknowledged")),
        [] => (Passed, format!("{checked} checked")),
        _ if passed > 0 && unchecked.iter().all(|u| u.reason.is_fwit_limit()) => {
            (Passed, format!("{checked} checked; others were left out ({reasons})"))
        }
        _ => (NotChecked, format!("{checked} passed, but others were not read ({reasons})")),
    }
}

/// The check that subscribers received the published events.
pub(super) fn evaluate_event_delivery(events: &SubscriberResults) -> StatusAndDetail {
    let delivered = events.total_delivered();
    let lost = events.total_lost();
    let counts = format!("{} delivered, {} lost", format_integer(delivered), format_integer(lost));
    let unconnected: Vec<_> = events.list.iter().filter(|s| !s.has_connected()).collect();
    let error = describe_first_error(&unconnected);
    if unconnected.len() == events.list.len() {
        return (NotChecked, format!("no subscriber connected{error}"));
    }
    if events.published == 0 {
        return (NotChecked, "no event was acknowledged".into());
    }
    let worst = events.list.iter().max_by_key(|subscriber| subscriber.overdue);
    if let Some(worst) = worst.filter(|subscriber| subscriber.overdue > Some(0)) {
        let overdue = format_count_with_noun(worst.overdue.unwrap_or_default(), "event");
        let node = &worst.node;
        return (Failed, format!("{counts}; a connected subscriber at {node} never got {overdue}"));
    }

    // From here on, every lost event is excused.
    let excuse =
        if lost > 0 { " while a subscriber was not listening, or its node was down" } else { "" };
    let detail = format!("{counts}{excuse}");
    if delivered == 0 {
        return (NotChecked, detail);
    }
    if !unconnected.is_empty() {
        let share = format!("{} of {}", unconnected.len(), events.list.len());
        return (Inconclusive, format!("{detail}; {share} never connected{error}"));
    }
    if let Some(worst) = events.list.iter().find(|subscriber| subscriber.lost > subscriber.received)
    {
        let node = &worst.node;
        let error = describe_first_error(&[worst]);
        return (
            Inconclusive,
            format!("{detail}; the subscriber at {node} missed most events{error}"),
        );
    }
    (Passed, detail)
}

/// In parentheses, after a space. Empty if none of the subscribers had an error.
fn describe_first_error(subscribers: &[&SubscriberStats]) -> String {
    let error = subscribers.iter().find_map(|subscriber| subscriber.last_error.as_ref());
    error.map(|error| format!(" ({error})")).unwrap_or_default()
}

/// `None` if no client was revoked.
pub(super) fn evaluate_revocations(file: &RunFile) -> Option<StatusAndDetail> {
    let all = Vec::from_iter(file.faults.iter().flat_map(|fault| &fault.revocations));
    if all.is_empty() {
        return None;
    }
    if let Some((example, operation)) =
        all.iter().find_map(|found| Some((found, found.accepted.first()?)))
    {
        let client = example.client;
        let place =
            example.accepted_at.as_ref().map(|node| format!(" at {node}")).unwrap_or_default();
        let count = all.iter().filter(|found| !found.accepted.is_empty()).count();
        let clients = format_count_with_noun(all.len() as u64, "revoked client");
        return Some((
            Failed,
            format!(
                "{count} of {clients} still had access after five seconds, such as client {client} with “{operation}”{place}"
            ),
        ));
    }
    if let Some(unseen) = all.iter().find(|found| !found.is_refused_late) {
        return Some((
            NotChecked,
            format!(
                "no request of client {} was refused five seconds or more after its revocation",
                unseen.client
            ),
        ));
    }
    if let Some(operation) = all.iter().find_map(|found| found.maybe_public.first()) {
        return Some((
            Inconclusive,
            format!(
                "“{operation}” was never refused, although other operations were. It may need no credentials"
            ),
        ));
    }
    let refusals = all.iter().map(|found| found.refusals).fold(0, u64::saturating_add);
    Some((
        Passed,
        format!(
            "no request of {} succeeded after five seconds; {} refused as expected",
            format_count_with_noun(all.len() as u64, "revoked client"),
            format_count_with_noun(refusals, "request")
        ),
    ))
}

//! The checks that compare what was read with what was written.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::Micros;
use fwit_run_file::count_format::{format_count_with_noun, format_integer};
use fwit_run_file::format::RunFile;
use fwit_run_file::verification::ReplicaComparison;
use fwit_run_file::verification::{
    ReadVerification, UncheckedCount, VerificationResult, ViolationKind,
};

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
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
    CORRECTNESS_CHECK_KINDS
        .into_iter()
        .filter(move |kind| found.is_some_and(|v| describe_violations(*kind, v).is_some()))
}

/// Returns `None` if the run has no verification results.
pub(super) fn evaluate_correctness_check(
    kind: CheckKind,
    file: &RunFile,
) -> Option<StatusAndDetail> {
    let v = file.verification.as_ref()?;
    if let Some(found) = describe_violations(kind, v) {
        return Some((Failed, found + &describe_first_violation(kind, v).unwrap_or_default()));
    }
    // Without a successful read, there was nothing to compare.
    let without_comparison = match counts_for_operation_kind(file, OperationKind::Read) {
        reads if reads.ok == 0 && reads.issued > 0 => NotChecked,
        _ => Inconclusive,
    };
    Some(match kind {
        CheckKind::WritesKept => evaluate_write_durability(
            v,
            counts_for_operation_kind(file, OperationKind::Write)
                .issued
                .max(file.plan.keys.preload.into()),
        ),
        CheckKind::NodesAgree if v.replicas.is_some() => evaluate_replicas(v.replicas.as_ref()?),
        CheckKind::NodesAgree => match v.compared_across_nodes {
            0 => (Inconclusive, "no key was read at more than one node".into()),
            keys => (Passed, format!("{} compared", format_count_with_noun(keys, "key"))),
        },
        CheckKind::ValuesMatch => evaluate_values_match(v),
        CheckKind::ReadsAreFresh => {
            match (sum_read_counts(v, |reads| reads.checked), v.stale_read_count()) {
                (0, _) => (without_comparison, "no read could be compared with a write".into()),
                (checked, 0) => (Passed, format!("{} checked", format_integer(checked))),
                (checked, stale) => {
                    let checked = format_integer(checked);
                    let stale = format_integer(stale);
                    (Passed, format!("{checked} checked; {stale} were stale where that is allowed"))
                }
            }
        }
        CheckKind::Counters => {
            evaluate_read_back_coverage(v.counters.right, "counter", &v.counters.unchecked)
        }
        CheckKind::Linearizable => match &v.linearizable {
            None => (without_comparison, "no write was acknowledged".into()),
            Some(order) => match &order.not_checked {
                Some(reason) => (without_comparison, reason.clone()),
                None => (Passed, format!("{} checked", format_count_with_noun(order.keys, "key"))),
            },
        },
        _ => return None,
    })
}

fn evaluate_replicas(
    ReplicaComparison { equal, unconfirmed, unreachable, .. }: &ReplicaComparison,
) -> StatusAndDetail {
    let (status, detail) = match (*equal, *unconfirmed) {
        (0, 0) => (Inconclusive, "no key was read at more than one node".into()),
        (keys, 0) => (Passed, format!("{} compared", format_count_with_noun(keys, "key"))),
        (_, keys) => (
            NotChecked,
            format!(
                "{} differed, and could not be read again",
                format_count_with_noun(keys, "key")
            ),
        ),
    };
    (
        status,
        if unreachable.is_empty() {
            detail
        } else {
            format!(
                "{detail}; unreachable: {}",
                Vec::from_iter(unreachable.iter().cloned()).join(", ")
            )
        },
    )
}

fn sum_read_counts(v: &VerificationResult, count: fn(&ReadVerification) -> u64) -> u64 {
    v.reads.iter().map(count).fold(0, u64::saturating_add)
}

/// The violations of a check, as text; `None` if there are none.
fn describe_violations(kind: CheckKind, v: &VerificationResult) -> Option<String> {
    let broken_keys = v.linearizable.as_ref().map_or(0, |order| order.broken);
    let counts: &[(u64, &str, &str)] = match kind {
        CheckKind::WritesKept => &[
            (v.missing, "key is absent", "keys are absent"),
            (v.outdated, "key has an older value", "keys have an older value"),
        ],
        CheckKind::NodesAgree => &[(
            v.differs.max(v.replicas.as_ref().map_or(0, |replicas| replicas.different)),
            "key still differed 30 s after the load",
            "keys still differed 30 s after the load",
        )],
        CheckKind::RefusedWrites => &[
            (v.refused, "key has a refused value", "keys have refused values"),
            (
                sum_read_counts(v, |r| r.refused),
                "read found a refused value",
                "reads found refused values",
            ),
        ],
        CheckKind::ValuesMatch => &[
            (v.foreign, "key has an unknown value", "keys have unknown values"),
            (
                sum_read_counts(v, |r| r.foreign),
                "read found an unknown value",
                "reads found unknown values",
            ),
        ],
        CheckKind::ReadsAreFresh => {
            &[(v.forbidden_stale_read_count(), "read was stale", "reads were stale")]
        }
        CheckKind::Counters => &[
            (v.counters.lost, "increment is missing", "increments are missing"),
            (v.counters.extra, "extra increment was applied", "extra increments were applied"),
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
fn describe_first_violation(kind: CheckKind, v: &VerificationResult) -> Option<String> {
    let kind_of = |violation| match violation {
        ViolationKind::Missing | ViolationKind::Outdated => CheckKind::WritesKept,
        ViolationKind::Differs => CheckKind::NodesAgree,
        ViolationKind::Refused | ViolationKind::RefusedRead => CheckKind::RefusedWrites,
        ViolationKind::Foreign | ViolationKind::ForeignRead => CheckKind::ValuesMatch,
        ViolationKind::StaleRead => CheckKind::ReadsAreFresh,
        ViolationKind::CounterLow | ViolationKind::CounterHigh => CheckKind::Counters,
    };
    let finding = v.findings.iter().find(|f| kind_of(f.kind) == kind && !f.is_allowed)?;
    let key = &finding.key;
    let node = &finding.node;
    let at = Micros(finding.at_us);
    Some(format!(". For example {key}, read from {node} at {at}: {}", finding.description()))
}

fn evaluate_write_durability(v: &VerificationResult, writes: u64) -> StatusAndDetail {
    if writes == 0 {
        return (Inconclusive, "the load had no writes".into());
    }
    match evaluate_read_back_coverage(v.read_back_key_count(), "key", &v.reasons) {
        (Passed, detail) if v.not_compared > 0 => {
            (Passed, format!("{detail}; {}", v.existence_only_check_message()))
        }
        evaluation => evaluation,
    }
}

fn evaluate_values_match(v: &VerificationResult) -> StatusAndDetail {
    let foreign = sum_read_counts(v, |reads| reads.stale_foreign);
    match v.values_compared.unwrap_or_default() {
        _ if foreign > 0 => {
            let reads = format_count_with_noun(foreign, "read");
            let advice = "It may be from before the run. Use new keys, or `linearizable` reads";
            (Inconclusive, format!("{reads} found a value that this run did not write. {advice}"))
        }
        0 if v.not_compared > 0 && !v.has_value_location => {
            (Inconclusive, v.existence_only_check_message())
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

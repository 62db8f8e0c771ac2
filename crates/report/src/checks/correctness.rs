//! The checks that compare what was read with what was written.

use fwit_model::protocol::Kind;
use fwit_quantities::units::Micros;
use fwit_run::counted::{counted, thousands};
use fwit_run::verification::{ReadsFile, Unchecked, Verification, Violation};
use fwit_run::wire::RunFile;

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::requests::counts_of_kind;
use super::{CheckKind, Evaluation};

/// The checks that a single violation fails.
const KINDS: [CheckKind; 7] = [
    CheckKind::WritesKept,
    CheckKind::NodesAgree,
    CheckKind::RefusedWrites,
    CheckKind::ValuesMatch,
    CheckKind::ReadsAreFresh,
    CheckKind::Counters,
    CheckKind::Linearizable,
];

/// The checks that the run has violations of.
pub(super) fn violated(file: &RunFile) -> impl Iterator<Item = CheckKind> {
    let found = file.verification.as_ref();
    KINDS.into_iter().filter(move |kind| found.is_some_and(|v| violations(*kind, v).is_some()))
}

/// `None` if the run has no results of `verify`.
pub(super) fn evaluate(kind: CheckKind, file: &RunFile) -> Option<Evaluation> {
    let v = file.verification.as_ref()?;
    if let Some(found) = violations(kind, v) {
        return Some((Failed, found + &example(kind, v).unwrap_or_default()));
    }
    // Without a successful read, there was nothing to compare.
    let without_comparison = match counts_of_kind(file, Kind::Read) {
        reads if reads.ok == 0 && reads.issued > 0 => NotChecked,
        _ => Inconclusive,
    };
    Some(match kind {
        CheckKind::WritesKept => writes_kept(v, counts_of_kind(file, Kind::Write).issued),
        CheckKind::NodesAgree => match v.compared_across_nodes {
            0 => (Inconclusive, "no key was read at more than one node".into()),
            keys => (Passed, format!("{} compared", counted(keys, "key"))),
        },
        CheckKind::ValuesMatch => values_match(v),
        CheckKind::ReadsAreFresh => match (sum(v, |reads| reads.checked), v.stale()) {
            (0, _) => (without_comparison, "no read could be compared with a write".into()),
            (checked, 0) => (Passed, format!("{} checked", thousands(checked))),
            (checked, stale) => {
                let (checked, stale) = (thousands(checked), thousands(stale));
                (Passed, format!("{checked} checked; {stale} were stale where that is allowed"))
            }
        },
        CheckKind::Counters => coverage(v.counters.right, "counter", &v.counters.unchecked),
        CheckKind::Linearizable => match &v.linearizable {
            None => (without_comparison, "no write was acknowledged".into()),
            Some(order) => match &order.not_checked {
                Some(reason) => (without_comparison, reason.clone()),
                None => (Passed, format!("{} checked", counted(order.keys, "key"))),
            },
        },
        _ => return None,
    })
}

fn sum(v: &Verification, count: fn(&ReadsFile) -> u64) -> u64 {
    v.reads.iter().map(count).fold(0, u64::saturating_add)
}

/// The violations of a check, as text; `None` if there are none.
fn violations(kind: CheckKind, v: &Verification) -> Option<String> {
    let broken_keys = v.linearizable.as_ref().map_or(0, |order| order.broken);
    let counts: &[(u64, &str, &str)] = match kind {
        CheckKind::WritesKept => &[
            (v.missing, "key is absent", "keys are absent"),
            (v.outdated, "key has an older value", "keys have an older value"),
        ],
        CheckKind::NodesAgree => &[(
            v.differs,
            "key still differed 30 s after the load",
            "keys still differed 30 s after the load",
        )],
        CheckKind::RefusedWrites => &[
            (v.refused, "key has a refused value", "keys have refused values"),
            (sum(v, |r| r.refused), "read found a refused value", "reads found refused values"),
        ],
        CheckKind::ValuesMatch => &[
            (v.foreign, "key has an unknown value", "keys have unknown values"),
            (sum(v, |r| r.foreign), "read found an unknown value", "reads found unknown values"),
        ],
        CheckKind::ReadsAreFresh => &[(v.broken(), "read was stale", "reads were stale")],
        CheckKind::Counters => &[
            (v.counters.lost, "increment is missing", "increments are missing"),
            (v.counters.extra, "increment is too many", "increments are too many"),
        ],
        CheckKind::Linearizable => {
            &[(broken_keys, "key contradicts itself", "keys contradict themselves")]
        }
        _ => &[],
    };
    let found = counts.iter().filter(|(count, ..)| *count > 0).map(|(count, singular, plural)| {
        format!("{} {}", thousands(*count), if *count == 1 { singular } else { plural })
    });
    Some(found.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
}

/// The first finding of a check, to append to its counts.
fn example(kind: CheckKind, v: &Verification) -> Option<String> {
    let kind_of = |violation| match violation {
        Violation::Missing | Violation::Outdated => CheckKind::WritesKept,
        Violation::Differs => CheckKind::NodesAgree,
        Violation::Refused | Violation::RefusedRead => CheckKind::RefusedWrites,
        Violation::Foreign | Violation::ForeignRead => CheckKind::ValuesMatch,
        Violation::StaleRead => CheckKind::ReadsAreFresh,
        Violation::CounterLow | Violation::CounterHigh => CheckKind::Counters,
    };
    let finding = v.findings.iter().find(|f| kind_of(f.what) == kind && !f.is_allowed)?;
    let (key, node, at) = (&finding.key, &finding.node, Micros(finding.at_us));
    Some(format!(". For example {key}, read from {node} at {at}: {}", finding.description()))
}

fn writes_kept(v: &Verification, writes: u64) -> Evaluation {
    if writes == 0 {
        return (Inconclusive, "the load had no writes".into());
    }
    match coverage(v.read_back(), "key", &v.reasons) {
        (Passed, detail) if v.not_compared > 0 => {
            (Passed, format!("{detail}; {}", v.only_existence()))
        }
        evaluation => evaluation,
    }
}

fn values_match(v: &Verification) -> Evaluation {
    let foreign = sum(v, |reads| reads.stale_foreign);
    match v.values_compared.unwrap_or_default() {
        _ if foreign > 0 => {
            let reads = counted(foreign, "read");
            let advice = "It may be from before the run. Use new keys, or `linearizable` reads";
            (Inconclusive, format!("{reads} found a value that this run did not write. {advice}"))
        }
        0 if v.not_compared > 0 && !v.has_value_location => (Inconclusive, v.only_existence()),
        0 => (NotChecked, "no response had a value to compare".into()),
        values => (Passed, format!("{} checked", thousands(values))),
    }
}

/// The result if all keys or counters that were read are right. fwit's own limits only reduce the
/// count. Any other reason leaves open whether something was lost.
fn coverage(passed: u64, noun: &str, unchecked: &[Unchecked]) -> Evaluation {
    let reasons = unchecked.iter().map(|u| format!("{}: {}", u.why, thousands(u.count)));
    let reasons = reasons.collect::<Vec<_>>().join("; ");
    let checked = counted(passed, noun);
    match unchecked {
        [] if passed == 0 => (NotChecked, format!("no write to a {noun} was acknowledged")),
        [] => (Passed, format!("{checked} checked")),
        _ if passed > 0 && unchecked.iter().all(|u| u.reason.is_own_limit()) => {
            (Passed, format!("{checked} checked; others were left out ({reasons})"))
        }
        _ => (NotChecked, format!("{checked} passed, but others were not read ({reasons})")),
    }
}

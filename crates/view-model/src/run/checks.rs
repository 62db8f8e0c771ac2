//! Describes the status of a run's checks.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_quantities::units::capitalize;

use crate::number_format::{format_count_with_noun, format_integer};

/// How many checks have each status: `1 of 7 checks failed, 2 not checked.`
pub fn summarize_checks(checks: &[Check]) -> String {
    let number = |status| checks.iter().filter(|check| check.status == status).count() as u64;
    let all = format_count_with_noun(checks.len() as u64, "check");
    let others = [CheckStatus::Failed, CheckStatus::NotChecked, CheckStatus::Inconclusive];
    let mut others = others.into_iter().filter(|status| number(*status) > 0);
    let Some(worst) = others.next() else {
        return match checks {
            [_] => "The check passed.".into(),
            _ => format!("All {all} passed."),
        };
    };
    let rest: String =
        others.map(|s| format!(", {} {}", format_integer(number(s)), s.label())).collect();
    format!("{} of {all} {}{rest}.", format_integer(number(worst)), worst.label())
}

/// A check's name and evidence, and why it does not count if it is waived.
pub fn describe_check(check: &Check) -> String {
    let waiver = check.waiver.filter(|_| check.status != CheckStatus::Passed);
    let waiver = waiver.map(|waiver| format!(" ({})", waiver.label())).unwrap_or_default();
    let name = &check.name;
    let variant = check.variant.as_ref().map(|variant| format!("{variant}: ")).unwrap_or_default();
    format!("{variant}{name}: {}{waiver}", check.detail)
}

pub(crate) fn met_thresholds(checks: &[Check]) -> impl Iterator<Item = &Check> {
    checks.iter().filter(|it| it.kind == CheckKind::Threshold && it.status == CheckStatus::Passed)
}

/// False if there are none.
pub(crate) fn are_thresholds_met(checks: &[Check]) -> bool {
    let count = checks.iter().filter(|check| check.kind == CheckKind::Threshold).count();
    count > 0 && met_thresholds(checks).count() == count
}

/// What each failed check says about the cluster, the most serious first.
const DATA_FAILURES: [(CheckKind, &str); 8] = [
    (CheckKind::WritesKept, "the cluster loses acknowledged writes"),
    (CheckKind::Linearizable, "the cluster rolls values back"),
    (CheckKind::Counters, "the cluster loses or repeats increments"),
    (CheckKind::RefusedWrites, "the cluster returns wrong data"),
    (CheckKind::ValuesMatch, "the cluster returns wrong data"),
    // A node may only have been behind.
    (CheckKind::NodesAgree, "the nodes still had different data at the end"),
    (CheckKind::ReadsAreFresh, "the cluster returns stale values"),
    (CheckKind::EventsDelivered, "the cluster loses events"),
];

/// Finds the failed check that matters more than a run's latency.
pub(crate) enum SeriousFailure<'a> {
    FaultNotInjected(&'a Check),
    /// With its clause from [`DATA_FAILURES`].
    IncorrectData(&'static str),
}

impl<'a> SeriousFailure<'a> {
    pub fn find(checks: &'a [Check]) -> Option<SeriousFailure<'a>> {
        if let Some(fault) = checks.iter().find(|check| check.is_failed_fault_injection()) {
            return Some(SeriousFailure::FaultNotInjected(fault));
        }
        let has_failed = |kind| {
            checks.iter().any(|check| check.kind == kind && check.status == CheckStatus::Failed)
        };
        let (_, clause) = DATA_FAILURES.into_iter().find(|(kind, _)| has_failed(*kind))?;
        Some(SeriousFailure::IncorrectData(clause))
    }

    /// A sentence to follow a verdict.
    pub fn describe(&self) -> String {
        match self {
            SeriousFailure::FaultNotInjected(fault) => {
                format!("“{}”: {}.", fault.name, fault.detail)
            }
            SeriousFailure::IncorrectData(clause) => capitalize(clause) + ".",
        }
    }

    /// A sentence that stands alone.
    pub fn headline(&self) -> String {
        match self {
            SeriousFailure::FaultNotInjected(_) => self.describe(),
            SeriousFailure::IncorrectData(clause) => format!("Failed: {clause}."),
        }
    }
}

/// The most serious check that failed or was not checked. Checks that are not waived take priority,
/// and among those, fault checks. Of equal status, correctness comes first.
fn worst_problem<'a>(checks: impl DoubleEndedIterator<Item = &'a Check>) -> Option<&'a Check> {
    let problems = checks.filter(|check| check.is_failed_or_unchecked()).rev();
    problems.max_by_key(|c| {
        (c.waiver.is_none(), c.kind == CheckKind::Fault, c.status, c.kind.is_correctness())
    })
}

/// The most serious check of compared runs or variants that failed or was not checked.
#[derive(Clone, Debug)]
pub struct CheckProblem {
    pub check: Check,
    /// Of the checks with its name and status.
    pub count: usize,
}

impl CheckProblem {
    pub(crate) fn find(checks: &[Check]) -> Option<CheckProblem> {
        let worst = worst_problem(checks.iter())?;
        let is_same = |check: &&Check| (&check.name, check.status) == (&worst.name, worst.status);
        Some(CheckProblem { check: worst.clone(), count: checks.iter().filter(is_same).count() })
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.check.status == CheckStatus::Failed
    }

    pub(crate) fn describe(&self) -> String {
        let CheckProblem { check, count } = self;
        let times = if *count > 1 { format!(", {count} times") } else { String::new() };
        let place = match &check.variant {
            Some(variant) if check.kind == CheckKind::Threshold => {
                format!(" ({variant}: {})", check.detail)
            }
            Some(variant) if *count == 1 => format!(" with {variant}"),
            _ => String::new(),
        };
        format!("{}: the check “{}”{times}{place}.", capitalize(check.status.label()), check.name)
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};

    use super::*;

    #[test]
    fn only_passed_checks_are_summarized_as_passed() {
        let summarize = |statuses: &[CheckStatus]| {
            let check = |s: &CheckStatus| Check::new(CheckKind::Threshold, "x").with_result(*s, "");
            summarize_checks(&statuses.iter().map(check).collect::<Vec<_>>())
        };
        assert_eq!(summarize(&[Passed, Passed]), "All 2 checks passed.");
        assert_eq!(summarize(&[Passed, Inconclusive]), "1 of 2 checks inconclusive.");
        assert_eq!(
            summarize(&[NotChecked, Failed, Passed]),
            "1 of 3 checks failed, 1 not checked."
        );
    }

    #[test]
    fn headline_prefers_failed_fault_to_lost_writes() {
        let lost = Check::new(CheckKind::WritesKept, "x").with_result(Failed, "");
        let fault = Check::new(CheckKind::Fault, "at 1s: cut n1").with_result(NotChecked, "no");
        assert_eq!(
            SeriousFailure::find(&[lost.clone(), fault]).unwrap().describe(),
            "“at 1s: cut n1”: no."
        );
        assert_eq!(
            SeriousFailure::find(&[lost]).unwrap().describe(),
            "The cluster loses acknowledged writes."
        );
    }
}

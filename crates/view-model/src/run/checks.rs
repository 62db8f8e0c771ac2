//! Describes the status of a run's checks.

pub(crate) mod serious_failure;
pub(crate) mod worst;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};

pub use self::worst::describe_worst_problem;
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

/// JSON and JUnit keep the released names.
pub fn display_name(check: &Check) -> &str {
    match check.kind {
        CheckKind::Requests => "requests succeed",
        CheckKind::WritesKept => "no acknowledged write is lost",
        _ => &check.name,
    }
}

/// A check's name and evidence, and why it does not count if it is waived.
pub fn describe_check(check: &Check) -> String {
    let waiver = check.waiver.filter(|_| check.status != CheckStatus::Passed);
    let waiver = waiver.map(|waiver| format!(" ({})", waiver.label())).unwrap_or_default();
    let name = display_name(check);
    let variant = check.variant.as_ref().map(|variant| format!("{variant}: ")).unwrap_or_default();
    format!("{variant}{name}: {}{waiver}", check.detail)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};

    use super::*;
    use crate::run::checks::serious_failure::SeriousFailure;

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

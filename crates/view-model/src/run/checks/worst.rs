//! Makes a headline of the check with the most serious problem.

use fwit_analysis::checks::{Check, CheckKind};
use fwit_quantities::units::capitalize;

use super::{describe_check, display_name};

/// The most serious check that failed or was not checked. Checks that are not waived take priority,
/// and among those, fault checks. Of equal status, correctness comes first.
fn worst_problem<'a>(checks: impl DoubleEndedIterator<Item = &'a Check>) -> Option<&'a Check> {
    let problems = checks.filter(|check| check.is_failed_or_unchecked()).rev();
    problems.max_by_key(|c| {
        (c.waiver.is_none(), c.kind == CheckKind::Fault, c.status, c.kind.is_correctness())
    })
}

pub fn describe_worst_problem<'a>(
    checks: impl DoubleEndedIterator<Item = &'a Check>,
) -> Option<String> {
    let worst = worst_problem(checks)?;
    Some(format!("{}: {}.", capitalize(worst.status.label()), describe_check(worst)))
}

/// The headline of a comparison whose runs or variants have these checks, if one has a problem.
pub fn check_headline(checks: &[Check]) -> Option<String> {
    let worst = worst_problem(checks.iter())?;
    let is_same = |check: &&Check| (&check.name, check.status) == (&worst.name, worst.status);
    let count = checks.iter().filter(is_same).count();
    let times = if count > 1 { format!(", {count} times") } else { String::new() };
    let place = match &worst.variant {
        Some(variant) if worst.kind == CheckKind::Threshold => {
            format!(" ({variant}: {})", worst.detail)
        }
        Some(variant) if count == 1 => format!(" with {variant}"),
        _ => String::new(),
    };
    let status = capitalize(worst.status.label());
    Some(format!("{status}: the check “{}”{times}{place}.", display_name(worst)))
}

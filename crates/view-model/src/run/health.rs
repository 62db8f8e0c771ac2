//! Separates the load generator's own problems from the limits that the plan causes.

use fwit_analysis::judgement::caveat::Cause;
use fwit_run_file::health::{GeneratorHealth, HealthVerdict};
use fwit_run_file::warning::{RunWarning, WarningLevel};

/// The health without the limits that have a caveat of their own, so that none is shown twice or
/// as a problem of the timing.
pub(crate) fn health_without_caveats(health: &GeneratorHealth) -> GeneratorHealth {
    let has_caveat = |warning: &&RunWarning| {
        warning.level == WarningLevel::Limit && Cause::from_warning(warning.kind).is_some()
    };
    let removed = Vec::from_iter(health.warnings.iter().filter(has_caveat));
    let mut rest = health.clone();
    rest.limits.retain(|text| removed.iter().all(|limit| limit.text != *text));
    rest.warnings.retain(|warning| !removed.contains(&warning));
    if !removed.is_empty() && rest.verdict == HealthVerdict::ClientLimited {
        rest.verdict = rest.verdict_from_warnings();
    }
    rest
}

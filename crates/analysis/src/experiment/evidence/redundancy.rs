//! Decides whether an operation's change adds anything to the primary metrics.

use crate::experiment::paired::TestedMetric;
use crate::judgement::{Certainty, ChosenMetric, Estimate, Role};

/// The change of reads or writes stands for that of an operation that is less than this many times
/// as large.
const MAX_SIZE_FACTOR: f64 = 2.0;

/// Whether `estimate` is that of a supplementary `choice`, and adds nothing to the primary metrics.
pub(super) fn is_redundant(
    choice: &ChosenMetric,
    estimate: &Estimate,
    primaries: &[TestedMetric],
) -> bool {
    choice.role == Role::Supplementary
        && estimate.metric == choice.metric
        && primaries.iter().any(|primary| shows_the_same(&primary.estimate, estimate))
}

/// Whether the change of reads or writes already shows that of an operation.
fn shows_the_same(primary: &Estimate, operation: &Estimate) -> bool {
    let is_as_certain =
        [Certainty::BeyondNoise, operation.certainty()].contains(&primary.certainty());
    primary.metric.statistic == operation.metric.statistic
        && primary.looks_better() == operation.looks_better()
        && primary.size() > primary.metric.log_margin()
        && MAX_SIZE_FACTOR * primary.size() > operation.size()
        && is_as_certain
}

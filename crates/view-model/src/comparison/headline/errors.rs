//! Names the operations in which errors have risen.

use fwit_analysis::judgement::{JudgedMetric, Judgement, Outcome, ResponseClass, Statistic};

use crate::number_format::join_some_with_and;

const MAX_NAMED_OPERATIONS: usize = 4;

/// The largest rise comes first. `None` if the headline's `findings` name them all, or if all of
/// the run's operations are affected.
pub(super) fn describe_failing_operations(
    judgement: &Judgement,
    findings: &[JudgedMetric],
    operation_count: usize,
) -> Option<String> {
    let rises =
        Vec::from_iter(judgement.responses.iter().filter(|judged| is_rise_in_operation(judged)));
    if rises.len() >= operation_count || rises.iter().all(|rise| findings.contains(rise)) {
        return None;
    }
    let operations = rises.iter().filter_map(|rise| rise.estimate.metric.operation());
    let names = Vec::from_iter(operations.map(|op| format!("“{op}”")));
    Some(format!("Errors rose in {}.", join_some_with_and(&names, MAX_NAMED_OPERATIONS)))
}

fn is_rise_in_operation(judged: &JudgedMetric) -> bool {
    let metric = &judged.estimate.metric;
    metric.statistic == Statistic::Share(ResponseClass::Errors)
        && metric.operation().is_some()
        && judged.verdict.outcome() == Outcome::Worse
}

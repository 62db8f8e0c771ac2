//! Finds the change of a latency that remains after a fault.

use fwit_analysis::judgement::phases::compare_phases;
use fwit_analysis::judgement::{JudgedMetric, Metric, Scope};
use fwit_analysis::run::fault_phases::FaultPhases;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_quantities::sides::Sides;

use super::faults::find_worst_fault;
use super::latency_choice::has_reads_and_writes;
use crate::filter_names::OPERATION_KINDS;

/// From before a fault to after it.
pub(crate) fn lasting_change(
    fault: &FaultPhases,
    metric: &Metric,
    measure: Measure,
) -> Option<JudgedMetric> {
    compare_phases(metric, measure, Sides::new(fault.before.as_ref()?, fault.after.as_ref()?))
}

/// The largest clear one of these metrics.
pub(crate) fn largest_lasting_change(
    fault: &FaultPhases,
    metrics: &[Metric],
    measure: Measure,
) -> Option<JudgedMetric> {
    let changes = metrics.iter().filter_map(|metric| lasting_change(fault, metric, measure));
    let size = |judged: &JudgedMetric| judged.estimate.ratio.ln().abs();
    changes.filter(|it| it.verdict.is_change()).max_by(|a, b| size(a).total_cmp(&size(b)))
}

/// The index of the chosen fault, or else of the one that the headline is about.
pub(crate) fn shown_fault(whole: &RunView, chosen: Option<usize>) -> usize {
    let worst = || {
        let at_s = find_worst_fault(whole)?.at_s;
        whole.faults.iter().rposition(|fault| fault.at_s <= at_s)
    };
    chosen.filter(|index| *index < whole.faults.len()).or_else(worst).unwrap_or_default()
}

/// Reads and writes, or all operations.
pub(crate) fn latencies_of_phases(
    whole: &RunView,
    measure: Measure,
    percentile: Percentile,
) -> Vec<Metric> {
    let metric = |scope| Metric::new(percentile.statistic(), scope);
    if !has_reads_and_writes(whole, measure) {
        return vec![metric(Scope::All)];
    }
    OPERATION_KINDS.map(|(kind, _)| metric(Scope::Kind(kind))).into()
}

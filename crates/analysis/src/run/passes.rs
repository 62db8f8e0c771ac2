//! Reads the passes of flows from the seconds of a run file.

use fwit_run_file::flows::FlowResult;
use fwit_run_file::format::{FlowSecondStats, PerSecondRecord, RunFile};

/// Whether all its requests are steps of flows.
pub(super) fn is_file_of_flows(file: &RunFile) -> bool {
    let is_flow = |name: &String| file.flows.iter().any(|flow| flow.name == *name);
    !file.flows.is_empty()
        && file.plan.mix.iter().all(|(name, weight)| *weight == 0 || is_flow(name))
}

pub(super) fn sum_passes<'a>(
    flow: &FlowResult,
    seconds: impl IntoIterator<Item = &'a PerSecondRecord>,
) -> FlowSecondStats {
    let mut sum = FlowSecondStats::default();
    seconds
        .into_iter()
        .filter_map(|second| second.flows.get(&flow.name))
        .for_each(|passes| sum.merge(passes));
    sum
}

/// Long links have no passes per second, and older files have only the completed ones.
pub(super) fn has_passes_per_second(file: &RunFile) -> bool {
    file.flows.iter().all(|flow| {
        let seconds = file.series.seconds.iter().filter_map(|second| second.flows.get(&flow.name));
        seconds.clone().map(FlowSecondStats::completed).sum::<u64>() >= flow.completed
            && seconds.map(FlowSecondStats::failed).sum::<u64>() >= flow.failed()
    })
}

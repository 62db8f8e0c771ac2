//! Chooses what a result is about. The subject chooses its headline and its tiles.

use super::metric::Metric;
use super::statistic::{FaultFigure, Scope, Statistic};
use crate::run::flows::{has_only_flows, leading_flow};
use crate::run::view::{RunView, TimelineEventKind};

/// Of several, the first applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Every run had a fault, and some had an outage after it.
    Outage,
    /// The passes through the flow with this name.
    Passes(String),
    ClientGroups,
    Operations,
}

impl Subject {
    /// Of one run, or of compared runs together. A filter that leaves out the faults or the passes
    /// changes it.
    pub fn of(runs: &[&RunView]) -> Subject {
        let has_outage = |run: &&RunView| run.faults.iter().any(|fault| fault.outage.is_some());
        if runs.iter().all(|run| !run.faults.is_empty()) && runs.iter().any(has_outage) {
            Subject::Outage
        } else if let Some(flow) = common_flow(runs) {
            Subject::Passes(flow)
        } else if runs.iter().any(|run| run.client_groups.has_groups()) {
            Subject::ClientGroups
        } else {
            Subject::Operations
        }
    }

    /// Its figures besides those that the verdict on the whole rests on.
    pub(super) fn metrics(&self, displayed: Statistic) -> Vec<Metric> {
        match self {
            Subject::Outage => FaultFigure::ALL.map(Metric::of_fault).into(),
            Subject::Passes(flow) => [displayed, Statistic::Throughput]
                .map(|statistic| Metric::new(statistic, Scope::Operation(flow.clone())))
                .into(),
            Subject::ClientGroups | Subject::Operations => Vec::new(),
        }
    }

    /// The faults of a run in progress have no phases yet.
    pub fn of_live_run(run: &RunView) -> Subject {
        let mut events = run.file.timeline.iter();
        if !run.outages.is_empty() && events.any(|event| event.kind == TimelineEventKind::Fault) {
            Subject::Outage
        } else {
            Subject::of(&[run])
        }
    }
}

/// The leading flow of the run with the most failed passes, if all runs consist of flows and have it.
fn common_flow(runs: &[&RunView]) -> Option<String> {
    let leading = runs.iter().filter_map(|run| run.file.flows.get(leading_flow(&run.file)?));
    let flow = leading.max_by_key(|flow| (flow.failed(), flow.completed, &flow.name))?;
    let has_flow = |run: &&RunView| {
        has_only_flows(run)
            && run.file.capacity.is_none()
            && run.file.flows.iter().any(|own| own.name == flow.name)
    };
    runs.iter().all(has_flow).then(|| flow.name.clone())
}

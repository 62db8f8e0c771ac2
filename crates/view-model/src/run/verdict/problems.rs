//! Chooses the warnings that are shown beside a verdict.

use fwit_analysis::run::view::RunView;

use crate::run::fault_effects::describe_faults;

/// The run's main warnings, without the outages that the verdict on a fault already reports.
pub(crate) fn problems_beside_verdict(run: &RunView) -> Vec<String> {
    let mut problems = run.headlines.clone();
    if describe_faults(run).is_some() {
        problems.retain(|line| run.outages.iter().all(|outage| outage.to_warning() != *line));
    }
    problems
}

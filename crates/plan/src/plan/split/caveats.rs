//! Tells the user how a run in several browsers differs from one in a single browser.

use crate::plan::{ArrivalDistribution, LoadModel, Plan};

pub(super) fn describe_split_caveats(plan: &Plan) -> Vec<String> {
    let mut notes = Vec::new();
    for threshold in plan.thresholds.iter().filter(|threshold| threshold.abort) {
        notes.push(format!(
            "“{}” does not end the run early: no browser sees all requests. It is evaluated at \
             the end, with the other thresholds.",
            threshold.text
        ));
    }
    if !plan.chaos.is_empty() {
        notes.push("Only the first browser executes the plan's scheduled actions.".into());
    }
    if plan.verify {
        notes.push(
            "Each browser has keys and counters of its own, and checks those: writers of one key \
             are never in two browsers."
                .into(),
        );
    }
    if matches!(plan.load.model, LoadModel::Open { arrivals: ArrivalDistribution::Constant, .. }) {
        notes.push(
            "Requests are evenly spaced within each browser, but different browsers may send at \
             the same time."
                .into(),
        );
    }
    if plan.cluster.sim.is_some() {
        notes.push("Each browser simulates a cluster of its own.".into());
    }
    notes
}

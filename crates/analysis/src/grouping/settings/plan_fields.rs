//! Chooses the differences between plans that are worth naming.

use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::RunView;

pub(super) const STICKINESS_PATH: &str = "disable_leader_stickiness";
/// The clients and the duration are taken from the measurements instead.
const IGNORED_PATHS: [&str; 4] =
    ["load.entities", "load.duration_s", "version", "cluster.sim.leader"];
const SEED_PATH: &str = "seed";
const FAULTS_PREFIX: &str = "chaos";
const CLUSTER_PREFIX: &str = "cluster.";
const SIMULATION_PREFIX: &str = "cluster.sim";

/// Whether fwit derives a field from others. Extra addresses follow from the number of clients.
pub fn is_generated_field(field: &str) -> bool {
    field.starts_with("cluster.nodes.") && field.contains(".lanes")
}

pub(super) fn relevant_plan_differences(runs: &[&RunView]) -> Vec<PlanDifference> {
    let mut plans = diff_run_plans(runs);
    let has_real_run = runs.iter().any(|run| !run.is_simulated());
    plans.retain(|PlanDifference { field, .. }| {
        let is_reported_elsewhere =
            IGNORED_PATHS.contains(&field.as_str()) || field.starts_with(FAULTS_PREFIX);
        let is_simulation_only = has_real_run && field.starts_with(SIMULATION_PREFIX);
        !(is_reported_elsewhere || is_simulation_only || is_generated_field(field))
    });
    plans.sort_by_key(|difference| Relevance::of_field(&difference.field));
    plans
}

/// The most relevant comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    Stickiness,
    Other,
    /// Two clusters differ in many details, which would hide a different load.
    Cluster,
    Seed,
}

impl Relevance {
    fn of_field(path: &str) -> Relevance {
        match path {
            STICKINESS_PATH => Relevance::Stickiness,
            SEED_PATH => Relevance::Seed,
            _ if path.starts_with(CLUSTER_PREFIX) => Relevance::Cluster,
            _ => Relevance::Other,
        }
    }
}

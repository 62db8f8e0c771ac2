//! Finds the differences between the plans of runs.

use serde::Serialize;
use serde_json::Value;

use crate::run::plan_fields::PlanFields;
use crate::run::view::RunView;

/// One setting in which the plans differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlanDifference {
    /// Path in the plan file: `load.entities`.
    pub field: String,
    /// One value per run, as JSON; a dash if the plan does not have it.
    pub values: Vec<String>,
}

impl PlanDifference {
    /// The value of a plan that lacks the field.
    pub(crate) const ABSENT: &str = "–";
}

/// The settings in which the plans differ, except for their names.
pub fn diff_run_plans(runs: &[&RunView]) -> Vec<PlanDifference> {
    // The plan of another tool's run is not known.
    if runs.iter().any(|run| run.file.source.is_some()) {
        return Vec::new();
    }
    let plans: Vec<String> = runs
        .iter()
        .map(|run| fwit_plan::json::to_compact_string(&run.file.plan.with_defaults()))
        .collect();
    diff_plan_json(&plans.iter().map(String::as_str).collect::<Vec<_>>())
}

/// The settings in which plans (as JSON) differ, except for their names.
pub fn diff_plan_json(plans: &[&str]) -> Vec<PlanDifference> {
    let plans = Vec::from_iter(plans.iter().map(|plan| fields_without_secrets(plan)));
    let mut paths = Vec::new();
    for path in plans.iter().flat_map(|plan| plan.paths()) {
        if path != "name" && !paths.contains(&path) {
            paths.push(path);
        }
    }
    let difference_at = |path: &str| {
        let values = plans.iter().map(|plan| plan.value_at(path).unwrap_or(PlanDifference::ABSENT));
        let values = Vec::from_iter(values.map(String::from));
        let differ = values.windows(2).any(|pair| pair[0] != pair[1]);
        differ.then(|| PlanDifference { field: path.into(), values })
    };
    without_implied_differences(paths.into_iter().filter_map(difference_at).collect())
}

/// Invalid JSON has no fields.
fn fields_without_secrets(plan: &str) -> PlanFields {
    let Ok(mut value) = fwit_plan::json::parse_json::<Value>(plan.as_bytes()) else {
        return PlanFields::default();
    };
    fwit_plan::secret::redact_plan_secrets(&mut value);
    PlanFields::from_json(&value)
}

/// Leaves out the extra addresses of a node whose address differs: they follow from it.
fn without_implied_differences(mut all: Vec<PlanDifference>) -> Vec<PlanDifference> {
    let nodes: Vec<String> = all
        .iter()
        .filter_map(|difference| difference.field.strip_suffix(".url"))
        .map(|node| format!("{node}.lanes."))
        .collect();
    all.retain(|difference| !nodes.iter().any(|node| difference.field.starts_with(node)));
    all
}

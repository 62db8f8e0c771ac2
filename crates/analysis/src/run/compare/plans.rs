//! Finds the differences between the plans of runs.

use fwit_plan::plan::serialization::PlanFile;
use serde::Serialize;
use serde_json::Value;

use crate::run::view::RunView;

/// One setting in which the plans differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlanDifference {
    /// Path in the plan file: `load.entities`.
    pub field: String,
    /// One value per run, as JSON; a dash if the plan does not have it.
    pub values: Vec<String>,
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
    let fields = |plan: &&str| {
        let mut fields = Vec::new();
        if let Ok(mut value) = fwit_plan::json::parse_json::<Value>(plan.as_bytes()) {
            fwit_plan::secret::redact_plan_secrets(&mut value);
            flatten_json(&value, "", &mut fields);
        }
        fields
    };
    let plans: Vec<Vec<(String, String)>> = plans.iter().map(fields).collect();
    let mut names: Vec<&String> = Vec::new();
    for (name, _) in plans.iter().flatten() {
        if name != "name" && !names.contains(&name) {
            names.push(name);
        }
    }
    let all = names
        .into_iter()
        .filter_map(|name| {
            let values: Vec<String> = plans
                .iter()
                .map(|plan| {
                    plan.iter()
                        .find(|(n, _)| n == name)
                        .map_or_else(|| "–".to_string(), |(_, v)| v.clone())
                })
                .collect();
            let differ = values.windows(2).any(|pair| pair[0] != pair[1]);
            differ.then(|| PlanDifference { field: name.clone(), values })
        })
        .collect();
    without_implied_differences(all)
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

/// The first setting in which two plans differ: its path, and both values as text.
pub(in crate::run) fn first_plan_difference(
    a: &PlanFile,
    b: &PlanFile,
) -> Option<(String, String, String)> {
    if a == b {
        return None;
    }
    let fields = |plan: &PlanFile| {
        let mut fields = Vec::new();
        if let Ok(value) = serde_json::to_value(plan) {
            flatten_json(&value, "", &mut fields);
        }
        fields
    };
    let a = fields(a);
    let b = fields(b);
    let value = |fields: &[(String, String)], name: &str| {
        let found = fields.iter().find(|(n, _)| n == name);
        found.map_or_else(|| "nothing".to_string(), |(_, value)| value.clone())
    };
    let mut names = a.iter().chain(&b).map(|(name, _)| name);
    let name = names.find(|name| value(&a, name) != value(&b, name))?;
    Some((name.clone(), value(&a, name), value(&b, name)))
}

fn flatten_json(value: &Value, path: &str, out: &mut Vec<(String, String)>) {
    let child_path =
        |key: &str| if path.is_empty() { key.to_string() } else { format!("{path}.{key}") };
    match value {
        Value::Object(map) => {
            map.iter().for_each(|(key, v)| flatten_json(v, &child_path(key), out));
        }
        Value::Array(list) => {
            list.iter()
                .enumerate()
                .for_each(|(i, v)| flatten_json(v, &child_path(&i.to_string()), out));
        }
        Value::String(text) => out.push((path.into(), text.clone())),
        other => out.push((path.into(), fwit_plan::json::to_compact_string(other))),
    }
}

//! Computes a variant's plan: the base plan with some fields changed. Fields are identified by
//! their path in the plan file.

use std::collections::BTreeMap;

use fwit_plan::json;
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::settings::set_value_at_path;
use serde_json::Value;

use super::format::{ExperimentFile, VariantSpec};

/// Fields that variants can't change: the experiment sets them itself, or changes would make the
/// variants incomparable.
pub(super) const FIXED_PLAN_PATHS: [&str; 6] =
    ["format", "version", "seed", "load.warmup_s", "load.duration_s", "verify"];

/// A change that cannot be applied.
#[derive(Debug)]
pub(super) struct InvalidChange {
    pub path: String,
    pub message: String,
}

/// Sets fields in a plan file's JSON.
pub(super) fn apply_changes_and_list_problems(
    plan: &mut Value,
    changes: &BTreeMap<String, Value>,
) -> Vec<InvalidChange> {
    let mut problems = Vec::new();
    for (path, value) in changes {
        let problem = if FIXED_PLAN_PATHS.iter().any(|f| path == f) {
            Some("is set by the experiment and can't differ between variants".to_string())
        } else {
            set_value_at_path(plan, path, value).err()
        };
        problems.extend(problem.map(|message| InvalidChange { path: path.clone(), message }));
    }
    problems
}

impl ExperimentFile {
    /// The base plan with a variant's changes; `None` if the result is not a plan file.
    pub fn variant_plan(&self, variant: &VariantSpec) -> Option<PlanFile> {
        let mut plan = json::parse_json(json::to_compact_string(&self.base).as_bytes()).ok()?;
        // Validation reports the paths that cannot be set.
        apply_changes_and_list_problems(&mut plan, &variant.changes);
        json::from_value(&plan).ok()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn sets_values_inside_objects_and_arrays() {
        let mut plan =
            json!({ "load": { "entities": 5 }, "cluster": { "nodes": [{ "url": "a" }] } });
        let changes = BTreeMap::from([
            ("load.entities".to_string(), json!(9)),
            ("cluster.nodes.0.url".to_string(), json!("b")),
            ("disable_leader_stickiness".to_string(), json!(true)),
        ]);
        assert!(apply_changes_and_list_problems(&mut plan, &changes).is_empty());
        assert_eq!(plan["load"]["entities"], 9);
        assert_eq!(plan["cluster"]["nodes"][0]["url"], "b");
        assert_eq!(plan["disable_leader_stickiness"], true);
    }

    #[test]
    fn reports_every_invalid_path() {
        let mut plan = json!({ "load": { "entities": 5 }, "nodes": [1] });
        let wrong = [
            "seed",
            "load.warmup_s",
            "lod.entities",
            "nodes.7",
            "nodes.x.y",
            "load.entities.x",
            "",
        ];
        let changes = wrong.iter().map(|p| ((*p).to_string(), json!(1))).collect();
        let problems = apply_changes_and_list_problems(&mut plan, &changes);
        assert_eq!(problems.len(), wrong.len(), "{problems:?}");
    }
}

//! Sets up an experiment that alternates between the plans of separate runs.

use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use serde_json::Value;

use super::apply_changes::FIXED_PLAN_PATHS;
use super::format::{ExperimentFile, VariantSpec};
use super::model::{default_experiment_file, template_design};

/// Besides [`FIXED_PLAN_PATHS`], these fields belong to a single run.
const RUN_ONLY_PATHS: [&str; 3] = ["name", "chaos", "thresholds"];

/// One variant per named plan, the first as the base. `None` without plans.
pub fn experiment_from_plans(plans: &[(String, Plan)]) -> Option<ExperimentFile> {
    let settings: Vec<_> = plans.iter().map(|(_, plan)| settings_by_path(plan)).collect();
    let differs =
        |path: &String| settings.iter().any(|other| other.get(path) != settings[0].get(path));
    let variants = plans.iter().zip(&settings).map(|((name, _), own)| {
        let changes = own.iter().filter(|(path, _)| differs(path));
        let changes = changes.map(|(path, value)| (path.clone(), value.clone())).collect();
        VariantSpec { name: name.clone(), changes }
    });
    let base = Plan { chaos: Vec::new(), thresholds: Vec::new(), ..plans.first()?.1.clone() };
    let name = plans.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(" vs. ");
    let file = default_experiment_file(&base, &name, variants.collect());
    Some(ExperimentFile { design: template_design(), ..file })
}

/// The fields of the plan, and those of its sections `load` and `cluster`.
fn settings_by_path(plan: &Plan) -> BTreeMap<String, Value> {
    let mut settings = BTreeMap::new();
    let Ok(Value::Object(fields)) = serde_json::to_value(to_plan_file(plan)) else {
        return settings;
    };
    for (name, value) in fields {
        match value {
            Value::Object(section) if name == "load" || name == "cluster" => {
                settings.extend(
                    section.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)),
                );
            }
            value => drop(settings.insert(name, value)),
        }
    }
    settings.retain(|path, _| {
        !FIXED_PLAN_PATHS.iter().chain(&RUN_ONLY_PATHS).any(|fixed| fixed == path)
    });
    settings
}

#[cfg(test)]
mod tests {
    use super::super::model::Experiment;
    use super::*;

    #[test]
    fn variants_have_the_plans_of_the_runs() {
        let first = fwit_plan::plan::preset_plan("quick").unwrap();
        let mut second = first.clone().with_stickiness_toggled();
        second.load.clients = 7;
        let file = experiment_from_plans(&[("a".into(), first), ("b".into(), second)]).unwrap();
        assert_eq!(file.variants[1].changes.len(), 2, "{:?}", file.variants);
        let plan = &Experiment::from_file(&file).unwrap().variants[1].plan;
        assert!(plan.disable_leader_stickiness && plan.load.clients == 7);
    }
}

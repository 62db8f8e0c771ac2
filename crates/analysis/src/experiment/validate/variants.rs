//! Builds the plan of each of an experiment's variants.

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_quantities::units::Micros;
use serde_json::Value;

use super::Problems;
use crate::experiment::apply_changes::{InvalidChange, apply_changes_and_list_problems};
use crate::experiment::format::{ExperimentFile, VariantSpec};
use crate::experiment::model::{ExperimentVariant, MAX_VARIANTS};

/// `None` unless each variant has a plan.
pub(super) fn build_variants(
    file: &ExperimentFile,
    problems: &mut Problems,
) -> Option<Vec<ExperimentVariant>> {
    let base_json = fwit_plan::json::to_compact_string(&file.base);
    let base: Value = fwit_plan::json::parse_json(base_json.as_bytes()).ok()?;
    let mut variants = Vec::new();
    for (index, variant) in file.variants.iter().enumerate().take(MAX_VARIANTS) {
        let mut own_problems = Problems::default();
        if let Some(plan) = build_variant_plan(base.clone(), variant, &mut own_problems) {
            let name = variant.name.trim().to_string();
            variants.push(ExperimentVariant { name, plan: with_period_timing(plan, file) });
        }
        problems.add_below(&format!("arms.{index}"), own_problems.list);
    }

    let is_simulated = |variant: &ExperimentVariant| variant.plan.cluster.sim.is_some();
    let is_first_simulated = variants.first().is_some_and(is_simulated);
    if let Some(index) = variants.iter().position(|other| is_simulated(other) != is_first_simulated)
    {
        let message = "variants on a simulated and on a real cluster can't be compared";
        problems.add(&format!("arms.{index}.cluster"), message.into());
    }
    (variants.len() == file.variants.len()).then_some(variants)
}

/// Applies a variant's changes to the JSON of the base plan. The fields of the problems are
/// relative to the variant.
fn build_variant_plan(
    mut json: Value,
    variant: &VariantSpec,
    problems: &mut Problems,
) -> Option<Plan> {
    let invalid_changes = apply_changes_and_list_problems(&mut json, &variant.changes);
    let are_changes_valid = invalid_changes.is_empty();
    for InvalidChange { path, message } in invalid_changes {
        problems.add(&path, message);
    }
    let plan_file = match fwit_plan::json::from_value::<PlanFile>(&json) {
        Ok(plan_file) => plan_file,
        Err(error) => {
            if are_changes_valid {
                problems.add("changes", format!("The changed plan is not valid: {error}."));
            }
            return None;
        }
    };
    match validate_plan(&plan_file) {
        Ok(plan) if !plan.load.stages.is_empty() => {
            let message =
                "the load must be constant within a period: remove the stages from the plan";
            problems.add("load.stages", message.into());
        }
        Ok(plan) if plan.load.requests.is_some() => {
            let message = "a period lasts for a fixed time: remove the number of requests";
            problems.add("load.requests", message.into());
        }
        Ok(plan) => return Some(plan),
        Err(of_plan) => problems.list.extend(of_plan),
    }
    None
}

fn with_period_timing(mut plan: Plan, file: &ExperimentFile) -> Plan {
    plan.load.warmup = Micros::from_secs(file.design.settle_s);
    plan.load.duration = Micros::from_secs(file.design.period_s - file.design.settle_s);
    // Thresholds are evaluated once, over all periods of the variant.
    plan.thresholds = Vec::new();
    plan
}

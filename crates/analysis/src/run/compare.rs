//! What compared runs have in common, and in which settings they differ.

use fwit_plan::plan::spellings::{saved_path, translate_value, written_path};
use serde::Serialize;
use serde_json::Value;

use super::plan_fields::{AlignedField, PlanFields, align_fields};
use super::view::{Measure, RunView, TimeSourceCounts};

/// Whether the runs were timed by different clocks.
pub fn have_different_clocks(runs: &[&RunView]) -> bool {
    TimeSourceCounts::have_different_clocks(
        runs.iter().filter_map(|run| run.file.time_sources.page_clock_fraction()),
    )
}

/// One clock measures the response times of all runs, so those replace the `wanted` latency if the
/// runs have different clocks.
pub fn compared_measure(runs: &[&RunView], wanted: Measure) -> Measure {
    if have_different_clocks(runs) { Measure::Response } else { wanted }
}

/// Another run with the same settings as the first run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ControlRun {
    /// Its index among the compared runs; `None` if it is another run of the library.
    pub run: Option<usize>,
    pub id: String,
    pub name: String,
}

impl ControlRun {
    /// Its index in the intervals, which have another run of the library after the compared ones.
    pub(super) fn index(&self, compared_runs: usize) -> usize {
        self.run.unwrap_or(compared_runs)
    }
}

/// The label of run number `i`: A to Z, then A2 …
pub fn run_letter(run_index: usize) -> String {
    let letter = char::from(b'A' + (run_index % 26) as u8);
    if run_index < 26 { letter.to_string() } else { format!("{letter}{}", run_index / 26 + 1) }
}

/// The next run that has the same setting as the first.
pub fn find_control_run(runs: &[&RunView]) -> Option<ControlRun> {
    let (first, others) = runs.split_first()?;
    let index = others.iter().position(|run| first.settings().is_same_as(run.settings()))?;
    others.get(index).map(|run| ControlRun {
        run: Some(index + 1),
        id: run.file.id.clone(),
        name: run.file.name.clone(),
    })
}

/// One setting in which the plans differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanDifference {
    /// Its path, with the manual's names: `load.clients`.
    pub field: String,
    /// One value per run, as JSON; a dash if the plan does not have it.
    pub values: Vec<String>,
}

impl PlanDifference {
    /// The value of a plan that lacks the field.
    pub(crate) const ABSENT: &str = "–";
}

/// Programs get the name and the values that the field has in a file.
impl Serialize for PlanDifference {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let values = self.values.iter().map(|value| translate_value(&self.field, value));
        serde_json::json!({ "field": saved_path(&self.field), "values": Vec::from_iter(values) })
            .serialize(serializer)
    }
}

/// The settings in which the plans differ, except for their names.
pub fn diff_run_plans(runs: &[&RunView]) -> Vec<PlanDifference> {
    // The plan of another tool's run is not known.
    if runs.iter().any(|run| run.file.source.is_some()) {
        return Vec::new();
    }
    diff_plan_fields(&Vec::from_iter(runs.iter().map(|run| run.settings().fields())))
}

/// The settings in which plans (as JSON) differ, except for their names and cleanups.
pub fn diff_plan_json(plans: &[&str]) -> Vec<PlanDifference> {
    let plans = Vec::from_iter(plans.iter().map(|plan| fields_without_secrets(plan)));
    diff_plan_fields(&Vec::from_iter(&plans))
}

fn diff_plan_fields(plans: &[&PlanFields]) -> Vec<PlanDifference> {
    let difference_in = |AlignedField { path, values }| {
        let values = || values.iter().map(|value| value.unwrap_or(PlanDifference::ABSENT));
        let differ = values().zip(values().skip(1)).any(|(a, b)| a != b);
        (differ && !["name", "cleanup"].contains(&path)).then(|| {
            let field = written_path(path);
            let values = values().map(|value| translate_value(&field, value).into()).collect();
            PlanDifference { field, values }
        })
    };
    without_implied_differences(align_fields(plans).into_iter().filter_map(difference_in).collect())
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
        .map(|node| format!("{node}.extra_addresses."))
        .collect();
    all.retain(|difference| !nodes.iter().any(|node| difference.field.starts_with(node)));
    all
}

/// All operations and then all flows of all runs, in the order of the first run that has them.
pub fn all_operation_names(runs: &[&RunView]) -> Vec<String> {
    let mut ops: Vec<String> = Vec::new();
    for row in runs.iter().flat_map(|r| &r.by_op).chain(runs.iter().flat_map(|r| &r.flows)) {
        if let Some(op) = row.op.as_ref().filter(|op| !ops.contains(op)) {
            ops.push(op.clone());
        }
    }
    ops
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{preset_plan, serialization};

    use super::*;
    use crate::run::sample::sample_run_view;

    #[test]
    fn lists_each_plan_difference_once() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        let mut plan = preset_plan("quick").unwrap();
        plan.name = "another".into();
        plan.routing = fwit_plan::plan::Routing::HOME;
        plan.cluster.nodes.truncate(2);
        b.file.plan = serialization::to_plan_file(&plan);
        let differences = diff_run_plans(&[&a, &b]);
        let fields: Vec<_> = differences.iter().map(|d| d.field.as_str()).collect();
        assert_eq!(fields, ["cluster.nodes.2.name", "cluster.nodes.2.url", "sticky"]);
        assert_eq!(differences[2].values, ["true", "false"]);
        let for_programs = serde_json::json!({ "field": "disable_leader_stickiness", "values": ["false", "true"] });
        assert_eq!(serde_json::json!(differences[2]), for_programs);
        assert_eq!(differences[0].values[1], "–");
    }

    #[test]
    fn run_letters_continue_after_z() {
        assert_eq!([run_letter(0), run_letter(25), run_letter(26)], ["A", "Z", "A2"]);
    }

    #[test]
    fn compared_run_with_first_runs_settings_is_the_control() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 0.75);
        let again = sample_run_view("again", 1.0);
        b.file.plan.load.clients += 100;
        let control = find_control_run(&[&a, &b, &again]);
        assert_eq!(control.map(|c| (c.run, c.id)), Some((Some(2), "again".into())));
    }
}

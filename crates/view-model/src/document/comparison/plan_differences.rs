//! The tables of the fields in which the compared plans differ.

use fwit_analysis::grouping::settings::is_generated_field;
use fwit_analysis::run::compare::{PlanDifference, RunComparison};
use fwit_plan::plan::fields::{field_label, format_field_value};

use crate::document::{Block, DocumentTable, TableCell, text_column};

/// The prefix of the paths of a simulation's parameters in a plan.
const SIMULATION_FIELDS: &str = "cluster.sim.";

pub(super) fn plan_difference_blocks(c: &RunComparison) -> Vec<Block> {
    let table = |name: &str, differences: Vec<&PlanDifference>| {
        let heads = [text_column("setting")]
            .into_iter()
            .chain(c.runs.iter().map(|run| text_column(&run.label)));
        let rows = differences.into_iter().filter(|d| !is_generated_field(&d.field)).map(|d| {
            let values = d.values.iter().map(|value| format_field_value(&d.field, value));
            [field_label(&d.field)].into_iter().chain(values).map(TableCell::from).collect()
        });
        DocumentTable::new(name, heads.collect(), rows.collect()).into_block()
    };
    let (parameters, settings) = collapsed_and_visible_differences(c);
    let name = "Parameters of the simulation";
    vec![
        table("Settings", settings),
        Block::Collapsible(name.into(), vec![table(name, parameters)]),
    ]
}

/// The differences between plans: first those that are collapsed, then those that are shown. If
/// simulated runs are compared with real ones, the parameters of the simulation are collapsed,
/// because real runs have none.
fn collapsed_and_visible_differences(
    c: &RunComparison,
) -> (Vec<&PlanDifference>, Vec<&PlanDifference>) {
    let both = c.runs.iter().any(|run| run.simulated) && c.runs.iter().any(|run| !run.simulated);
    c.plan_differences.iter().partition(|d| both && d.field.starts_with(SIMULATION_FIELDS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn collapses_simulation_parameters_only_next_to_real_runs() {
        use fwit_analysis::run::compare::build_run_comparison;
        use fwit_analysis::run::{sample::sample_run_view, view::Measure};
        let simulated = |name: &str| {
            let mut run = sample_run_view(name, 1.0);
            run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
            run.file.plan = fwit_plan::plan::serialization::to_plan_file(
                &fwit_plan::plan::preset_plan(name).unwrap(),
            );
            run
        };
        let real = sample_run_view("a", 1.0);
        let sim = simulated("three regions");
        let other = simulated("busy leader");
        let both = build_run_comparison(&[&real, &sim], &[], Measure::Cluster);
        let (hidden, visible) = collapsed_and_visible_differences(&both);
        assert!(hidden.len() > 50 && visible.iter().any(|d| d.field == "cluster.dialect"));
        assert!(visible.iter().all(|d| !d.field.starts_with("cluster.sim.")), "{visible:?}");
        assert_eq!(
            collapsed_and_visible_differences(&build_run_comparison(
                &[&sim, &other],
                &[],
                Measure::Cluster
            ))
            .0
            .len(),
            0
        );
    }
}

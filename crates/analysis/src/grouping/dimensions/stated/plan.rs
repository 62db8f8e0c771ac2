//! The dimensions in the plans of runs.

use fwit_plan::plan::settings::short_name_of_path;

use crate::grouping::MAX_NAME_CHARS;
use crate::grouping::dimensions::{Dimension, DimensionKind, MISSING};
use crate::grouping::settings::{DifferingSetting, is_generated_field};
use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::RunView;

/// Repeats may differ in the first two. The others are among the dimensions of the load.
const IGNORED_PLAN_FIELDS: [&str; 4] = ["seed", "version", "load.entities", "load.rate_per_s"];

pub(in crate::grouping::dimensions) fn plan_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let own_runs = Vec::from_iter(runs.iter().copied().filter(|run| run.file.source.is_none()));
    let mut differences = diff_run_plans(&own_runs);
    differences.retain(|PlanDifference { field, .. }| {
        !IGNORED_PLAN_FIELDS.contains(&field.as_str()) && !is_generated_field(field)
    });
    differences.sort_by_key(|difference| difference.field.starts_with("cluster."));
    differences.iter().map(|difference| plan_dimension(runs, difference)).collect()
}

/// `difference` has values only for those `runs` that are not imported.
fn plan_dimension(runs: &[&RunView], difference: &PlanDifference) -> Dimension {
    let mut own_values = difference.values.iter().map(|value| without_zero_fraction(value));
    let mut values = Vec::new();
    for run in runs {
        let value = if run.file.source.is_none() { own_values.next() } else { None };
        values.push(value.unwrap_or(MISSING).to_owned());
    }
    let field = &difference.field;
    let setting = DifferingSetting::from_plans(&PlanDifference { field: field.clone(), values });

    let mut dimension =
        Dimension::new(DimensionKind::Setting, short_name_of_path(field), setting.values);
    for (run, phrase) in setting.phrases.into_iter().enumerate() {
        let fits = !phrase.is_empty() && phrase.chars().count() <= MAX_NAME_CHARS;
        if fits && dimension.values[run] != MISSING {
            dimension.phrases[run] = phrase;
        }
    }
    dimension
}

/// `8` for `8.0`.
fn without_zero_fraction(value: &str) -> &str {
    value.strip_suffix(".0").filter(|whole| whole.parse::<u64>().is_ok()).unwrap_or(value)
}

//! Combines several experiments with the same plan.

use std::collections::BTreeMap;

use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_plan::plan::spellings::written_path;
use fwit_plan::plan::{Plan, ValidationProblem};
use fwit_run_file::RunFileError;
use serde_json::Value;

use super::analyze::analyze_among_others;
use super::format::{ExperimentFile, VariantSpec};
use super::model::{FIXED_PLAN_PATHS, MAX_PAIRS, default_experiment_file, template_design};
use super::view::ExperimentView;

/// The name and plan of each variant, with defaults filled in, and without the plan's name and the
/// fields that the experiment sets itself.
fn normalized_variant_plans(file: &ExperimentFile) -> Vec<(&str, Option<PlanFile>)> {
    let plan = |variant| {
        let mut plan = file.variant_plan(variant)?.with_defaults();
        plan.load.warmup_s = 0.0;
        plan.load.duration_s = 0.0;
        Some(PlanFile { name: String::new(), seed: 0, cleanup: None, ..plan })
    };
    // They are masked together, so that variants with different secrets stay distinct.
    let plans = fwit_plan::secret::without_secrets(Vec::from_iter(file.variants.iter().map(plan)));
    file.variants.iter().map(|variant| variant.name.as_str()).zip(plans).collect()
}

/// Combines several experiments with the same plan into one, in the order of their starts. Verdicts
/// rest on e-values, as for pairs that were added later. A pair that several of them have counts once.
///
/// # Errors
/// If variants, plans, designs or margins differ, an order is balanced, there is no experiment, or
/// there are too many pairs in all.
pub fn combine_experiments(files: &[ExperimentFile]) -> Result<ExperimentFile, ValidationProblem> {
    let mut list: Vec<&ExperimentFile> = files.iter().collect();
    // Of two copies of an experiment, the longer one comes first.
    list.sort_by_key(|file| (&file.started_at, std::cmp::Reverse(file.periods.len())));
    let problem = |field: &str, message: &str| Err(ValidationProblem::new(field, message));
    let Some(first) = list.first().copied() else {
        return problem("", "there is no experiment to combine");
    };
    let mut all = first.clone();
    for other in list.into_iter().skip(1) {
        let (a, b) = (&first.design, &other.design);
        if normalized_variant_plans(other) != normalized_variant_plans(first) {
            return problem(
                "arms",
                "of the experiments are not the same: only experiments of one plan can be combined",
            );
        }
        if (a.period_s, a.settle_s) != (b.period_s, b.settle_s) || other.margins != first.margins {
            return problem(
                "design",
                "of the experiments is not the same: periods and margins must be",
            );
        }
        if !(a.extendable && b.extendable) {
            return problem(
                "design",
                "is balanced in one of them: only random orders can be combined",
            );
        }
        let is_new = |pair: &u32| {
            let mut periods = other.periods.iter().filter(|period| period.pair == *pair);
            !periods.any(|period| all.periods.iter().any(|known| known.run == period.run))
        };
        let new_pairs = Vec::from_iter((0..b.pairs).filter(is_new));
        if new_pairs.is_empty() {
            continue;
        }
        let existing_pairs = all.design.pairs;
        if existing_pairs as usize + new_pairs.len() > MAX_PAIRS as usize {
            return problem("design.pairs", &format!("would be more than {MAX_PAIRS} in all"));
        }
        let offset_s = all.periods.last().map_or(0.0, |p| p.started_s + a.period_s);
        for mut period in other.periods.iter().cloned() {
            let Ok(index) = new_pairs.binary_search(&period.pair) else { continue };
            period.pair = existing_pairs + index as u32;
            period.started_s += offset_s;
            all.periods.push(period);
        }
        all.extended.push(existing_pairs);
        all.design.pairs = existing_pairs + new_pairs.len() as u32;
        all.design
            .order
            .extend(new_pairs.iter().filter_map(|pair| b.order.get(*pair as usize)).cloned());
        all.finished_at.clone_from(&other.finished_at);
        all.problem = all.problem.or_else(|| other.problem.clone());
    }
    all.name = format!("{} ({} combined)", first.name, files.len());
    all.id = format!("{}-all{}", first.id, files.len());
    all.labels = fwit_run_file::labels::UserLabels::default();
    all.edited = fwit_run_file::labels::EditTimes::default();
    all.comparisons = Default::default();
    Ok(all)
}

/// Besides [`FIXED_PLAN_PATHS`], these fields belong to a single run.
const RUN_ONLY_PATHS: [&str; 4] = ["name", "chaos", "thresholds", "data"];

/// One variant per named plan, the first as the base. `None` unless each plan has settings of its
/// own. Otherwise the runs differ in what fwit does not control, such as the deployed version.
pub fn experiment_from_plans(plans: &[(String, Plan)]) -> Option<ExperimentFile> {
    let settings: Vec<_> = plans.iter().map(|(_, plan)| settings_by_path(plan)).collect();
    let is_repeated = |index: usize| settings[..index].contains(&settings[index]);
    if plans.len() < 2 || (1..plans.len()).any(is_repeated) {
        return None;
    }
    let differs =
        |path: &String| settings.iter().any(|other| other.get(path) != settings[0].get(path));
    let variants = plans.iter().zip(&settings).map(|((name, _), own)| {
        let changes = own.iter().filter(|(path, _)| differs(path));
        let changes =
            BTreeMap::from_iter(changes.map(|(path, value)| (path.clone(), value.clone())));
        VariantSpec { name: name.clone(), changes }
    });
    let mut base = Plan { chaos: Vec::new(), thresholds: Vec::new(), ..plans.first()?.1.clone() };
    base.switches.verify = plans.iter().any(|(_, plan)| plan.switches.verify);
    let name = plans.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(" vs. ");
    let file = default_experiment_file(&base, &name, variants.collect());
    Some(ExperimentFile { design: template_design(), ..file })
}

/// The fields of the plan, and those of its sections `load` and `cluster`.
fn settings_by_path(plan: &Plan) -> BTreeMap<String, Value> {
    let file = to_plan_file(plan);
    let mut settings = BTreeMap::from(file.saved_routing_fields());
    let Ok(Value::Object(fields)) = serde_json::to_value(file) else {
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
        !FIXED_PLAN_PATHS.iter().chain(&RUN_ONLY_PATHS).any(|fixed| *fixed == written_path(path))
    });
    settings
}

/// The views of experiments that lead to one verdict, with p-values corrected for their number.
///
/// # Errors
/// If a period's run is inconsistent.
pub fn analyze_experiments_together(
    files: &[ExperimentFile],
) -> Result<Vec<ExperimentView>, RunFileError> {
    let smallest_p = |file: &ExperimentFile| {
        let judged = analyze_among_others(file, 0.0)?.judged;
        Ok(judged.primaries().map(|metric| metric.tests.p_corrected).fold(1.0, f64::min))
    };
    let smallest = files.iter().map(smallest_p).collect::<Result<Vec<f64>, RunFileError>>()?;
    let corrected = fwit_stats::multiplicity::hochberg_adjust(&smallest)
        .map_err(|error| super::compare::stats_error_to_file_error(&error))?;
    files.iter().zip(corrected).map(|(file, p)| analyze_among_others(file, p)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::sequence::tests::random_order_experiment;
    use crate::experiment::{Experiment, compare_variants_with_first};

    #[test]
    fn combines_all_pairs_of_experiments_with_the_same_plan() {
        let first = random_order_experiment(1.1);
        let mut second = random_order_experiment(1.1);
        assert_eq!(combine_experiments(&[second.clone(), first.clone()]).unwrap().design.pairs, 10);
        second.started_at = "2027".into();
        second.periods.iter_mut().for_each(|period| period.run.id = "second".into());
        let all = combine_experiments(&[second.clone(), first.clone()]).unwrap();
        assert_eq!((all.design.pairs, all.periods.len()), (20, 40));
        assert!(all.periods.windows(2).all(|w| w[0].started_s < w[1].started_s));
        let compared = compare_variants_with_first(&all).unwrap();
        assert_eq!(compared.judged[0].primaries[0].tests.pairs, 20);
        assert!(Experiment::from_file(&all).is_ok());
        let again = combine_experiments(&[first.clone(), all.clone(), second.clone()]).unwrap();
        assert_eq!((again.design, again.periods), (all.design, all.periods));
        second.margins.p50 = 0.5;
        assert_eq!(
            combine_experiments(&[first.clone(), second.clone()]).unwrap_err().field,
            "design"
        );
        second.variants[0].name = "other".into();
        assert_eq!(combine_experiments(&[first, second]).unwrap_err().field, "arms");
        assert!(combine_experiments(&[]).is_err());
    }

    #[test]
    fn an_omitted_default_does_not_prevent_combining() {
        let new = crate::experiment::compare::tests::experiment_with_slowdown(1.2);
        let mut old = new.clone();
        old.periods.iter_mut().for_each(|period| period.run.id = "old".into());
        old.base.load.failover = None;
        assert_eq!(combine_experiments(&[old.clone(), new.clone()]).unwrap().design.pairs, 20);
        old.base.load.failover = Some(false);
        assert!(combine_experiments(&[old, new]).is_err());
    }

    #[test]
    fn no_variant_changes_the_duration() {
        let settings = settings_by_path(&fwit_plan::plan::preset_plan("quick").unwrap());
        assert!(
            settings.contains_key("load.entities") && !settings.contains_key("load.duration_s")
        );
    }

    #[test]
    fn variants_have_the_plans_of_the_runs() {
        let first = fwit_plan::plan::preset_plan("quick").unwrap();
        let mut second = first.clone().with_stickiness_toggled();
        second.load.clients = 7;
        let redeployed = Plan { name: "v2".into(), seed: first.seed + 1, ..first.clone() };
        assert_eq!(
            experiment_from_plans(&[("v1".into(), first.clone()), ("v2".into(), redeployed)]),
            None
        );
        let file = experiment_from_plans(&[("a".into(), first), ("b".into(), second)]).unwrap();
        assert_eq!(file.variants[1].changes.len(), 2, "{:?}", file.variants);
        let plan = &Experiment::from_file(&file).unwrap().variants[1].plan;
        assert!(plan.routing.stays_home() && plan.load.clients == 7);
    }
}

//! Combines several experiments with the same plan.

use fwit_plan::plan::ValidationProblem;
use fwit_plan::plan::serialization::PlanFile;

use super::format::ExperimentFile;
use super::model::MAX_PAIRS;

/// The name and plan of each variant, with defaults filled in, and without the plan's name and the
/// fields that the experiment sets itself.
fn normalized_variant_plans(file: &ExperimentFile) -> Vec<(&str, Option<PlanFile>)> {
    let plan = |variant| {
        let mut plan = file.variant_plan(variant)?.with_defaults();
        plan.load.warmup_s = 0.0;
        plan.load.duration_s = 0.0;
        Some(PlanFile { name: String::new(), seed: 0, ..plan })
    };
    file.variants.iter().map(|variant| (variant.name.as_str(), plan(variant))).collect()
}

/// Combines several experiments with the same plan into one, in the order of their starts. Verdicts
/// rest on e-values, as for pairs that were added later.
///
/// # Errors
/// If variants, plans, designs or margins differ, an order is balanced, there is no experiment, or
/// there are too many pairs in all.
pub fn combine_experiments(files: &[ExperimentFile]) -> Result<ExperimentFile, ValidationProblem> {
    let mut list: Vec<&ExperimentFile> = files.iter().collect();
    list.sort_by(|a, b| a.started_at.cmp(&b.started_at));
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
        let existing_pairs = all.design.pairs;
        if existing_pairs.saturating_add(b.pairs) > MAX_PAIRS {
            return problem("design.pairs", &format!("would be more than {MAX_PAIRS} in all"));
        }
        let offset_s = all.periods.last().map_or(0.0, |p| p.started_s + a.period_s);
        all.periods.extend(other.periods.iter().cloned().map(|mut period| {
            period.pair += existing_pairs;
            period.started_s += offset_s;
            period
        }));
        all.extended.push(existing_pairs);
        all.design.pairs = existing_pairs + b.pairs;
        all.design.order.extend(b.order.iter().cloned());
        all.finished_at.clone_from(&other.finished_at);
        all.problem = all.problem.or_else(|| other.problem.clone());
    }
    all.name = format!("{} ({} combined)", first.name, files.len());
    all.id = format!("{}-all{}", first.id, files.len());
    all.labels = fwit_run_file::labels::UserLabels::default();
    all.comparisons = Vec::new();
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::super::extend::tests::random_order_experiment;
    use super::super::{Experiment, compare_variants_with_first};
    use super::*;

    #[test]
    fn combines_all_pairs_of_experiments_with_the_same_plan() {
        let first = random_order_experiment(1.1);
        let mut second = random_order_experiment(1.1);
        second.started_at = "2027".into();
        let all = combine_experiments(&[second.clone(), first.clone()]).unwrap();
        assert_eq!((all.design.pairs, all.periods.len()), (20, 40));
        assert!(all.periods.windows(2).all(|w| w[0].started_s < w[1].started_s));
        let compared = compare_variants_with_first(&all).unwrap();
        assert_eq!(compared.comparisons[0].primaries[0].pairs, 20);
        assert!(Experiment::from_file(&all).is_ok());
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
        old.base.load.failover = None;
        assert_eq!(combine_experiments(&[old.clone(), new.clone()]).unwrap().design.pairs, 20);
        old.base.load.failover = Some(false);
        assert!(combine_experiments(&[old, new]).is_err());
    }
}

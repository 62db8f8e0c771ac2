//! Adds pairs to a finished experiment.

use fwit_plan::plan::ValidationProblem;

use super::format::ExperimentFile;
use super::model::MAX_PAIRS;

/// Returns the experiment with `extra_pairs` more pairs to run. Existing pairs are kept. From then
/// on its verdicts are based on e-values, which are valid at any time.
///
/// # Errors
/// If its order is not random, `extra_pairs` is 0, or there are too many pairs in total.
pub fn extend_experiment(
    file: &ExperimentFile,
    extra_pairs: u32,
) -> Result<ExperimentFile, ValidationProblem> {
    let problem = |message: String| Err(ValidationProblem::new("design.pairs", message));
    if !file.design.extendable {
        return problem(
            "can't be increased: this experiment uses a balanced order, so pairs added after \
             seeing the results can't be evaluated. Start a new experiment with a random order"
                .into(),
        );
    }
    let existing_pairs = file.design.pairs;
    if extra_pairs == 0 || existing_pairs.saturating_add(extra_pairs) > MAX_PAIRS {
        return problem(format!(
            "{existing_pairs} and {extra_pairs} more: add at least 1, up to {MAX_PAIRS} in total"
        ));
    }
    let mut file = file.clone();
    // The random order of the new pairs is drawn when the file is validated.
    file.design.order = Vec::new();
    file.design.pairs = existing_pairs + extra_pairs;
    file.extended.push(existing_pairs);
    file.ended = None;
    file.problem = None;
    Ok(file)
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::compare::tests::experiment_with_slowdown;
    use super::super::{Experiment, compare_variants_with_first};
    use super::*;

    pub(in crate::experiment) fn random_order_experiment(factor: f64) -> ExperimentFile {
        let mut file = experiment_with_slowdown(factor);
        file.design.extendable = true;
        file.design.order = Vec::new();
        let order = Experiment::from_file(&file).unwrap().file.design.order;
        file.design.order = order;
        file
    }

    #[test]
    fn extending_keeps_existing_pairs_and_draws_new_orders() {
        let file = random_order_experiment(1.3);
        let extended = extend_experiment(&file, 4).unwrap();
        assert_eq!((extended.design.pairs, &extended.extended[..]), (14, &[10][..]));
        let order = Experiment::from_file(&extended).unwrap().file.design.order;
        assert_eq!(order[..10], file.design.order[..]);
        assert_eq!(order.len(), 14);
        assert_eq!(extended.periods, file.periods);
        // Now p-values are not valid any more, and e-values are used.
        let m = &compare_variants_with_first(&extended).unwrap().comparisons[0].primaries[1];
        assert!(!m.p_valid && m.e.unwrap() > 100.0, "{m:?}");
        assert!(extend_experiment(&file, 0).is_err() && extend_experiment(&file, 191).is_err());
        let mut balanced = file;
        balanced.design.extendable = false;
        assert!(extend_experiment(&balanced, 4).unwrap_err().message.contains("balanced"));
        let m = &compare_variants_with_first(&balanced).unwrap().comparisons[0].primaries[1];
        assert!(m.p_valid && m.e.is_none());
    }
}

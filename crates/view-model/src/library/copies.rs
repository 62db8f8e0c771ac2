//! Recognizes copies of one measurement that differ in how much of it they have.

use std::cmp::{Ordering, Reverse};

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::format::RunFile;

/// Whether `run` has more or less than `other`, which has the same ID. A run from a link and a
/// recovered one are partial. `None` for different runs, and for two complete ones.
pub fn compare_run_copies(run: &RunFile, other: &RunFile) -> Option<Ordering> {
    let completeness =
        |run: &RunFile| (run.ended != RunEndReason::Recovered, Reverse(run.left_out.len()));
    let is_partial = |run| completeness(run) != (true, Reverse(0));
    (run.started_at == other.started_at && (is_partial(run) || is_partial(other)))
        .then(|| completeness(run).cmp(&completeness(other)))
}

/// Whether `experiment` has more or fewer periods than `other`, which has the same ID. `None` unless
/// one of them continues the other.
pub fn compare_experiment_copies(
    experiment: &ExperimentView,
    other: &ExperimentView,
) -> Option<Ordering> {
    let mut common = experiment.periods.iter().zip(&other.periods);
    let is_continuation = experiment.started_at == other.started_at
        && common.all(|(a, b)| (a.started_s, &a.values) == (b.started_s, &b.values));
    let length =
        |view: &ExperimentView| (view.periods.len(), view.ended == Some(RunEndReason::Completed));
    Some(length(experiment).cmp(&length(other))).filter(|order| is_continuation && order.is_ne())
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn a_complete_run_has_more_than_its_link_and_its_checkpoint() {
        let whole = sample_run_view("r", 1.0).file;
        let linked = RunFile { left_out: vec!["seconds".into()], ..whole.clone() };
        let recovered = RunFile { ended: RunEndReason::Recovered, ..whole.clone() };
        for part in [linked, recovered] {
            assert_eq!(compare_run_copies(&whole, &part), Some(Ordering::Greater));
            assert_eq!(compare_run_copies(&part, &whole), Some(Ordering::Less));
            assert_eq!(compare_run_copies(&part, &part), Some(Ordering::Equal));
            assert_eq!(
                compare_run_copies(&whole, &RunFile { started_at: "2030".into(), ..part }),
                None
            );
        }
        assert_eq!(compare_run_copies(&whole, &whole), None);
    }
}

//! What running an experiment has produced, before it is analyzed.

use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};

use super::format::PeriodRecord;
use super::model::Experiment;

/// The result of running an experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct ExperimentOutcome {
    /// Every period that ran to its end.
    pub periods: Vec<PeriodRecord>,
    /// Completed, or stopped early.
    pub ended: RunEndReason,
    /// The error that ended it early, if it was not stopped on request.
    pub error: Option<String>,
    /// The result of the cleanup after the last period, if the plan has one.
    pub cleanup: Option<CleanupResult>,
}

impl ExperimentOutcome {
    /// The outcome for a checkpoint, which is used if `cause` ends the experiment.
    pub fn interrupted(experiment: &Experiment, periods: &[PeriodRecord], cause: &str) -> Self {
        let cleans_up = experiment.plans().iter().any(|plan| plan.has_cleanup_or_teardown());
        ExperimentOutcome {
            periods: periods.to_vec(),
            ended: RunEndReason::Stopped,
            cleanup: cleans_up.then(|| CleanupResult::skipped(CleanupSkipReason::Interrupted)),
            error: Some(format!("{cause} before its end")),
        }
    }
}

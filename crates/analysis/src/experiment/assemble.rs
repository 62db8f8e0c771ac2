//! Builds periods from their runs, and an experiment file from its periods.

use std::collections::BTreeMap;

use fwit_run_file::RunFileError;
use fwit_run_file::checks::Check;
use fwit_run_file::format::RunFile;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::{CleanupResult, CleanupSkipReason};
use fwit_stats::sparse::SparseHistogram;

use super::format::{ExperimentFile, PeriodRecord};
use super::view::ExperimentView;
use super::{Experiment, analyze_experiment};

/// Identifies a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeriodId {
    /// Index of the pair.
    pub pair: usize,
    /// Attempt at this pair, from 1.
    pub attempt: u32,
    /// Index of the variant.
    pub variant: usize,
}

/// Creates a period from its run. `started_s` is relative to the start of the experiment. `leader`
/// contains the leader at the start and at the end of the period.
pub fn period_from_run(
    id: PeriodId,
    started_s: f64,
    leader: [Option<String>; 2],
    mut run: RunFile,
) -> PeriodRecord {
    strip_unused_run_data(&mut run);
    let number = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    let pair = number(id.pair);
    let variant = number(id.variant);
    PeriodRecord { pair, attempt: id.attempt, variant, started_s, leader, invalid: None, run }
}

/// Removes data that the analysis does not use, because an experiment's file has twenty or more
/// runs.
fn strip_unused_run_data(run: &mut RunFile) {
    for op in run.series.seconds.iter_mut().flat_map(|s| s.ops.values_mut()) {
        op.response = SparseHistogram::default();
    }
    run.environment.clear();
    // Checks are evaluated over all periods of a variant.
    run.checks = run.checks.iter().map(|check| Check::new(check.kind, &check.name)).collect();
}

/// Metadata of an experiment that the caller provides.
#[derive(Clone, Debug, Default)]
pub struct ExperimentMetadata {
    /// The experiment's id.
    pub id: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// Label and text.
    pub environment: Vec<(String, String)>,
    /// Results of a calibration before the start: label and text.
    pub calibration: Vec<(String, String)>,
}

/// The file and the view of a finished experiment.
///
/// # Errors
/// If a period can't be analyzed. This does not happen for periods that fwit itself ran.
pub fn assemble_experiment_result(
    experiment: &Experiment,
    outcome: ExperimentOutcome,
    metadata: ExperimentMetadata,
) -> Result<(ExperimentFile, ExperimentView), RunFileError> {
    let mut file = experiment.file.clone();
    file.id = metadata.id;
    file.started_at = metadata.started_at;
    file.finished_at = metadata.finished_at;
    file.environment = BTreeMap::from_iter(metadata.environment);
    file.calibration = BTreeMap::from_iter(metadata.calibration);
    file.ended = Some(outcome.ended);
    file.problem = outcome.error;
    file.periods = outcome.periods;
    file.cleanup = outcome.cleanup;
    file.set_required_version();
    let view = analyze_experiment(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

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

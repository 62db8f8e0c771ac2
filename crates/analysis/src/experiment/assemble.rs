//! Builds the file of a finished experiment from its periods.

use std::collections::BTreeMap;

use fwit_run_file::RunFileError;

use super::format::ExperimentFile;
use super::outcome::ExperimentOutcome;
use super::view::ExperimentView;
use super::{Experiment, analyze_experiment};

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

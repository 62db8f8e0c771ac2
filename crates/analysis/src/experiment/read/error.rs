//! Why a file can't be opened as an experiment.

use fwit_plan::plan::ValidationProblem;
use fwit_run_file::{MAX_RUN_FILE_BYTES, RunFileError};

/// Why a file can't be opened as an experiment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExperimentReadError {
    /// The file has another format.
    #[error("This is not a fwit experiment: {0}.")]
    NotAnExperiment(String),
    /// It was written by a newer fwit.
    #[error(
        "This experiment has version {found}; this fwit reads up to version {known}. Open it with \
         a newer fwit."
    )]
    TooNew {
        /// The file's version.
        found: u64,
        /// The newest version that this build supports.
        known: u32,
    },
    /// It is larger than anything fwit writes.
    #[error("This file is too large: more than {} MB unpacked.", MAX_RUN_FILE_BYTES / 1024 / 1024)]
    TooLarge,
    /// It is a damaged experiment.
    #[error("This experiment is damaged at {location}: {reason}.")]
    Broken {
        /// Where in the file the error is.
        location: String,
        reason: String,
    },
    /// It can't be run.
    #[error("{}", format_problems(.0))]
    Invalid(Vec<ValidationProblem>),
}

impl From<RunFileError> for ExperimentReadError {
    fn from(error: RunFileError) -> Self {
        match error {
            RunFileError::TooLarge => ExperimentReadError::TooLarge,
            RunFileError::Corrupt { location, message: reason } => {
                ExperimentReadError::Broken { location, reason }
            }
            other => ExperimentReadError::Broken {
                location: "a run in it".into(),
                reason: other.to_string(),
            },
        }
    }
}

fn format_problems(problems: &[ValidationProblem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

pub(super) fn broken(location: String, reason: &str) -> ExperimentReadError {
    ExperimentReadError::Broken { location, reason: reason.into() }
}

//! Parses JSON as an experiment file of a known version.

use fwit_plan::plan::spellings::WrittenFile;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::error::{ExperimentReadError, broken};
use crate::experiment::format::{EXPERIMENT_FORMAT_VERSION, ExperimentFile, FORMAT_NAME};

/// Bounds the text from a file that an error message repeats.
const MAX_QUOTED_CHARS: usize = 200;

/// Fields that all of fwit's files have.
#[derive(Deserialize)]
struct FileHeader {
    format: Option<Value>,
    version: Option<Value>,
    base: Option<IgnoredAny>,
    periods: Option<Vec<IgnoredAny>>,
}

impl FileHeader {
    /// A file with a `base` plan may omit its format.
    fn check_format(&self) -> Result<(), ExperimentReadError> {
        let reason = match self.format.as_ref().map(|format| format.as_str().unwrap_or("?")) {
            Some(FORMAT_NAME) => return Ok(()),
            None if self.base.is_some() => return Ok(()),
            Some(other) => format!("it calls itself “{}”", clip(other)),
            None => "it has no “format”".into(),
        };
        Err(ExperimentReadError::NotAnExperiment(reason))
    }

    fn check_version(&self) -> Result<(), ExperimentReadError> {
        match self.version.as_ref().map(Value::as_u64) {
            Some(Some(found)) if found > u64::from(EXPERIMENT_FORMAT_VERSION) => {
                Err(ExperimentReadError::TooNew { found, known: EXPERIMENT_FORMAT_VERSION })
            }
            None | Some(Some(1..)) => Ok(()),
            _ => Err(broken("version".into(), "it is not a version")),
        }
    }
}

pub(super) fn parse_experiment_json(
    bytes: &[u8],
    written: &mut WrittenFile,
) -> Result<ExperimentFile, ExperimentReadError> {
    let header: FileHeader = fwit_plan::json::parse_object(bytes)
        .map_err(|e| ExperimentReadError::NotAnExperiment(format!("it is not valid JSON: {e}")))?;
    header.check_format()?;
    header.check_version()?;
    // Only fwit writes results, and they may be large.
    if header.periods.is_none_or(|periods| periods.is_empty()) {
        return written.read_experiment().map_err(ExperimentReadError::Invalid);
    }
    fwit_plan::json::parse_json(bytes)
        .map_err(|e| ExperimentReadError::Broken { location: e.location, reason: clip(&e.message) })
}

fn clip(text: &str) -> String {
    text.chars().take(MAX_QUOTED_CHARS).collect()
}

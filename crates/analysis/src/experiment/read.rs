//! Reads an experiment file: untrusted bytes become an experiment, or an error that says what is
//! wrong.

use fwit_plan::plan::ValidationProblem;
use fwit_plan::plan::spellings::WrittenFile;
use fwit_run_file::format::{RUN_FORMAT_VERSION, RunFile};
use fwit_run_file::{
    MAX_RUN_FILE_BYTES, RunFileError, decompress_and_decode, upgrade_run, validation,
};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::format::{EXPERIMENT_FORMAT_VERSION, ExperimentFile, FORMAT_NAME};
use super::model::{Experiment, MAX_PAIRS, MAX_VARIANTS};
use super::view::ExperimentView;

/// Reads an experiment file, with or without results; gzip is unpacked.
pub fn read_experiment(bytes: &[u8]) -> Result<(ExperimentFile, Experiment), ExperimentReadError> {
    parse_and_validate(bytes, |file| match file.benchmark {
        Some(_) => Err(vec![ValidationProblem::new(
            "benchmark",
            "only `fwit ab --load` can run this experiment",
        )]),
        None => Experiment::from_file(file),
    })
}

fn parse_and_validate(
    bytes: &[u8],
    build_experiment: impl Fn(&ExperimentFile) -> Result<Experiment, Vec<ValidationProblem>>,
) -> Result<(ExperimentFile, Experiment), ExperimentReadError> {
    let bytes = decompress_and_decode(bytes)?;
    let mut written = WrittenFile::new(&bytes);
    let mut file = parse_experiment_json(&bytes, &mut written)?;
    // Each version has only added fields, whose defaults are right for older files.
    file.version = EXPERIMENT_FORMAT_VERSION;
    fwit_run_file::timestamp::convert_to_utc(&mut file.started_at);
    fwit_run_file::timestamp::convert_to_utc(&mut file.finished_at);
    let experiment = build_experiment(&file)
        .map_err(|problems| ExperimentReadError::Invalid(written.locate(problems)))?;
    validate_results(&file)?;
    upgrade_and_validate_runs(&mut file)?;
    Ok((file, experiment))
}

/// Reads an experiment file and computes its view.
pub fn read_and_analyze_experiment(
    bytes: &[u8],
) -> Result<(ExperimentFile, ExperimentView), ExperimentReadError> {
    let (mut file, _) = parse_and_validate(bytes, experiment_for_viewing)?;
    let view = super::analyze_experiment(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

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

fn broken(location: String, reason: &str) -> ExperimentReadError {
    ExperimentReadError::Broken { location, reason: reason.into() }
}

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

/// Parses JSON as an experiment file of a known version.
fn parse_experiment_json(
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

/// Earlier versions repeated up to this many pairs with an excluded period.
const MAX_REPEATED_PAIRS: u32 = MAX_PAIRS / 2;

/// Checks the labels and the list of periods, but not the periods' measurements.
fn validate_results(file: &ExperimentFile) -> Result<(), ExperimentReadError> {
    if file.periods.len() > (MAX_PAIRS + MAX_REPEATED_PAIRS) as usize * MAX_VARIANTS {
        return Err(broken("periods".into(), "there are more than any experiment has"));
    }
    if let Some(problem) = file.labels.exceeded_limit_message() {
        return Err(broken("labels".into(), problem.trim_end_matches('.')));
    }
    let mut last = f64::NEG_INFINITY;
    for (i, period) in file.periods.iter().enumerate() {
        let location = || format!("periods[{i}]");
        if period.variant as usize >= file.variants.len() || period.pair >= file.design.pairs {
            return Err(broken(location(), "this experiment has no such variant or pair"));
        }
        if !period.started_s.is_finite() || period.started_s <= last {
            return Err(broken(location(), "it does not start after the one before"));
        }
        last = period.started_s;
        if !has_known_format(&period.run) {
            return Err(broken(location(), "its run has a version that this fwit does not know"));
        }
    }
    Ok(())
}

fn upgrade_and_validate_runs(file: &mut ExperimentFile) -> Result<(), ExperimentReadError> {
    for (i, period) in file.periods.iter_mut().enumerate() {
        upgrade_run(&mut period.run);
        validation::validate_run(&period.run).map_err(|error| {
            broken(format!("periods[{i}].run.{}", error.location), &error.message)
        })?;
    }
    Ok(())
}

fn has_known_format(run: &RunFile) -> bool {
    const RUN_FORMAT_NAME: &str = "fwit-run";
    run.format == RUN_FORMAT_NAME && run.version <= RUN_FORMAT_VERSION
}

/// Like `Experiment::from_file`, but accepts an experiment that was already run even if sending
/// load to its nodes' addresses is no longer allowed.
fn experiment_for_viewing(file: &ExperimentFile) -> Result<Experiment, Vec<ValidationProblem>> {
    let read = Experiment::from_file(file).or_else(|problems| {
        Experiment::from_file(&with_consent(file).ok_or_else(|| problems.clone())?)
            .map_err(|_| problems)
    });
    match read {
        Err(problems) if !file.periods.is_empty() && problems.iter().all(is_about_nodes) => {
            let mut with_placeholder_nodes = file.clone();
            for (i, node) in with_placeholder_nodes.base.cluster.nodes.iter_mut().enumerate() {
                node.url = format!("http://node-{i}.invalid");
                node.extra_addresses.clear();
            }
            Experiment::from_file(&with_placeholder_nodes).map_err(|_| problems)
        }
        read => read,
    }
}

/// A problem states its place only as a path in the file.
fn is_about_nodes(problem: &ValidationProblem) -> bool {
    problem.field.starts_with("base.cluster.nodes")
}

/// Viewing sends nothing, so results open even if their plan would now need consent. `None` unless
/// the file has results.
fn with_consent(file: &ExperimentFile) -> Option<ExperimentFile> {
    let mut file = (!file.periods.is_empty()).then(|| file.clone())?;
    for operation in file.base.cluster.custom.iter_mut().flat_map(|custom| &mut custom.operations) {
        operation.changes_listed_records = true;
    }
    for (path, value) in file.variants.iter_mut().flat_map(|variant| &mut variant.changes) {
        let Some(rest) = "cluster.custom.operations".strip_prefix(path.as_str()) else { continue };
        let operations = value.pointer_mut(&rest.replace('.', "/")).and_then(Value::as_array_mut);
        for operation in operations.into_iter().flatten().filter_map(Value::as_object_mut) {
            operation.insert("changes_listed_records".into(), true.into());
        }
    }
    Some(file)
}

#[cfg(test)]
mod tests {
    use super::super::compare::tests::experiment_with_slowdown;
    use super::*;

    #[test]
    fn experiment_file_round_trips() {
        let file = experiment_with_slowdown(1.1);
        let json = serde_json::to_vec(&file).unwrap();
        let (mut again, view) = read_and_analyze_experiment(&json).unwrap();
        assert!(again.comparisons == view.comparisons && view.comparisons != Default::default());
        let written = serde_json::to_vec(&again).unwrap();
        assert!(
            serde_json::to_vec(&read_and_analyze_experiment(&written).unwrap().0).unwrap()
                == written
        );
        again.comparisons = Default::default();
        assert!(again == file);
        // The file has twenty runs with two operations.
        assert!(json.len() < 1_000_000, "{}", json.len());
    }

    #[test]
    fn rejects_malformed_files() {
        let json = serde_json::to_string(&experiment_with_slowdown(1.0)).unwrap();
        for cut in (0..json.len()).step_by(json.len() / 40) {
            assert!(read_experiment(&json.as_bytes()[..cut]).is_err());
        }
        let change = |from: &str, to: &str| {
            assert!(json.contains(from), "{from}");
            read_experiment(json.replacen(from, to, 1).as_bytes()).unwrap_err()
        };
        assert!(matches!(
            change("\"version\":7", "\"version\":9"),
            ExperimentReadError::TooNew { found: 9, .. }
        ));
        assert!(matches!(
            change("fwit-experiment", "fwit-plan"),
            ExperimentReadError::NotAnExperiment(_)
        ));
        assert!(matches!(change("\"pairs\":10", "\"pairs\":1"), ExperimentReadError::Invalid(_)));
        assert!(matches!(change("\"pair\":9", "\"pair\":10"), ExperimentReadError::Broken { .. }));
        assert!(matches!(
            change("\"started_s\":11.0", "\"started_s\":-1.0"),
            ExperimentReadError::Broken { .. }
        ));
        assert!(matches!(
            change("\"id\":\"\"", "\"idd\":\"\""),
            ExperimentReadError::Broken { .. }
        ));
        let mut broken = experiment_with_slowdown(1.0);
        broken.periods[3].run.latency[0].hist =
            fwit_run_file::latencies::EncodedHistogram::default();
        let error = read_and_analyze_experiment(&serde_json::to_vec(&broken).unwrap()).unwrap_err();
        assert!(matches!(error, ExperimentReadError::Broken { .. }), "{error:?}");
    }
}

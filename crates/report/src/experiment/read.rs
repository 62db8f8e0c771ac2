//! Reads an experiment file: untrusted bytes become an experiment, or an error that says what is
//! wrong.

use serde::Deserialize;
use serde_json::Value;

use super::model::{Experiment, PAIRS_MAX, VARIANTS_MAX};
use super::view::ExperimentView;
use super::wire::{ExperimentFile, VERSION};
use fwit_model::plan::Problem;
use fwit_run::plausible;
use fwit_run::upgrade;
use fwit_run::{FILE_MAX, RunError, unpacked};

/// Earlier versions repeated up to this many pairs with an excluded period.
const REPEATS_MAX: u32 = PAIRS_MAX / 2;

/// Why a file can't be opened as an experiment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExperimentError {
    /// It is something else.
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
        /// The newest this program knows.
        known: u32,
    },
    /// It is larger than anything fwit writes.
    #[error("This file is too large: more than {} MB unpacked.", FILE_MAX / 1024 / 1024)]
    TooLarge,
    /// It is a damaged experiment.
    #[error("This experiment is damaged at {place}: {what}.")]
    Broken {
        /// Where.
        place: String,
        what: String,
    },
    /// It can't be run.
    #[error("{}", list(.0))]
    Invalid(Vec<Problem>),
}

impl From<RunError> for ExperimentError {
    fn from(error: RunError) -> Self {
        match error {
            RunError::TooLarge => ExperimentError::TooLarge,
            RunError::Broken { place, what } => ExperimentError::Broken { place, what },
            other => {
                ExperimentError::Broken { place: "a run in it".into(), what: other.to_string() }
            }
        }
    }
}

fn list(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Fields that all of fwit's files have.
#[derive(Deserialize)]
struct Head {
    format: Option<Value>,
    version: Option<Value>,
}

/// Reads an experiment file, with or without results; gzip is unpacked.
pub fn read(bytes: &[u8]) -> Result<(ExperimentFile, Experiment), ExperimentError> {
    checked(bytes, |file| match file.benchmark {
        Some(_) => {
            Err(vec![Problem::new("benchmark", "only `fwit ab --load` can run this experiment")])
        }
        None => Experiment::from_file(file),
    })
}

/// As `Experiment::from_file`, but experiments that were already run can be opened even if load to
/// their nodes' addresses is no longer allowed.
fn from_carried_out(file: &ExperimentFile) -> Result<Experiment, Vec<Problem>> {
    let read = Experiment::from_file(file);
    let of_nodes = |problem: &Problem| problem.field.starts_with("base.cluster.nodes");
    match read {
        Err(problems) if !file.periods.is_empty() && problems.iter().all(of_nodes) => {
            let mut elsewhere = file.clone();
            for (i, node) in elsewhere.base.cluster.nodes.iter_mut().enumerate() {
                node.url = format!("http://node-{i}.invalid");
                node.extra_addresses.clear();
            }
            Experiment::from_file(&elsewhere).map_err(|_| problems)
        }
        read => read,
    }
}

fn checked(
    bytes: &[u8],
    experiment_of: impl Fn(&ExperimentFile) -> Result<Experiment, Vec<Problem>>,
) -> Result<(ExperimentFile, Experiment), ExperimentError> {
    let mut file = read_json(&unpacked(bytes)?)?;
    // Version 3 adds fields. Their defaults are right for older files: orders are balanced, and no
    // pairs were added.
    file.set_required_version();
    fwit_run::moment::convert_to_utc(&mut file.started_at);
    fwit_run::moment::convert_to_utc(&mut file.finished_at);
    let experiment = experiment_of(&file).map_err(ExperimentError::Invalid)?;
    let broken = |place: String, what: &str| ExperimentError::Broken { place, what: what.into() };
    if file.periods.len() > (PAIRS_MAX + REPEATS_MAX) as usize * VARIANTS_MAX {
        return Err(broken("periods".into(), "there are more than any experiment has"));
    }
    if let Some(problem) = file.labels.problem() {
        return Err(broken("labels".into(), problem.trim_end_matches('.')));
    }
    let mut last = f64::NEG_INFINITY;
    for (i, period) in file.periods.iter().enumerate() {
        let place = || format!("periods[{i}]");
        if period.variant as usize >= file.variants.len() || period.pair >= file.design.pairs {
            return Err(broken(place(), "this experiment has no such variant or pair"));
        }
        if !period.started_s.is_finite() || period.started_s <= last {
            return Err(broken(place(), "it does not start after the one before"));
        }
        last = period.started_s;
        if period.run.format != "fwit-run" || period.run.version > fwit_run::wire::VERSION {
            return Err(broken(place(), "its run has a version that this fwit does not know"));
        }
    }
    for (i, period) in file.periods.iter_mut().enumerate() {
        upgrade(&mut period.run);
        plausible::check(&period.run)
            .map_err(|wrong| broken(format!("periods[{i}].run.{}", wrong.place), &wrong.what))?;
    }
    Ok((file, experiment))
}

fn read_json(bytes: &[u8]) -> Result<ExperimentFile, ExperimentError> {
    let clip = |text: String| text.chars().take(200).collect::<String>();
    let head: Head = fwit_model::json::read_file(bytes)
        .map_err(|e| ExperimentError::NotAnExperiment(format!("it is not valid JSON: {e}")))?;
    match head.format.as_ref().map(|f| f.as_str().unwrap_or("?")) {
        Some("fwit-experiment") => {}
        Some(other) => {
            return Err(ExperimentError::NotAnExperiment(format!(
                "it calls itself “{}”",
                clip(other.into())
            )));
        }
        None => return Err(ExperimentError::NotAnExperiment("it has no “format”".into())),
    }
    match head.version.as_ref().map(Value::as_u64) {
        Some(Some(v)) if v > u64::from(VERSION) => {
            return Err(ExperimentError::TooNew { found: v, known: VERSION });
        }
        None | Some(Some(1..)) => {}
        _ => {
            return Err(ExperimentError::Broken {
                place: "version".into(),
                what: "it is not a version".into(),
            });
        }
    }
    fwit_model::json::read(bytes)
        .map_err(|e| ExperimentError::Broken { place: e.place, what: clip(e.what) })
}

/// Reads an experiment file and computes its view.
pub fn open(bytes: &[u8]) -> Result<(ExperimentFile, ExperimentView), ExperimentError> {
    let (mut file, _) = checked(bytes, from_carried_out)?;
    let view = super::analyze(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

#[cfg(test)]
mod tests {
    use super::super::compare::tests::experiment;
    use super::*;

    #[test]
    fn what_is_written_opens_again() {
        let file = experiment(1.1);
        let json = serde_json::to_vec(&file).unwrap();
        let (mut again, view) = open(&json).unwrap();
        assert!(again.comparisons == view.comparisons && view.comparisons.len() == 1);
        let written = serde_json::to_vec(&again).unwrap();
        assert!(serde_json::to_vec(&open(&written).unwrap().0).unwrap() == written);
        again.comparisons.clear();
        assert!(again == file);
        // The file has twenty runs with two operations.
        assert!(json.len() < 1_000_000, "{}", json.len());
    }

    #[test]
    fn hostile_files_give_errors() {
        let json = serde_json::to_string(&experiment(1.0)).unwrap();
        for cut in (0..json.len()).step_by(json.len() / 40) {
            assert!(read(&json.as_bytes()[..cut]).is_err());
        }
        let change = |from: &str, to: &str| {
            assert!(json.contains(from), "{from}");
            read(json.replacen(from, to, 1).as_bytes()).unwrap_err()
        };
        assert!(matches!(
            change("\"version\":3", "\"version\":9"),
            ExperimentError::TooNew { found: 9, .. }
        ));
        assert!(matches!(
            change("fwit-experiment", "fwit-plan"),
            ExperimentError::NotAnExperiment(_)
        ));
        assert!(matches!(change("\"pairs\":10", "\"pairs\":1"), ExperimentError::Invalid(_)));
        assert!(matches!(change("\"pair\":9", "\"pair\":10"), ExperimentError::Broken { .. }));
        assert!(matches!(
            change("\"started_s\":11.0", "\"started_s\":-1.0"),
            ExperimentError::Broken { .. }
        ));
        assert!(matches!(change("\"id\":\"\"", "\"idd\":\"\""), ExperimentError::Broken { .. }));
        let mut broken = experiment(1.0);
        broken.periods[3].run.latency[0].hist = fwit_run::latencies::Latencies::default();
        let error = open(&serde_json::to_vec(&broken).unwrap()).unwrap_err();
        assert!(matches!(error, ExperimentError::Broken { .. }), "{error:?}");
    }
}

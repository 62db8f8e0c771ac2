//! Reads an experiment file: untrusted bytes become an experiment, or an error that says what is
//! wrong.

mod error;
mod parse;
mod results;
mod viewing;

use fwit_plan::plan::ValidationProblem;
use fwit_plan::plan::spellings::WrittenFile;
use fwit_run_file::decompress_and_decode;

pub use self::error::ExperimentReadError;
use self::parse::parse_experiment_json;
use self::results::{upgrade_and_validate_runs, validate_results};
use self::viewing::experiment_for_viewing;
use super::format::ExperimentFile;
use super::model::Experiment;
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
    // Version 3 adds fields. Their defaults are right for older files: orders are balanced, and no
    // pairs were added.
    file.set_required_version();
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

#[cfg(test)]
mod tests {
    use super::super::compare::tests::experiment_with_slowdown;
    use super::*;

    #[test]
    fn experiment_file_round_trips() {
        let file = experiment_with_slowdown(1.1);
        let json = serde_json::to_vec(&file).unwrap();
        let (mut again, view) = read_and_analyze_experiment(&json).unwrap();
        assert!(again.comparisons == view.comparisons && view.comparisons.len() == 1);
        let written = serde_json::to_vec(&again).unwrap();
        assert!(
            serde_json::to_vec(&read_and_analyze_experiment(&written).unwrap().0).unwrap()
                == written
        );
        again.comparisons.clear();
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
            change("\"version\":3", "\"version\":9"),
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

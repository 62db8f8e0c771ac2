//! Opens the file of a run or an experiment.

use fwit_analysis::experiment::{ExperimentReadError, read_and_analyze_experiment};
use fwit_analysis::run::read_run_with_view;
use fwit_plan::json::to_compact_string;
use fwit_run_file::RunFileError;
use fwit_worker_protocol::{OpenedExperiment, OpenedItem, OpenedRun, RunKey};

use super::run_comparisons::RunComparisonQueue;

/// Reads a run's or an experiment's file. If it is neither, the error says why it is not a run.
pub(super) fn open_saved_file(
    comparisons: &RunComparisonQueue,
    bytes: &[u8],
) -> Result<OpenedItem, String> {
    let not_a_run = match read_run_with_view(bytes) {
        Ok((file, view)) => {
            let opened = OpenedRun::new(to_compact_string(&file), view);
            comparisons.cache_per_second_latencies(RunKey::from_run(&opened), &file);
            return Ok(OpenedItem::Run(Box::new(opened)));
        }
        Err(error @ RunFileError::NotARun(_)) => error,
        Err(error) => return Err(error.to_string()),
    };
    match read_and_analyze_experiment(bytes) {
        Ok((file, view)) => {
            let json = to_compact_string(&file);
            Ok(OpenedItem::Experiment(Box::new(OpenedExperiment { json, view })))
        }
        Err(ExperimentReadError::NotAnExperiment(_)) => Err(not_a_run.to_string()),
        Err(error) => Err(error.to_string()),
    }
}

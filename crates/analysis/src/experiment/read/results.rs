//! Checks that the results in an experiment's file are intact.

use fwit_run_file::format::{RUN_FORMAT_VERSION, RunFile};
use fwit_run_file::{upgrade_run, validation};

use super::error::{ExperimentReadError, broken};
use crate::experiment::format::ExperimentFile;
use crate::experiment::model::{MAX_PAIRS, MAX_VARIANTS};

/// Earlier versions repeated up to this many pairs with an excluded period.
const MAX_REPEATED_PAIRS: u32 = MAX_PAIRS / 2;

/// Checks the labels and the list of periods, but not the periods' measurements.
pub(super) fn validate_results(file: &ExperimentFile) -> Result<(), ExperimentReadError> {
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

pub(super) fn upgrade_and_validate_runs(
    file: &mut ExperimentFile,
) -> Result<(), ExperimentReadError> {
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

//! Makes periods from their runs, and an experiment's file from its periods.

use std::collections::BTreeMap;

use fwit_run::RunError;
use fwit_run::checks::Check;
use fwit_run::wire::RunFile;
use fwit_stats::sparse::Sparse;

use super::view::ExperimentView;
use super::wire::{ExperimentFile, PeriodFile};
use super::{Carried, Experiment, analyze};

/// Identifies a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Which {
    /// Index of the pair.
    pub pair: usize,
    /// Attempt at this pair, from 1.
    pub attempt: u32,
    /// Index of the variant.
    pub variant: usize,
}

/// Creates a period from its run. `started_s` is its start, s since the experiment's start;
/// `leader` are the leaders at its start and at its end.
pub fn of_run(
    which: Which,
    started_s: f64,
    leader: [Option<String>; 2],
    mut run: RunFile,
) -> PeriodFile {
    slim(&mut run);
    let number = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    let (pair, variant) = (number(which.pair), number(which.variant));
    PeriodFile { pair, attempt: which.attempt, variant, started_s, leader, invalid: None, run }
}

/// Removes data that the analysis does not use, because an experiment's file has twenty or more
/// runs.
fn slim(run: &mut RunFile) {
    for op in run.series.seconds.iter_mut().flat_map(|s| s.ops.values_mut()) {
        op.response = Sparse::default();
    }
    run.environment.clear();
    // Checks are evaluated over all periods of a variant.
    run.checks = run.checks.iter().map(|check| Check::new(check.kind, &check.name)).collect();
}

/// Data of an experiment that only the page has.
#[derive(Clone, Debug, Default)]
pub struct About {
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
/// If a period can't be analyzed. This does not happen for periods that this program ran.
pub fn finish(
    experiment: &Experiment,
    carried: Carried,
    about: About,
) -> Result<(ExperimentFile, ExperimentView), RunError> {
    let mut file = experiment.file.clone();
    (file.id, file.started_at, file.finished_at) = (about.id, about.started_at, about.finished_at);
    file.environment = BTreeMap::from_iter(about.environment);
    file.calibration = BTreeMap::from_iter(about.calibration);
    (file.ended, file.trouble, file.periods) =
        (Some(carried.ended), carried.trouble, carried.periods);
    let view = analyze(&file)?;
    file.comparisons.clone_from(&view.comparisons);
    Ok((file, view))
}

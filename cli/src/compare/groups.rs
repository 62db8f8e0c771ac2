//! Arranges opened runs in the groups that are compared.

use std::path::PathBuf;

use fwit_analysis::grouping::{Grouping, GroupingChoice};

use crate::files::LoadedRun;
use crate::reorder::take_in_order;

pub fn group_runs(runs: &[LoadedRun], choice: &GroupingChoice) -> Grouping {
    let (views, paths): (Vec<_>, Vec<_>) =
        runs.iter().map(|run| (&run.view, run.source_name.clone())).unzip();
    Grouping::new(&views, &paths, choice)
}

/// Only the user's own order of several `paths` says which run is the baseline.
pub fn with_baseline_first(
    runs: Vec<LoadedRun>,
    paths: &[PathBuf],
    choice: &GroupingChoice,
) -> Vec<LoadedRun> {
    if paths.len() != 1 {
        return runs;
    }
    match group_runs(&runs, choice).order_by_names() {
        Some(order) => take_in_order(runs, &order),
        None => runs,
    }
}

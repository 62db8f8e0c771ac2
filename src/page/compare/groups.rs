//! Groups opened runs, by their settings and by the paths that they were opened from.

use std::sync::Arc;

use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_worker_protocol::OpenedRun;

use crate::page::state::file_path;

pub fn group_runs(runs: &[Arc<OpenedRun>], choice: &GroupingChoice) -> Grouping {
    let (views, paths): (Vec<_>, Vec<_>) =
        runs.iter().map(|run| (&run.view, file_path(&run.view.file))).unzip();
    Grouping::new(&views, &paths, choice)
}

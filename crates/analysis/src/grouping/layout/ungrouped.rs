//! The runs that are not compared in groups.

use fwit_run_file::checks::CheckStatus;

use crate::grouping::dimensions::describe_load;
use crate::run::view::{RunView, StatsRow};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListReason {
    /// All files have the same run.
    OneRun,
    DifferentLoads,
    NoGrid,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunList {
    pub reason: ListReason,
    /// One that would group most of the runs.
    pub pattern: Option<String>,
}

/// A run that is shown by itself, with its own figures.
#[derive(Clone, Debug, PartialEq)]
pub struct RunApart {
    pub label: String,
    /// Empty if its file does not state it.
    pub load: String,
    pub total: StatsRow,
    pub has_failed_check: bool,
}

impl RunApart {
    pub fn new(label: String, run: &RunView) -> RunApart {
        let has_failed_check =
            run.file.checks.iter().any(|check| check.status == CheckStatus::Failed);
        RunApart { label, load: describe_load(run), total: run.total.clone(), has_failed_check }
    }
}

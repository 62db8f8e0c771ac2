//! What a file can contain, ready to be shown.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::RunView;
use fwit_plan::plan::Plan;
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;

use crate::terminal;

/// One item in an opened file.
#[derive(Debug)]
pub enum OpenedItem {
    /// A run of fwit or another tool.
    Run(Box<LoadedRun>),
    Experiment(Box<LoadedExperiment>),
    Plan(Box<Plan>),
}

/// An experiment and its analysis.
#[derive(Debug)]
pub struct LoadedExperiment {
    pub file: ExperimentFile,
    pub view: ExperimentView,
}

/// A run and its view.
#[derive(Debug)]
pub struct LoadedRun {
    /// Name of the file that it came from.
    pub source_name: String,
    pub file: RunFile,
    pub view: RunView,
}

impl LoadedRun {
    /// Computes the view of a run.
    pub fn new(source_name: &str, file: RunFile) -> LoadedRun {
        let view = summary::build_run_view(&file);
        LoadedRun { source_name: source_name.to_string(), file, view }
    }

    /// Which part of its file is missing from an imported run.
    pub fn unread_data(&self) -> Option<&String> {
        self.file.environment.get(UNREAD_DATA)
    }

    /// For an output format that has no place for [`LoadedRun::unread_data`].
    pub fn warn_of_unread_data(&self) {
        if let Some(loss) = self.unread_data() {
            terminal::print_stderr_line(&format!("{}: {loss}", self.source_name));
        }
    }
}

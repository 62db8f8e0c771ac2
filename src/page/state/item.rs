//! An item of the library: an opened run or experiment.

use std::cmp::Ordering;
use std::sync::Arc;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_run_file::format::RunFile;
use fwit_run_file::relabel::is_same_run_ignoring_labels;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::copies::{compare_experiment_copies, compare_run_copies};
use fwit_view_model::library::edit::EditableFields;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::{OpenedExperiment, OpenedItem, OpenedRun};

#[derive(Clone)]
pub enum LibraryItem {
    Run(Arc<OpenedRun>),
    Experiment(Arc<OpenedExperiment>),
}

impl TryFrom<OpenedItem> for LibraryItem {
    type Error = String;

    fn try_from(item: OpenedItem) -> Result<LibraryItem, String> {
        match item {
            OpenedItem::Run(run) => Ok(LibraryItem::Run(Arc::from(run))),
            OpenedItem::Experiment(experiment) => {
                Ok(LibraryItem::Experiment(Arc::from(experiment)))
            }
            OpenedItem::Part(_) => Err("This is only a part of a run.".into()),
            OpenedItem::Plan(_) => Err("This is a plan, and not a run.".into()),
        }
    }
}

impl LibraryItem {
    pub fn id(&self) -> &str {
        match self {
            LibraryItem::Run(run) => &run.view.file.id,
            LibraryItem::Experiment(experiment) => &experiment.view.id,
        }
    }

    /// Returns the JSON text of the item's file.
    pub fn file_json(&self) -> &str {
        match self {
            LibraryItem::Run(run) => &run.json,
            LibraryItem::Experiment(experiment) => &experiment.json,
        }
    }

    /// Whether it has more or less of a measurement than `other`, which has the same id. `None` if
    /// they are different measurements.
    pub fn compare_with_copy(&self, other: &LibraryItem) -> Option<Ordering> {
        match (self, other) {
            _ if is_same_run_ignoring_labels(self.file_json(), other.file_json()) => {
                Some(Ordering::Equal)
            }
            (Self::Run(run), Self::Run(other)) => {
                compare_run_copies(&run.view.file, &other.view.file)
            }
            (Self::Experiment(own), Self::Experiment(other)) => {
                compare_experiment_copies(&own.view, &other.view)
            }
            _ => None,
        }
    }

    /// Returns the item's summary card for the list.
    pub fn summary_card(&self) -> LibraryCard {
        match self {
            LibraryItem::Run(run) => LibraryCard::from_run(&run.view, run.json.len() as u64),
            LibraryItem::Experiment(experiment) => {
                LibraryCard::from_experiment(&experiment.view, experiment.json.len() as u64)
            }
        }
    }

    /// Returns the route that shows the item.
    pub fn route(&self) -> Route {
        match self {
            LibraryItem::Run(run) => Route::Result(run.view.file.id.clone()),
            LibraryItem::Experiment(experiment) => {
                Route::Experiment(Some(experiment.view.id.clone()))
            }
        }
    }

    /// Returns the item with these fields. `json` is the file that already has them.
    pub fn with_fields(self, json: String, fields: EditableFields) -> LibraryItem {
        let EditableFields { name, labels, test, edited } = fields;
        let test = Some(test);
        match self {
            LibraryItem::Run(run) => {
                let mut view = run.view.clone();
                view.file = RunFile { name, labels, edited, test, ..view.file };
                LibraryItem::Run(Arc::new(OpenedRun::new(json, view)))
            }
            LibraryItem::Experiment(experiment) => {
                let view = ExperimentView { name, labels, edited, test, ..experiment.view.clone() };
                LibraryItem::Experiment(Arc::new(OpenedExperiment { json, view }))
            }
        }
    }

    /// Returns the item with another id; `json` is its file with that id.
    pub fn with_id(self, id: &str, json: String) -> LibraryItem {
        match self {
            LibraryItem::Run(run) => {
                let mut view = run.view.clone();
                view.file.id = id.to_string();
                LibraryItem::Run(Arc::new(OpenedRun::new(json, view)))
            }
            LibraryItem::Experiment(experiment) => {
                let mut view = experiment.view.clone();
                view.id = id.to_string();
                LibraryItem::Experiment(Arc::new(OpenedExperiment { json, view }))
            }
        }
    }
}

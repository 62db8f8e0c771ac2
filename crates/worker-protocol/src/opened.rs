//! What a worker has read from a file, ready for the page to show.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::RunView;
use serde::{Deserialize, Serialize};

/// An item of a file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OpenedItem {
    /// A run of fwit or another tool.
    Run(Box<OpenedRun>),
    Experiment(Box<OpenedExperiment>),
    /// The text of a plan.
    Plan(String),
    /// The file of a part of a run, for [`crate::JoinParts`].
    Part(String),
}

/// A run: its file and its view.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OpenedRun {
    /// The run file, JSON text.
    pub json: String,
    /// Hash of the file. It is computed once, mostly in a worker, because files have megabytes.
    content_hash: u64,
    pub view: RunView,
}

impl OpenedRun {
    pub fn new(json: String, view: RunView) -> OpenedRun {
        let mut hash = DefaultHasher::new();
        json.hash(&mut hash);
        OpenedRun { json, content_hash: hash.finish(), view }
    }
}

/// Identifies a run and the state of its file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunKey {
    pub id: String,
    /// A hash of its file.
    pub content_hash: u64,
}

impl RunKey {
    pub fn from_run(run: &OpenedRun) -> RunKey {
        RunKey { id: run.view.file.id.clone(), content_hash: run.content_hash }
    }
}

/// An experiment: its file and its view.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OpenedExperiment {
    /// The experiment file, JSON text.
    pub json: String,
    pub view: ExperimentView,
}

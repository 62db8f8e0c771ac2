//! The caveats that a run's file states about itself.

use std::collections::BTreeMap;

use fwit_run_file::format::RunFile;
use fwit_run_file::warning::RunWarning;
use serde::{Deserialize, Serialize};

use super::caveat::Cause;
use crate::run::silent_nodes::SilentNodes;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileCaveat {
    /// All with this cause. A file stores them only as text.
    Warnings(Cause, Vec<String>),
    /// The same for the problems of the timing, of which only the first few are quoted.
    TimingProblems(Vec<String>),
    SilentNodes(SilentNodes),
}

impl FileCaveat {
    /// Of the warnings that have a caveat of their own.
    pub fn from_warnings(file: &RunFile) -> Vec<FileCaveat> {
        let mut texts = BTreeMap::<Cause, Vec<String>>::new();
        for RunWarning { kind, text, .. } in &file.health.warnings {
            let Some(cause) = Cause::from_warning(*kind) else { continue };
            texts.entry(cause).or_default().push(text.clone());
        }
        texts.into_iter().map(|(cause, texts)| FileCaveat::Warnings(cause, texts)).collect()
    }

    /// What a comparison repeats from each run or period, because it does not show their results.
    pub fn from_compared_run(file: &RunFile, nodes: &SilentNodes) -> Vec<FileCaveat> {
        let mut caveats = FileCaveat::from_warnings(file);
        let parts = file.describe_incomplete_parts();
        caveats.extend(parts.map(|text| FileCaveat::Warnings(Cause::UnsentLoad, vec![text])));
        if nodes.has_unresponsive() || nodes.has_lost() {
            caveats.push(FileCaveat::SilentNodes(nodes.clone()));
        }
        caveats
    }

    pub fn cause(&self) -> Cause {
        match self {
            FileCaveat::Warnings(cause, _) => *cause,
            FileCaveat::TimingProblems(_) => Cause::Timing,
            FileCaveat::SilentNodes(_) => Cause::SilentNodes,
        }
    }
}

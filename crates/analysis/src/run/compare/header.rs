//! Identifies a run in a comparison.

use serde::Serialize;

use crate::run::view::RunView;

/// Identifies and describes a run in a comparison.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ComparedRunHeader {
    /// `A`, `B` …, or the user's name for it.
    pub label: String,
    pub id: String,
    pub name: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// Length of the measured window, s.
    pub measured_s: f64,
    /// `wire`, `page clock`, or a mix; `simulated`.
    pub time_source: String,
    /// Whether it ran on a simulated cluster.
    pub simulated: bool,
    /// Whether it comes from another tool.
    pub foreign: bool,
    /// Whether the load was sent without a browser.
    pub native: bool,
}

impl ComparedRunHeader {
    pub(super) fn new(run: &RunView, label: String) -> ComparedRunHeader {
        ComparedRunHeader {
            label,
            id: run.file.id.clone(),
            name: run.file.name.clone(),
            started_at: run.file.started_at.clone(),
            measured_s: run.file.window.measured_s,
            time_source: match &run.file.source {
                Some(source) => source.tool.clone(),
                None if run.is_simulated() => "simulated".into(),
                None => run.file.time_sources.label(),
            },
            simulated: run.is_simulated(),
            foreign: run.file.source.is_some(),
            native: run.is_native(),
        }
    }
}

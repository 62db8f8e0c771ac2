//! Events of a run: faults, notes and changes of the load, for files and views.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TimelineEventKind {
    /// A fault, even if injecting it failed.
    Fault,
    /// A note of the user.
    Note,
    /// The load was changed.
    Level,
}

/// Something that was done or noted during a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TimelineEvent {
    /// Since the start, s.
    pub at_s: f64,
    /// Its end, s since the start; for a single moment, the same as `at_s`.
    pub until_s: f64,
    pub kind: TimelineEventKind,
    #[serde(rename = "words")]
    pub description: String,
}

/// The current phase of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LiveRunPhase {
    /// Connections open, subscribers connect.
    #[default]
    Starting,
    /// The load has started, but is not in the results yet.
    Warmup,
    /// The measured part of the load.
    Measuring,
    /// No new requests are sent. The run waits for requests in flight and for the last events.
    Draining,
}

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunEndReason {
    /// It ran for its full duration.
    Completed,
    /// Stop was pressed. The results until then are kept.
    Stopped,
    /// The page was closed or crashed, and the run was recovered.
    Recovered,
}

//! What was done or noted during a run, with its time.

use serde::{Deserialize, Serialize};

pub use crate::lifecycle::{LiveRunPhase, RunEndReason};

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

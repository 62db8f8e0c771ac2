//! How far a run has come.

use serde::{Deserialize, Serialize};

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

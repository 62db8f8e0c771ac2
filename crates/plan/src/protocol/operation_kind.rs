//! The kinds of operations.

use serde::{Deserialize, Serialize};

/// Whether an operation reads or writes. Comparisons group by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    /// Changes nothing; a follower may serve it.
    Read,
    /// Goes through the leader.
    Write,
    /// Sends an event; goes through the leader.
    Publish,
}

//! The result of checking whether a run's keys are linearizable.

use serde::{Deserialize, Serialize};

/// Whether, for each key, some order of its operations explains all values that were read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinearizabilityResult {
    /// Number of checked keys.
    pub keys: u64,
    /// Number of their writes and reads.
    pub operations: u64,
    /// Why they could not be checked, as text; null if they were.
    pub not_checked: Option<String>,
    /// Number of keys without such an order.
    pub broken: u64,
    /// Operations on values that were no longer in memory.
    pub forgotten: u64,
    /// Operations that contradict each other, for up to 20 keys.
    pub contradictions: Vec<NonLinearizableHistory>,
}

/// Operations on a key that no order explains.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NonLinearizableHistory {
    pub key: String,
    /// In the order in which they began.
    pub operations: Vec<HistoryOperation>,
}

/// A write, or a read that found a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryOperation {
    /// Its name.
    pub op: String,
    /// Whether it writes the value.
    pub writes: bool,
    /// Its value: `A` was written first, `B` after it.
    pub value: String,
    /// The client that sent it.
    pub client: u32,
    /// The node that responded, or that received the request.
    pub node: String,
    /// When it was sent, µs since the start of the run.
    pub began_us: u64,
    /// When its response arrived, µs since the start of the run; null without one.
    pub ended_us: Option<u64>,
}

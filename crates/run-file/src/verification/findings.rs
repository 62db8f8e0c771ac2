//! A single violation that a correctness check has found.

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

pub const MAX_FINDINGS_PER_KIND: usize = 20;

/// What can be wrong with a key, a counter or a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ViolationKind {
    /// An acknowledged write is missing: the key does not exist.
    Missing,
    /// The key has a value that an acknowledged write or delete had replaced.
    Outdated,
    /// The key has a value that this run did not write.
    Foreign,
    /// The key has a value whose write the cluster had refused.
    Refused,
    /// The nodes still have different values.
    Differs,
    /// A counter is lower than the sum of its acknowledged increments.
    CounterLow,
    /// A counter is higher than the sum of all increments that were sent.
    CounterHigh,
    /// A read during the load found a value that had been replaced before the read began.
    StaleRead,
    /// A read during the load found a value that this run did not write, although this run had
    /// written the key.
    ForeignRead,
    /// A read during the load found a value whose write the cluster had refused.
    RefusedRead,
}

/// One violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerificationFinding {
    #[serde(rename = "what")]
    pub kind: ViolationKind,
    pub key: String,
    /// The operation that found it.
    pub op: String,
    /// The node that responded.
    pub node: String,
    /// The client that sent the read; null for the read-back after the load.
    #[serde(rename = "entity")]
    pub client: Option<u32>,
    /// When the read began, µs since the start of the run.
    pub at_us: u64,
    /// For a stale read: how long ago the value had been replaced, at least, µs.
    pub stale_us: Option<u64>,
    /// A description of what was found.
    #[serde(rename = "words")]
    pub message: String,
    /// The write or delete that the result contradicts. Absent in older files.
    #[serde(default)]
    pub acknowledged: Option<AcknowledgedWrite>,
    /// Whether it is a stale read that the protocol allows.
    #[serde(default, rename = "allowed")]
    pub is_allowed: bool,
}

/// The last acknowledged write or delete of a key before a read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcknowledgedWrite {
    pub op: String,
    /// The node that acknowledged it.
    pub node: String,
    /// When the response arrived, µs since the start of the run.
    pub at_us: u64,
}

impl VerificationFinding {
    /// What was found, and which acknowledged operation it contradicts.
    pub fn description(&self) -> String {
        match &self.acknowledged {
            Some(AcknowledgedWrite { op, node, at_us }) => {
                format!("{} ({node} acknowledged “{op}” at {})", self.message, Micros(*at_us))
            }
            None => self.message.clone(),
        }
    }
}

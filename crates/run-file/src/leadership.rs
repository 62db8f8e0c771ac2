//! What a run has observed of its cluster's leaders.

mod elections;

use serde::{Deserialize, Serialize};

pub use self::elections::LeaderElection;

/// Which node led when, and how that affected writes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeadershipHistory {
    /// How often all nodes were asked for their role; 0 if the protocol has no leader.
    pub polls: u64,
    /// Which node led when, in order, up to the end of the load. Nodes are asked once a second, so
    /// a change is seen up to a second late.
    pub spans: Vec<LeaderSpan>,
    /// Times without an acknowledged write that are too long to be chance.
    pub gaps: Vec<WriteGap>,
    /// Writes and publishes of the measured window that were issued while a leader was known.
    pub writes: u64,
    /// How many of `writes` were issued to the leader itself.
    pub to_leader: u64,
    /// Writes and publishes that were issued while no leader was known.
    pub unknown: u64,
}

/// A time in which one node led, or no node reported that it leads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LeaderSpan {
    /// Since the start, s.
    pub from_s: f64,
    /// Since the start, s.
    pub until_s: f64,
    /// The leader; null if no node reported that it leads.
    pub node: Option<String>,
    /// Its term, if the nodes report one.
    pub term: Option<u64>,
}

/// A time without an acknowledged write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WriteGap {
    /// Since the start, s.
    pub from_s: f64,
    /// Since the start, s.
    pub until_s: f64,
    /// The part of it in which fwit itself did not run, s. Absent in older files, and in those of
    /// several browsers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_s: Option<f64>,
}

impl WriteGap {
    /// For a gap whose pauses are unknown.
    pub fn new(from_s: f64, until_s: f64) -> WriteGap {
        WriteGap { from_s, until_s, paused_s: None }
    }
}

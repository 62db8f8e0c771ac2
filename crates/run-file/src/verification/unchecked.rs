//! Why keys or counters were not checked.

use serde::{Deserialize, Serialize};

/// Why a key or a counter was not checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UncheckedReason {
    /// Every attempt to read it failed.
    Unreadable,
    NoLeader,
    /// The check was stopped, or the run was interrupted.
    Stopped,
    /// It was wrong, and the time ran out before it could be read again.
    Unconfirmed,
    NotReadBefore,
    NotANumber,
    TimeLimit,
    KeyLimit,
    HistoryLimit,
    NoReadOperation,
    /// The server returned the ID of an existing item for a new one.
    DuplicateId,
    /// A reason of a newer release.
    #[default]
    #[serde(other)]
    Unknown,
}

impl UncheckedReason {
    /// Whether it is a documented limit of fwit, and so no sign of a problem in the cluster.
    pub fn is_fwit_limit(self) -> bool {
        matches!(self, Self::TimeLimit | Self::KeyLimit | Self::HistoryLimit)
    }

    pub fn description(self) -> &'static str {
        match self {
            Self::Unreadable => "every attempt to read them failed",
            Self::NoLeader => "no leader was found",
            Self::Stopped => "the check was stopped",
            Self::Unconfirmed => "wrong at first, and no time was left to read them again",
            Self::NotReadBefore => "not read before the load",
            Self::NotANumber => "the value is not an integer",
            Self::TimeLimit => "the time limit of two minutes was reached",
            Self::KeyLimit => "writes to more keys than are remembered (100,000)",
            Self::HistoryLimit => "the value is not remembered any more",
            Self::NoReadOperation => {
                "no read is known to return their values. Add one with `\"key\": \"known\"`"
            }
            Self::DuplicateId => "the server returned the same ID for different items",
            Self::Unknown => "unknown reason",
        }
    }
}

/// Keys or counters that could not be checked, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UncheckedCount {
    /// Absent in older files.
    #[serde(default)]
    pub reason: UncheckedReason,
    /// The reason as text. It may include the last error.
    #[serde(rename = "why")]
    pub description: String,
    pub count: u64,
}

impl UncheckedCount {
    pub fn new(reason: UncheckedReason, count: u64) -> UncheckedCount {
        UncheckedCount { reason, description: reason.description().into(), count }
    }

    /// Adds itself to a list that has one entry per reason.
    pub fn merge_into(self, list: &mut Vec<UncheckedCount>) {
        match list.iter_mut().find(|entry| entry.reason == self.reason) {
            Some(entry) => entry.count = entry.count.saturating_add(self.count),
            None if self.count > 0 => list.push(self),
            None => {}
        }
    }
}

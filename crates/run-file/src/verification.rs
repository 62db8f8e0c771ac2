//! The results of a run's correctness checks. Files and views use the same types.

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

use crate::text_format::format_integer;

/// What the checks of a run found.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VerificationResult {
    /// Keys with the state that the acknowledged writes left.
    pub present: u64,
    /// How many of `present` were correct only when read again, a second or two later.
    #[serde(default)]
    pub late: u64,
    /// Keys that are absent although their last operation was an acknowledged write.
    pub missing: u64,
    /// Keys with a value that an acknowledged write or delete had replaced.
    #[serde(default)]
    pub outdated: u64,
    /// Keys with a value that this run did not write.
    #[serde(default)]
    pub foreign: u64,
    /// Keys with a value whose write was refused.
    #[serde(default)]
    pub refused: u64,
    /// Keys of which the nodes had different values until the end of the check.
    #[serde(default)]
    pub differs: u64,
    /// How many of `present` exist, but were not compared: fwit does not know where a response has
    /// the value.
    #[serde(default)]
    pub not_compared: u64,
    /// Values that were compared with the writes, under load and after it. Absent in older files.
    #[serde(default)]
    pub values_compared: Option<u64>,
    /// Whether the protocol says where a response has the value.
    #[serde(default)]
    pub has_value_location: bool,
    /// Keys that were read at several nodes of a cluster without a leader.
    #[serde(default)]
    pub compared_across_nodes: u64,
    /// The comparison of the replicas of a cluster with a leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<ReplicaComparison>,
    /// Keys that could not be checked.
    pub unchecked: u64,
    /// Why they could not be checked. The counts add up to `unchecked`.
    #[serde(default)]
    pub reasons: Vec<UncheckedCount>,
    /// Some of the missing keys.
    pub examples: Vec<String>,
    /// The counters; empty in older files.
    #[serde(default)]
    pub counters: CounterVerification,
    /// Reads under load.
    #[serde(default)]
    pub reads: Vec<ReadVerification>,
    /// Violations, the first ones of each kind.
    #[serde(default)]
    pub findings: Vec<VerificationFinding>,
    /// Whether the keys are linearizable; null in older files, and if no operation was recorded.
    #[serde(default)]
    pub linearizable: Option<LinearizabilityResult>,
}

/// Keys and counters, as each node has them in its own copy of the data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaComparison {
    pub equal: u64,
    /// They still differed after the time that is allowed for lag.
    pub different: u64,
    /// They differed, and the check ended before they could be read again.
    pub unconfirmed: u64,
    /// The nodes at which some or all could not be read.
    pub unreachable: std::collections::BTreeSet<String>,
}

impl ReplicaComparison {
    pub fn merge(&mut self, other: &ReplicaComparison) {
        for (sum, count) in [
            (&mut self.equal, other.equal),
            (&mut self.different, other.different),
            (&mut self.unconfirmed, other.unconfirmed),
        ] {
            *sum = sum.saturating_add(count);
        }
        self.unreachable.extend(other.unreachable.iter().cloned());
    }
}

/// The counters that a run incremented, read before and after.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CounterVerification {
    /// Counters that rose by the acknowledged increments, or by more, up to the increments that
    /// were sent without a response.
    pub right: u64,
    /// Counters that rose by less.
    pub low: u64,
    /// Counters that rose by more.
    pub high: u64,
    /// Acknowledged increments that are missing.
    pub lost: u64,
    /// Increments beyond all those that were sent.
    pub extra: u64,
    /// Counters that could not be checked, and why.
    pub unchecked: Vec<UncheckedCount>,
}

/// Reads under load, for one operation and responding node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReadVerification {
    pub op: String,
    /// The node that responded.
    pub node: String,
    /// Reads of keys that this run had written, if they could be checked.
    pub checked: u64,
    /// How many of `checked` found a value that had been replaced before the read began.
    pub stale: u64,
    /// How many of `stale` break a guarantee: the leader responded, or the operation promises the
    /// newest value from any node.
    #[serde(default)]
    pub broken: u64,
    /// How many of `stale` found a value that this run did not write. It may be from before the
    /// run, or corrupted.
    #[serde(default)]
    pub stale_foreign: u64,
    /// How many of `checked` found a value that this run did not write.
    pub foreign: u64,
    /// How many of `checked` found a value whose write was refused.
    #[serde(default)]
    pub refused: u64,
    /// Reads that found a value that was no longer in memory.
    #[serde(rename = "unjudged")]
    pub unchecked: u64,
    /// Lower bound of the mean staleness, µs; 0 if no read was stale.
    pub stale_mean_us: f64,
    /// Lower bound of the largest staleness, µs.
    pub stale_max_us: u64,
}

impl VerificationResult {
    /// Reads under load that found a replaced value.
    pub fn stale_read_count(&self) -> u64 {
        self.reads.iter().map(|r| r.stale).sum()
    }

    /// Stale reads although the protocol promises the newest value.
    pub fn forbidden_stale_read_count(&self) -> u64 {
        self.reads.iter().map(|r| r.broken.min(r.stale)).sum()
    }

    /// Keys that were read after the load.
    pub fn read_back_key_count(&self) -> u64 {
        let wrong = [self.missing, self.outdated, self.foreign, self.refused, self.differs];
        wrong.into_iter().fold(self.present, u64::saturating_add)
    }

    /// Explains that only the existence of keys was checked, and why.
    pub fn existence_only_check_message(&self) -> String {
        let not_compared = format_integer(self.not_compared);
        let all = format_integer(self.present);
        let keys = if self.not_compared == self.present {
            all
        } else {
            format!("{not_compared} of {all}")
        };
        let subject = if self.present == 1 { "key was" } else { "keys were" };
        format!(
            "{keys} {subject} only checked for existence, because the protocol does not say where a \
             response has the value"
        )
    }
}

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

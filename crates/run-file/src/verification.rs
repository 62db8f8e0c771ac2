//! The results of a run's correctness checks. Files and views use the same types.

mod findings;
mod linearizability;
mod unchecked;

use serde::{Deserialize, Serialize};

pub use self::findings::{
    AcknowledgedWrite, MAX_FINDINGS_PER_KIND, VerificationFinding, ViolationKind,
};
pub use self::linearizability::{HistoryOperation, LinearizabilityResult, NonLinearizableHistory};
pub use self::unchecked::{UncheckedCount, UncheckedReason};
use crate::count_format::format_integer;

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

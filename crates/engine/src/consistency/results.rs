//! The results of a run's consistency checks: of reads during the load, and of the read-back after
//! it.

use fwit_run_file::verification::ReplicaComparison;
use fwit_run_file::verification::{MAX_FINDINGS_PER_KIND, UncheckedCount, ViolationKind};

use super::register::WriteAcknowledgement;

/// A violation that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsistencyFinding {
    pub violation: ViolationKind,
    pub key: String,
    /// Index of the operation that found it.
    pub op: u8,
    /// The node that responded.
    pub node: u16,
    /// The client that read. `None` for the read-back.
    pub client: Option<u32>,
    /// When the read began, µs since the start of the load.
    pub at_us: u64,
    /// For a stale read, the least time since the value had been replaced, µs.
    pub stale_us: Option<u64>,
    /// The found and the expected value, as text.
    pub description: String,
    /// The write or delete that the result contradicts.
    pub acknowledged: Option<WriteAcknowledgement>,
    /// Whether it is a stale read that the protocol allows.
    pub is_allowed: bool,
}

/// The stored findings: the first ones of each kind.
#[derive(Clone, Debug, Default)]
pub struct ConsistencyFindings {
    list: Vec<ConsistencyFinding>,
}

impl ConsistencyFindings {
    /// Adds a finding, unless there are [`MAX_FINDINGS_PER_KIND`] of its kind.
    pub(super) fn add_finding(&mut self, finding: ConsistencyFinding) {
        // Allowed stale reads must not displace those that fail the run.
        let kind = |f: &ConsistencyFinding| (f.violation, f.is_allowed);
        if self.list.iter().filter(|f| kind(f) == kind(&finding)).count() < MAX_FINDINGS_PER_KIND {
            self.list.push(finding);
        }
    }

    /// Allows the stale reads of this operation at this node.
    pub(super) fn allow_stale_reads(&mut self, op: u8, node: u16) {
        for finding in self.list.iter_mut().filter(|it| (it.op, it.node) == (op, node)) {
            finding.is_allowed |=
                matches!(finding.violation, ViolationKind::StaleRead | ViolationKind::ForeignRead);
        }
    }

    /// Whether a rejected write took effect.
    pub fn has_applied_rejected_write(&self) -> bool {
        let refused = |f: &ConsistencyFinding| {
            matches!(f.violation, ViolationKind::Refused | ViolationKind::RefusedRead)
        };
        self.list.iter().any(refused)
    }

    pub fn as_slice(&self) -> &[ConsistencyFinding] {
        &self.list
    }
}

/// Counts of one operation's reads during the load that one node responded to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReadCheckCounts {
    /// Reads that were checked.
    pub checked: u64,
    /// Reads that found a value that had been replaced before the read began.
    pub stale: u64,
    /// Stale reads for which the protocol promises the newest value.
    pub stale_violations: u64,
    /// Stale reads of a value that this run did not write. It may be from before the run.
    pub stale_foreign: u64,
    /// Reads that found a value that this run did not write, although it had written the key.
    pub foreign: u64,
    /// Reads that found a value whose write the cluster had rejected.
    pub rejected: u64,
    /// Sum of the times since the stale values had been replaced, µs.
    pub stale_sum_us: u64,
    /// The longest of these times, µs.
    pub stale_max_us: u64,
    /// Reads that could not be checked, because the writes are no longer remembered.
    pub not_checked: u64,
}

/// The result of the read-back after the load.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadBackResult {
    /// Keys whose value agrees with the acknowledged writes.
    pub present: u64,
    /// Of these, keys whose value was right only when it was read again, one or two seconds later.
    pub late: u64,
    /// Keys that don't exist, although they should after the acknowledged writes.
    pub missing: u64,
    /// Keys with a replaced value.
    pub outdated: u64,
    /// Keys with a value that this run did not write.
    pub foreign: u64,
    /// Keys with a value whose write the cluster had rejected.
    pub rejected: u64,
    /// Keys of which the nodes have different values.
    pub differs: u64,
    /// Of `present`, keys that exist, but whose values were not compared.
    pub not_compared: u64,
    /// Keys whose value was compared with the writes.
    pub values_compared: u64,
    /// Keys that were read at several nodes.
    pub compared_across_nodes: u64,
    pub replicas: Option<ReplicaComparison>,
    /// Keys that could not be checked.
    pub unchecked: Vec<UncheckedCount>,
    /// Counters with a right value.
    pub counters_right: u64,
    /// Counters that are too low.
    pub counters_low: u64,
    /// Counters that are too high.
    pub counters_high: u64,
    /// Acknowledged increments that are missing, in all counters.
    pub increments_lost: u64,
    /// Increments that were counted but never sent, in all counters.
    pub increments_extra: u64,
    /// Counters that could not be checked.
    pub counters_unchecked: Vec<UncheckedCount>,
}

//! Whether the faults of a run were injected and undone.

use serde::{Deserialize, Serialize};

/// The result of one line of the plan's `chaos`, or of a fault that the user injected.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultResult {
    /// The line, as it was written.
    pub text: String,
    /// How often the node or the command confirmed the fault.
    pub injected: u32,
    /// How often injecting it failed.
    pub failed: u32,
    /// How often it was still active after the last attempt to undo it.
    pub not_undone: u32,
    /// The message of the first failure.
    pub error: Option<String>,
    /// Whether the plan injects it only with some probability, so that it may never be due.
    pub is_random: bool,
    /// The first other node that still had a fault when this one began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overlapped: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rolling: Option<RollingResult>,
    /// One for each client that it has revoked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub revocations: Vec<RevocationResult>,
}

/// A fault of the protocol that has not been undone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActiveFaultRecord {
    /// Its name in the protocol.
    pub fault: String,
    pub node: String,
}

/// The responses to a client whose credentials were revoked. “Late” requests were sent at least
/// five seconds after that.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevocationResult {
    pub client: u32,
    /// Its refused requests. They count as aborted.
    pub refusals: u64,
    pub is_refused_late: bool,
    /// The operations with a late success.
    pub accepted: Vec<String>,
    /// The same for reads that were never refused, while other operations were.
    pub maybe_public: Vec<String>,
    /// A node at which the first of the `accepted` operations succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepted_at: Option<String>,
}

/// The result of a fault that is applied to one node after another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollingResult {
    pub outcome: RollingOutcome,
    /// What the cluster was last waiting for, if it did not recover.
    pub problem: Option<String>,
    /// The nodes that were touched, in order.
    pub steps: Vec<RollingStep>,
}

/// In order of severity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RollingOutcome {
    Completed,
    /// The load ended first, or the fault failed.
    #[default]
    Unfinished,
    /// The cluster was not healthy before the first step.
    NotStarted,
    /// The cluster did not recover from a step in time.
    NotRecovered,
}

/// One node's step, from its fault until the cluster has been healthy for five seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollingStep {
    pub node: String,
    pub was_leader: bool,
    /// How long the node did not respond.
    pub downtime_us: u64,
    /// The longest write outage; `None` if no write was attempted.
    pub outage_us: Option<u64>,
    /// Failed requests, at any node.
    pub errors: u64,
    /// The median latency of all successful requests in the healthy time before and after the step.
    pub p50_before_us: Option<u64>,
    pub p50_after_us: Option<u64>,
    /// Other nodes that did not respond at some time during the step.
    pub also_down: Vec<String>,
}

impl FaultResult {
    /// Adds the results of the same line in another period.
    pub fn merge(&mut self, other: &FaultResult) {
        self.injected = self.injected.saturating_add(other.injected);
        self.failed = self.failed.saturating_add(other.failed);
        self.not_undone = self.not_undone.saturating_add(other.not_undone);
        self.error = self.error.take().or_else(|| other.error.clone());
        self.overlapped = self.overlapped.take().or_else(|| other.overlapped.clone());
        self.revocations.extend_from_slice(&other.revocations);
        match (&mut self.rolling, &other.rolling) {
            (Some(own), Some(more)) => {
                if more.outcome > own.outcome {
                    own.outcome = more.outcome;
                    own.problem = more.problem.clone();
                }
                own.steps.extend(more.steps.iter().cloned());
            }
            (own @ None, more) => own.clone_from(more),
            (Some(_), None) => {}
        }
    }
}

/// Adds the results of another period or browser, line by line.
pub fn merge_fault_results(sums: &mut Vec<FaultResult>, more: &[FaultResult]) {
    for fault in more {
        match sums.iter_mut().find(|sum| sum.text == fault.text) {
            Some(sum) => sum.merge(fault),
            None => sums.push(fault.clone()),
        }
    }
}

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
}

impl FaultResult {
    /// Adds the results of the same line in another period.
    pub fn merge(&mut self, other: &FaultResult) {
        self.injected = self.injected.saturating_add(other.injected);
        self.failed = self.failed.saturating_add(other.failed);
        self.not_undone = self.not_undone.saturating_add(other.not_undone);
        self.error = self.error.take().or_else(|| other.error.clone());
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

//! The operations whose errors the plan expects, because it has a threshold for them.

use fwit_plan::plan::threshold::{self, ThresholdMetric};
use fwit_run_file::format::RunFile;

/// The operation of each error threshold; `None` for one that covers all operations.
pub(super) struct ErrorThresholds(Vec<Option<String>>);

impl ErrorThresholds {
    pub(super) fn of_run(file: &RunFile) -> ErrorThresholds {
        let ops: Vec<&str> = file.operations.iter().map(|op| op.name.as_str()).collect();
        // A capacity search skips the plan's thresholds, but they still say which errors are
        // expected.
        let skipped = file.capacity.iter().flat_map(|capacity| &capacity.skipped_checks);
        let texts = file.thresholds.iter().map(|threshold| &threshold.text).chain(skipped);
        let parsed = texts.filter_map(|text| threshold::parse_threshold(text, &ops).ok());
        ErrorThresholds(
            parsed.filter(|t| t.metric == ThresholdMetric::Errors).map(|t| t.op).collect(),
        )
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a threshold applies to the operation: its own, or one for all operations.
    pub(super) fn covers(&self, op: &str) -> bool {
        self.0.contains(&None) || self.has_own_for(op)
    }

    pub(super) fn has_own_for(&self, op: &str) -> bool {
        self.0.iter().flatten().any(|name| name == op)
    }
}

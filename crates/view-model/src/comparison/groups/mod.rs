//! Compares repeats and sweeps. Runs with equal dimensions form a group. One dimension is compared,
//! and the others make rows, each with its own baseline.

mod headline;
mod metrics;
mod table;
#[cfg(test)]
mod tests;

pub use headline::{Finding, FindingKind, groups_headline, list_findings};
pub use metrics::{GroupMetric, MetricKind};
pub use table::{GroupCell, GroupChange, GroupTable, GroupValue};

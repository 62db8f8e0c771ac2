//! Compares repeats and sweeps. Runs with equal dimensions form a group. One dimension is compared,
//! and the others make rows, each with its own baseline.

mod dimensions;
mod headline;
mod layout;
mod metrics;
mod names;
mod table;
#[cfg(test)]
mod tests;

pub use dimensions::{Dimension, entry_path, source_path};
pub use headline::{Finding, FindingKind, groups_headline, list_findings};
pub use layout::{GroupRow, Grouping, GroupingChoice, NO_DIMENSION};
pub use metrics::{GroupMetric, MetricKind};
pub use table::{GroupCell, GroupChange, GroupTable, GroupValue};

//! The names of the values that a result can be filtered by, in labels and in URLs.

use fwit_analysis::run::view::{OperationKind, Percentile};

/// The kinds of operations that can be selected, with their names in URLs and labels.
pub const OPERATION_KINDS: [(OperationKind, &str); 2] =
    [(OperationKind::Read, "reads"), (OperationKind::Write, "writes")];

/// `p50`, `p99.9`.
pub fn percentile_label(percentile: Percentile) -> String {
    fwit_quantities::statistic::percentile_name(percentile.quantile())
}

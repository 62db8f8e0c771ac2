//! The user's choice of an arrangement.

/// Selects no dimension.
pub const NO_DIMENSION: &str = "none";
/// Compares single runs.
pub(in crate::grouping) const BY_RUN: &str = "run";
/// Compares each combination of the dimensions.
pub(in crate::grouping) const BY_ALL: &str = "all";

/// The user's choice. Empty fields are chosen automatically.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupingChoice {
    pub by: String,
    pub across: String,
    pub baseline: String,
    /// A tag, folder or name whose values only number the repeats.
    pub repeats: String,
    /// Names the dimensions in the runs' paths: `{stack}-{users}/run-{repeat}/*`.
    pub pattern: String,
    /// The label of the sweep's row that these runs are. It is only shown.
    pub row: String,
}

//! The runs of a comparison, and descriptions of their differences.

pub mod change;
pub mod compared_runs;

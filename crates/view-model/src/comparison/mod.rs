//! The runs of a comparison, and descriptions of their differences.

pub mod change;
pub mod claims;
pub mod compared_runs;
pub mod differences;
pub mod groups;
pub mod headline;

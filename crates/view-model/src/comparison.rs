//! The runs of a comparison, and the wording of its judgement.

pub mod caveats;
pub mod change;
pub mod changes;
pub mod compared_runs;
pub mod figures;
pub mod finding;
pub mod headline;
pub mod input;
pub mod json;
pub mod ranking;
mod run_style;
mod wording;

#[cfg(test)]
mod tests;

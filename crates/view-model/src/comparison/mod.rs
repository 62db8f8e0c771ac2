//! The runs of a comparison, and the wording of its judgement.

pub mod caveats;
pub mod change;
pub mod changes;
pub mod compared_runs;
pub mod differences;
pub mod figures;
pub mod headline;
pub mod input;
pub mod json;
pub(crate) mod leaders;
mod run_style;
mod setting_labels;
mod side_effects;
pub(crate) mod tags;
#[cfg(test)]
mod tests;

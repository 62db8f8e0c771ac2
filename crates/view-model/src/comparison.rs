//! The runs of a comparison, and what their judgement shows.

pub(crate) mod caveats;
pub mod change;
pub mod changes;
pub mod compared_runs;
pub mod figures;
pub(crate) mod finding;
pub mod focus;
pub mod input;
pub mod json;
pub(crate) mod ranking;
mod run_style;

#[cfg(test)]
mod tests;

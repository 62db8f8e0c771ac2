//! Runs plans and experiments with the engine, and makes their snapshots and files.
//!
//! Owns: all code that needs both the engine and the views of results, so that neither imports the
//! other.
//! May not enter: browser types, real clocks, drawing.
//! Tests: beside the code; whole runs, experiments and files on virtual time in `tests/`.

pub mod early_stop;
pub mod experiment;
mod happened;
mod health;
mod littles_law;
mod numbers;
pub mod period;
pub mod report;
mod verified;

//! Turns the engine's measurements into live snapshots, result files and the periods of an experiment.
//!
//! This crate contains all code that needs both the engine and the result views, so that neither
//! imports the other. Browser types, real clocks and rendering are out of its scope.
//!
//! `tests/` runs whole plans and experiments on virtual time.

mod connection_limit;
pub mod early_stop;
pub mod experiment;
mod health;
mod littles_law;
pub mod period;
pub mod report;
mod verification;

//! Results: saved runs, experiments, comparisons and verdicts, and their texts.
//!
//! Owns: [`run`] (saved runs: files, views, comparisons) and [`experiment`] (runs variants in
//! alternating periods, and compares them pair by pair).
//!
//! May not enter: browser types, real clocks, drawing, statistical formulas (`fwit-stats` has
//! them).
//!
//! Tests: next to the code; whole runs and experiments in crates/runner/tests.

pub mod checks;
pub mod experiment;
pub mod live_summary;
pub mod run;

//! Analysis of results: views, comparisons and verdicts of saved runs and experiments.
//!
//! [`run`] computes the views of saved runs, compares and merges them, and encodes them in links.
//! [`experiment`] runs variants in alternating periods and compares them pair by pair. [`grouping`]
//! arranges compared runs, and [`judgement`] decides what a comparison shows. [`checks`]
//! plans and evaluates the checks of a run.
//!
//! Browser types, real clocks, drawing and statistical formulas (see `fwit-stats`) are out of
//! scope. Tests of whole runs and experiments are in crates/runner/tests.

pub mod checks;
mod environment;
pub mod experiment;
pub mod full_store;
mod generated_names;
pub mod grouping;
pub mod judgement;
pub mod live_summary;
pub mod run;
pub mod sweep;

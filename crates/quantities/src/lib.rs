//! Basic types that all of fwit's crates use: [`units`] (durations in whole microseconds, number
//! formatting), [`ratio`] (formatting of relative changes), [`statistic`] (the names of figures) and
//! [`sample`] (one finished request: its timings, the responding node and its outcome).
//!
//! Clocks, estimators, files and anything specific to one protocol or view are out of scope. This
//! crate depends on no other fwit crate.

pub mod ratio;
pub mod sample;
pub mod sides;
pub mod statistic;
pub mod units;

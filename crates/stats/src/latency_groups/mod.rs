//! Finds latency groups: groups of requests or clients that differ in latency.
//!
//! Invariant: a group is only reported if a known label explains it, or if it was found by a test
//! with a measured false-alarm rate (studies/src/bin/latency_group_rates.rs). A better fit of a
//! mixture model is never sufficient.
//!
//! `tests.rs` covers the whole pipeline, the dip test and false alarms.

mod findings;
pub mod pipeline;

pub mod labels;

pub mod bimodal;
pub mod dip;
mod dip_table;
mod log_bins;
pub mod valley;

mod client_means;
pub mod clients;
mod differences;
pub mod heterogeneity;
pub mod kmeans;
pub mod profile;

#[cfg(test)]
mod tests;

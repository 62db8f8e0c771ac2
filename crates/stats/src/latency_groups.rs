//! Finds latency groups: groups of requests or clients that differ in latency.
//!
//! If each request goes to a random node, the histogram can have two modes, but all clients are
//! alike. If each client keeps its node, there are also two groups of clients.
//!
//! Invariant: a group is only reported if a known label explains it, or if it was found by a test
//! with a measured false-alarm rate (studies/src/bin/latency_group_rates.rs). A better fit of a
//! mixture model is never sufficient.
//!
//! `tests.rs` covers the detectors together, the dip test and false alarms.

pub mod bimodal;
pub mod clients;
pub mod dip;
mod dip_table;
pub mod kmeans;
pub mod labels;
pub mod profile;

#[cfg(test)]
mod tests;

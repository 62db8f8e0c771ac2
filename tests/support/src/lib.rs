//! Runs, servers and checkers that the tests of several crates use.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

pub mod erased;
pub mod faulty_server;
pub mod fixed_run;
pub mod generated_flows;
pub mod insi;
pub mod linearizability;
pub mod native_server;
pub mod planted_cause;
pub mod raw_server;
pub mod redirecting_api;
pub mod rest_api;
pub mod simulated;
pub mod test_run;

/// Keys and increments whose acknowledged writes are gone.
pub fn lost_write_count(found: &fwit_run_file::verification::VerificationResult) -> u64 {
    found.missing + found.outdated + found.counters.lost
}

//! Tests of whole runs, experiments and files. They form a single test binary, so that a change
//! needs only one link step.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

#[path = "engine/cluster.rs"]
mod cluster;
mod docs;
mod engine;
mod experiment;
mod explain;
mod formats;
mod hostile;
mod link;
mod merge;
mod workload;
use fwit_test_support::fixed_run;
#[path = "../../stats/src/reference_values.rs"]
mod vectors;

//! Tests of whole runs, experiments and files. They are a single program, which is linked only once
//! after a change.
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
mod formats;
mod hostile;
mod link;
mod merge;
use fwit_test_support::hashed_run;
#[path = "../../stats/src/vectors.rs"]
mod vectors;

//! Tests of the exports. They are one program, so that only one must be linked after a change.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod golden;
mod hostile;
mod k6;
mod report;
mod round_trip;
use fwit_test_support::simulated;

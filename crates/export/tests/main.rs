//! Integration tests of the exports. They form one binary, so that a change needs only one link
//! step.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod agreement;
mod golden;
mod hostile;
mod k6;
mod recount;
mod report;
mod round_trip;
mod subjects;
mod wording;
use fwit_test_support::simulated;

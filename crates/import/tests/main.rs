//! Integration tests of all importers. They form one binary, so that a change needs only one link
//! step.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod accounting;
mod benchmark_output;
mod common;
mod fixtures;
mod fwit_t;
mod resaved;
mod together;

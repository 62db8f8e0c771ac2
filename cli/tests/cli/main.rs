//! Tests that run the program. They are one program, so that their waits overlap.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod ab;
mod benchmark;
mod faults;
mod native;
mod shell;

//! Runs, servers and checkers that the tests of several crates use.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

pub mod checker;
pub mod faulty;
pub mod hashed_run;
pub mod simulated;

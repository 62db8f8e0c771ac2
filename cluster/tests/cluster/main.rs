//! Tests of the `fwit-cluster` binary: real processes on free loopback ports.
//!
//! `harness` starts clusters and sends requests to them. Each other module tests one section of the
//! README.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod api_keys;
mod browser;
mod disk_full;
mod durability;
mod events;
mod faults;
mod harness;
mod leader;
mod limits;
mod metrics;
mod page;
mod peers;
mod process;
mod protocol;
mod shape;

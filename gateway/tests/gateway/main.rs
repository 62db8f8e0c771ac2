//! Tests the gateway binary with real sockets.
//!
//! `harness` starts gateways and sends requests to them, and `node` is a mock node behind them.
//! Each other module tests one section of the README.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod access;
mod harness;
mod headers;
mod key;
mod leader;
mod node;
mod page;
mod process;
mod streams;
mod tls;

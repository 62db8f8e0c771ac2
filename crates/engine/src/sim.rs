//! The simulated cluster on virtual time.
//!
//! Invariant: the same plan and seed give the same bytes natively and on wasm. So this module must
//! not use browser types, real clocks, unseeded random numbers, or the platform's own logarithm or
//! cosine.
//!
//! Whole runs, and comparisons with queueing theory, are tested in crates/runner/tests/engine.

pub mod clock;
mod cluster;
mod event_streams;
mod network_delay;
mod operation;
mod outage_timeline;
mod request_parser;
mod service_time;
mod store;
pub mod transport;
pub mod variants;

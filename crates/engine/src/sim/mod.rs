//! The simulated cluster on virtual time.
//!
//! Invariant: the same plan and seed give the same bytes natively and on wasm. So this module must
//! not use browser types, real clocks, unseeded random numbers, or the platform's own logarithm or
//! cosine.
//!
//! Whole runs, and comparisons with queueing theory, are tested in crates/runner/tests/engine.

pub mod clock;
pub mod transport;

mod ask;
mod cluster;
mod event_streams;
mod service_time;
mod store;
mod timeline;
pub mod variants;

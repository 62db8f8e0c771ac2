//! The simulated cluster on virtual time.
//!
//! May not enter: browser types, real clocks, random numbers without a seed, the platform's own
//! logarithm or cosine. Invariant: the same plan and seed give the same bytes on native and on
//! wasm. Tests: next to the code; whole runs, and comparisons with queueing theory, in
//! crates/runner/tests/engine.

pub mod clock;
pub mod transport;

mod ask;
mod cluster;
mod event_streams;
mod service_time;
mod store;
mod timeline;
pub mod variants;

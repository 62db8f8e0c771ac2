//! Load without a browser: the engine's clock and transport over this machine's own network.
//!
//! Owns: connections to nodes, one request at a time on each; the threads that use them; event
//! streams; the machine's CPU usage; the compiled engine for them.
//!
//! May not enter: what a request means, and which client sends it when.
//!
//! Invariant: nothing is sent to an origin that the plan neither names nor trusts. In a page, CORS
//! protects other hosts; here, only this check does.
//!
//! Tests: crates/native/tests.

mod body;
pub mod clock;
mod connection;
pub mod events;
pub mod files;
mod headers;
mod lack;
pub mod machine;
mod origin;
pub mod runs;
mod threads;
mod trace;
pub mod transport;

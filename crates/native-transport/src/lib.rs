//! Load without a browser: the engine's clock and transport over this machine's own network.
//!
//! This crate manages the connections to nodes, the threads that
//! use them, and event streams. It also measures the machine's CPU usage, and instantiates the
//! engine for this transport. What a request means, and which client sends it when, is up to the
//! engine.
//!
//! Invariant: nothing is sent to an origin that the plan neither names nor trusts. In a page, CORS
//! protects other hosts; here, only this check does.
//!
//! Integration tests are in crates/native-transport/tests.

mod address;
mod body;
mod byte_stream;
pub mod clock;
mod connection;
mod connection_reuse;
pub mod cpu_usage;
pub mod events;
mod headers;
mod http1;
mod http2;
pub mod http_client;
pub mod open_file_limit;
pub mod options;
mod origin;
mod outgoing_request;
mod proxy;
mod resolver;
mod resource_exhaustion;
pub mod runs;
mod sender_threads;
mod settings;
mod socket;
mod stream_limits;
mod trace;
pub mod transport;

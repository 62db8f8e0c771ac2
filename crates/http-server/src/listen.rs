//! Listens on ports: `bind` opens a port, and `connections` then serves it.

mod bind;
mod connections;

pub use bind::{
    ListenScope, PORT_FLAGS, bind_address, bind_loopback_v4_and_v6, bind_port, port_in_use_message,
};
pub use connections::{HeaderLimits, serve_connections, serve_http, serve_with_limits};

//! The HTTP server that the CLI, the gateway and the local cluster share. It listens on ports,
//! serves the page's files with the headers that they need, and waits for the signal to stop.

pub mod listen;
pub mod page;
pub mod shutdown;

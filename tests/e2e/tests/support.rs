//! Helpers that the journeys share.

pub mod clicks;
pub mod plain_server;
pub mod runs;
#[cfg(unix)]
pub mod server_process;

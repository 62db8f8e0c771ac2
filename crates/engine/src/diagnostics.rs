//! Finds set-up problems: unreachable nodes, a rejected API key, CORS preflights, or a protocol
//! that does not fit the system.

pub mod connection_check;
pub mod preflights;
pub mod response_fields;
pub mod trial;

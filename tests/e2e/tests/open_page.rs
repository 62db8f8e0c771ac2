//! A visitor opens the page: from a host, offline, in another browser, or as a new user.

pub mod dist;
pub mod newcomer;
mod smoke;
mod static_hosts;
mod webkit;
mod workers;

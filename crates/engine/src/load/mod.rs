//! Generates the load: the clients, their requests and schedule, and the limits on concurrency.

pub(crate) mod arrival_count;
pub mod arrivals;
pub mod capacity;
pub mod client;
mod completed_request;
pub mod controls;
pub(crate) mod flow;
mod guards;
mod level;
pub mod parking;
mod pending_request;
pub mod permits;
pub mod request_generator;
pub mod request_limit;
pub mod request_log;
mod request_logging;

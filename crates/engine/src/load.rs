//! Generates the load: the clients, their requests and schedule, and the limits on concurrency.

pub mod arrivals;
pub mod backoff;
pub mod capacity;
pub mod client;
pub mod client_demand;
pub(crate) mod client_queue;
pub mod controls;
pub mod count_limit;
pub(crate) mod node_loads;
pub(crate) mod open_load;
pub mod parking;
mod pending_request;
pub mod permits;
pub mod request_generator;
pub mod request_log;
pub mod route;
pub mod unfinished_passes;

//! Text and tables for the parts of one run's result.

pub mod browser;
pub mod capacity;
pub mod checks;
mod cors;
pub(crate) mod duration_format;
pub mod endpoints;
pub(crate) mod errors;
pub(crate) mod facts;
pub(crate) mod faults;
pub(crate) mod flows;
pub mod import_source;
pub mod latency_breakdown;
pub(crate) mod latency_choice;
pub mod messages;
pub(crate) mod nodes;
pub mod read_routing;
pub mod selection;
pub mod server_metrics;
pub mod simulated;
pub mod slowest_requests;
pub(crate) mod start_time;
pub mod stickiness;
pub mod subscribers;
pub mod table_cells;
pub(crate) mod time_origin;
pub mod verdict;
pub mod verification;

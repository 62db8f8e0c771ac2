//! Text and tables for the parts of one run's result.

pub mod browser_limit;
pub mod browser_overhead;
pub mod browser_table;
pub mod capacity;
pub mod checks;
pub mod contradiction;
pub mod endpoints;
pub mod event_descriptions;
pub mod import_source;
pub mod latency_breakdown;
pub mod messages;
pub mod node_status;
pub mod request_errors;
pub(crate) mod rolling;
pub mod selection;
pub mod server_metrics;
pub mod simulated;
pub mod slowest_requests;
pub mod stickiness;
pub mod subscribers;
pub mod table_cells;
pub mod verdict;
pub mod verification;

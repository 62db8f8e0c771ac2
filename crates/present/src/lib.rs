//! The view model: turns analyzed runs and experiments into text, tables and charts.
//!
//! This crate is responsible for the messages, tables and labels of every view, the draft state
//! behind the views' forms, and the page's URLs ([`route`]). Browser APIs, Leptos, rendering and
//! statistics are out of its scope.
//!
//! All functions are pure, so everything the page shows can be tested natively with `cargo test -p
//! fwit-present`.

pub mod browser_overhead;
pub mod browser_table;
pub mod capacity;
pub mod change;
pub mod charts;
pub mod checks;
pub mod client_selection;
pub mod compared_runs;
pub mod contradiction;
pub mod document;
pub mod event_descriptions;
pub mod experiment;
pub mod import_source;
pub mod latency_breakdown;
pub mod library;
pub mod library_edit;
pub mod library_labels;
pub mod library_order;
pub mod library_search;
pub mod library_selection;
pub mod node_status;
pub mod number_format;
pub mod plan_form;
pub mod published;
pub mod request_errors;
pub mod route;
pub mod run_messages;
pub mod selection;
pub mod share_link_messages;
pub mod shift;
pub mod simulated;
pub mod slowest_requests;
pub mod small_multiples;
pub mod snapshot_buffer;
pub mod statistical_methods;
mod strip_chart;
pub mod subscribers;
pub mod table_cells;
mod time_series;
pub mod verdict;

pub mod server_metrics;
pub mod trend;
pub mod verification;
pub mod view_state;
pub mod watch;

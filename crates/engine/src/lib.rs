//! The load engine: simulated clients, the connection permits that they wait for, leader tracking,
//! and published events.
//!
//! This crate executes a run on any transport. It also contains [`recorder`] (what a run measures),
//! [`sim`] (a simulated cluster on a virtual clock), [`check`] (results of the connection check,
//! with advice) and [`addresses`] (how many extra addresses a plan needs).
//!
//! Fetch, timers and wall clocks are out of scope. The engine only uses the `Clock` and `Transport`
//! traits, which the browser, the native transport and the simulation implement.
//!
//! Invariant: every request is counted when it is issued, and again when it ends. At the end of a
//! run, `issued` is the sum of the outcomes, even if the run was stopped early.
//!
//! Whole runs are tested on a virtual clock in crates/runner/tests/engine: `cargo test -p
//! fwit-engine -p fwit-runner`.

pub mod addresses;
mod api_key_check;
pub mod arrivals;
pub mod capacity;
pub mod check;
pub mod client;
pub mod consistency_results;
pub mod controls;
pub mod disturbance_monitor;
pub mod environment;
pub mod error_message;
pub mod event_ledger;
mod excused_times;
pub mod failover;
pub mod faults;
mod guards;
pub mod history;
mod history_recording;
pub mod leader_cache;
mod leader_search;
pub mod leadership;
pub mod linearizability;
pub mod live_run;
mod metrics_scraper;
pub mod parking;
pub mod permits;
pub mod preflights;
mod read_back;
pub mod recorder;
pub mod register;
pub mod request_generator;
pub mod run_state;
pub mod server_metrics;
pub mod sim;
pub mod subscriber;
pub mod timeline;
pub mod topology;
pub mod trial;
pub mod trust;
pub mod value_locator;

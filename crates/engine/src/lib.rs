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
pub mod arrivals;
pub mod capacity;
pub mod check;
pub mod choice;
pub mod client;
pub mod controls;
pub mod environment;
pub mod error_message;
pub mod events;
mod excused_times;
pub mod failover;
pub mod faults;
mod find_leader;
mod guards;
pub mod history;
pub mod instrument;
pub mod leader;
pub mod live_run;
pub mod order;
pub mod parking;
pub mod preflights;
mod read_back;
pub mod recorder;
mod refused_key;
pub mod register;
mod remember;
pub mod roles;
pub mod shared;
pub mod sim;
pub mod slots;
pub mod subscriber;
pub mod timeline;
pub mod topology;
pub mod trial;
pub mod trust;
pub mod value_places;
pub mod verify;
pub mod vitals;
mod watch_vitals;

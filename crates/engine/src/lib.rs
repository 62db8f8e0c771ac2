//! The load engine: the simulated clients, the slots that they wait for, the leader that they use,
//! and the events that they publish.
//!
//! Owns: a run in progress, on any transport; [`recorder`], what it measures; [`sim`], the
//! simulated cluster on a virtual clock; [`check`], the results of the connection check, with
//! advice; and [`addresses`], how many extra addresses a plan needs.
//!
//! May not enter: fetch, timers, wall clocks. The engine only uses the traits `Clock` and
//! `Transport`, which the browser and the simulation implement.
//!
//! Invariant: every request is counted when it is issued, and again when it ends. At the end of a
//! run, `issued` is the sum of the outcomes, even if the run was stopped early.
//!
//! Tests: next to the code; whole runs on a virtual clock in crates/runner/tests/engine; `cargo
//! test -p fwit-engine -p fwit-runner`.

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

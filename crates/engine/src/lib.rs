//! The load engine: simulated clients, the connection permits that they wait for, leader tracking,
//! and published events.
//!
//! [`live_run`] executes a run on any transport, and [`recorder`] collects its measurements.
//! [`sim`] is a simulated cluster on a virtual clock. The other folders group the rest by subject.
//!
//! Fetch, timers and wall clocks are out of scope. The engine only uses the `Clock` and `Transport`
//! traits, which the browser, the native transport and the simulation implement.
//!
//! Invariant: every request is counted when it is issued, and again when it ends. At the end of a
//! run, `issued` is the sum of the outcomes, even if the run was stopped early.
//!
//! Whole runs are tested on a virtual clock in crates/runner/tests/engine: `cargo test -p
//! fwit-engine -p fwit-runner`.

pub mod cluster;
pub mod consistency;
pub mod diagnostics;
pub mod environment;
pub mod events;
mod future_list;
pub mod identity;
pub mod live_run;
pub mod load;
pub mod monitoring;
pub mod recorder;
mod records;
pub mod request;
pub mod run_state;
pub mod run_windows;
mod signal;
pub mod sim;
mod start_error;
pub mod workload;

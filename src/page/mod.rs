//! The page: Leptos views on top of the crates.
//!
//! Does not contain: arithmetic, parsing, statistics (in the crates), web-sys except event types
//! (in `browser`).
//! Invariant: components take signals and callbacks and show them. State that outlives a view is a
//! context in [`state`]. Only these contexts and [`actions`] communicate with the workers and the
//! store.
//! Tests: pure functions in `fwit-present` and `fwit-report`; the whole in tests/e2e.

#![allow(
    clippy::needless_pass_by_value,
    reason = "components own their props; views made of parts own them too"
)]

mod actions;
mod automation;
mod blocks;
pub mod chart;
mod compare;
mod drop_zone;
mod experiment;
mod frame;
mod import;
mod intervals;
mod labels;
mod library;
mod live;
mod live_controls;
mod load;
mod notices;
mod parts;
mod plan_form;
mod published;
mod result;
mod sections;
mod selection;
mod state;
mod trend;
mod watch;

pub use frame::mount;

//! Merges the runs of several browsers or processes, each of which ran one part of a plan. The result is the
//! same as if a single recorder had recorded all requests.
//!
//! [`RunMerger`] adds one part at a time to its sums. Only the clients and the per-browser data
//! take more memory with more browsers. The parts are those of [`fwit_plan::plan::split`]. The
//! caller provides the offset of each browser's clock.
//!
//! The periods of an experiment are added up by the same `RunSums`.
//!
//! Invariants:
//! - The order of the parts does not matter.
//! - `issued` is always the sum of the outcomes.
//! - A rejected part changes nothing.
//!
//! The tests are in crates/runner/tests/merge/.

mod arrangement;
mod browser_result;
mod clients;
mod concurrency;
mod error;
mod evaluation;
mod events;
mod findings;
mod fixed_point;
mod health;
mod join;
mod merger;
mod metadata;
mod nodes;
mod part;
mod plan_mismatch;
mod run_time;
mod seconds;
mod slots;
mod sums;
mod validate;

pub(crate) use arrangement::Arrangement;
pub use error::MergeError;
pub use join::PartJoiner;
pub use merger::RunMerger;
pub use part::{ClockOffset, RunPart};
pub(crate) use sums::RunSums;

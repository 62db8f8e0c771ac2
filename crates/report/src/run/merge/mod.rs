//! Merges the runs of several browsers, which ran the parts of a plan. The result is the same as if
//! a single recorder had recorded all requests.
//!
//! [`Merge`] adds one part after the other to its sums. Only the clients and the browsers' own data
//! take more memory with more browsers. The parts are those of [`fwit_model::plan::split`].
//!
//! May not enter: clocks, files, browsers. The offset of a browser's clock is an argument.
//! Invariant: the order of the parts does not matter; `issued` is always the sum of the outcomes; a
//! rejected part changes nothing.
//! Tests: crates/runner/tests/merge/.

mod check;
mod concurrency;
mod events;
mod exact;
pub(crate) mod findings;
mod health;
mod nodes;
mod part;
mod seconds;
mod sum;

pub use part::{ClockOffset, MergeError, RunPart};
pub use sum::RunMerger;

//! Converts a live run to a file, a file to a view, and several views to a comparison.
//!
//! May not enter: measuring.
//! Tests: next to the code and in tests/.

pub mod build;
pub mod chosen;
pub mod columns;
pub mod compare;
pub mod early_stop;
pub mod episodes;
mod happened;
pub mod headlines;
mod health;
pub mod intervals;
pub mod latency_groups;
pub mod link;
mod littles_law;
mod log_bins;
pub mod merge;
pub mod needs;
mod numbers;
pub(crate) mod over_time;
pub mod recovery;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
pub mod select;
mod settled;
mod slow_because;
pub mod summary;
pub mod threshold;
mod verified;
pub mod view;
pub mod watch;

use fwit_run::wire::RunFile;
use fwit_run::{RunError, read};

/// Reads a run file and computes its view.
pub fn open(bytes: &[u8]) -> Result<(RunFile, view::RunView), RunError> {
    let file = read(bytes)?;
    let view = summary::view(&file);
    Ok((file, view))
}

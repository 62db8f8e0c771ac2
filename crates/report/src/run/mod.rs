//! Computes the view of a run file, and compares views. It does no measuring.
//!
//! More tests are in crates/runner/tests/.

pub mod chosen;
pub mod columns;
pub mod compare;
pub mod episodes;
pub mod headlines;
pub mod intervals;
pub mod latency_groups;
pub mod link;
mod log_bins;
pub mod merge;
pub mod needs;
pub(crate) mod over_time;
pub mod pairs;
pub mod recovery;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
pub mod select;
pub mod settled;
mod slow_because;
pub mod summary;
pub mod threshold;
pub mod view;
pub mod watch;

use fwit_run::wire::RunFile;
use fwit_run::{RunFileError, read_run_file};

/// Reads a run file and computes its view.
pub fn open_run(bytes: &[u8]) -> Result<(RunFile, view::RunView), RunFileError> {
    let file = read_run_file(bytes)?;
    let view = summary::build_run_view(&file);
    Ok((file, view))
}

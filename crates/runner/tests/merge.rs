//! Merging the runs of a split plan gives the same result as a single recorder.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod parts;
mod recorded;
mod rejected_parts;

use fwit_analysis::run::merge::{ClockOffset, RunPart};
use fwit_run_file::format::RunFile;

/// A part from a browser without clock offset.
pub fn browser_part(number: u32, run: RunFile) -> RunPart {
    let name = format!("browser {}", number + 1);
    RunPart { number, name, clock: ClockOffset::default(), error: None, run }
}

//! Merged runs of a plan's parts are the same as the run of a single recorder.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod parts;
mod recorded;
mod refused;

use fwit_report::run::merge::{ClockOffset, RunPart};
use fwit_run::wire::RunFile;

/// A part whose browser's clock is right.
pub fn browser_part(number: u32, run: RunFile) -> RunPart {
    let name = format!("browser {}", number + 1);
    RunPart { number, name, clock: ClockOffset::default(), error: None, run }
}

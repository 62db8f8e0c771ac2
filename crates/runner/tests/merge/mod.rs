//! Merged runs of a plan's parts are the same as the run of a single recorder.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod parts;
mod recorded;
mod refused;

use fwit_report::run::merge::{ClockOffset, Part};
use fwit_run::wire::RunFile;

/// A part whose browser's clock is right.
pub fn part(number: u32, run: RunFile) -> Part {
    let name = format!("browser {}", number + 1);
    Part { number, name, clock: ClockOffset::default(), trouble: None, run }
}

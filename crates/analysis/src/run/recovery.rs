//! Recovers an interrupted run from the data that was saved during the run.
//!
//! Every few seconds, a *head* and a *part* are saved. The head is a run file with all sums, but
//! without seconds, and replaces the previous one. The part has the newest seconds, and is added to
//! the earlier parts.
//!
//! Tests: tests/engine/recovery.rs.

mod interrupted;

use fwit_plan::json;
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::{RunFileError, read_run_file};

pub use self::interrupted::mark_as_recovered;

/// Number of seconds by which a part overlaps the previous one. Wire timings arrive after the
/// response, and may have changed these seconds.
pub const CHECKPOINT_OVERLAP_S: usize = 3;

/// The data that is saved for recovery while a run is in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunCheckpoint {
    /// The head, as JSON.
    pub head: String,
    /// The part, as JSON: a list of seconds.
    pub seconds: String,
}

impl RunCheckpoint {
    /// Splits a file into head and part.
    pub fn from_run(mut file: RunFile) -> RunCheckpoint {
        let seconds = json::to_compact_string(&file.series.seconds);
        file.series.seconds.clear();
        RunCheckpoint { head: json::to_compact_string(&file), seconds }
    }
}

/// Recovers a run from its newest head and all its parts, in the order in which they were saved.
pub fn recover_run(head: &str, parts: &[String]) -> Result<RunFile, RunFileError> {
    let mut file = read_run_file(head.as_bytes())?;
    file.series.seconds.clear();
    for (i, part) in parts.iter().enumerate() {
        let newer: Vec<PerSecondRecord> =
            json::parse_json(part.as_bytes()).map_err(|e| RunFileError::Corrupt {
                location: format!("part {} of its seconds, {}", i + 1, e.location),
                message: e.message,
            })?;
        append_seconds(&mut file.series.seconds, newer);
    }
    let cause = if crate::environment::is_native(&file.environment) {
        "the page lost its connection to fwit"
    } else {
        "its page was closed, or stopped working"
    };
    Ok(mark_as_recovered(file, cause))
}

/// Adds a part's seconds, which replace those that they overlap.
pub fn append_seconds(seconds: &mut Vec<PerSecondRecord>, newer: Vec<PerSecondRecord>) {
    if let Some(first) = newer.first() {
        seconds.retain(|s| s.t_s < first.t_s);
    }
    seconds.extend(newer);
}

//! Recovers an interrupted run from the data that was saved during the run.
//!
//! Every few seconds, a *head* and a *part* are saved. The head is a run file with all sums, but
//! without seconds, and replaces the previous one. The part has the newest seconds, and is added to
//! the earlier parts.
//!
//! Tests: tests/engine/recovery.rs.

use fwit_plan::json;
use fwit_run_file::format::{OutcomeCounts, PerSecondRecord, RunFile};
use fwit_run_file::warning::WarningKind;
use fwit_run_file::{RunFileError, read_run_file};

use super::view::RunEndReason;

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

/// Completes the file of a run that `cause` has interrupted.
pub fn mark_as_recovered(mut file: RunFile, cause: &str) -> RunFile {
    let mut seconds = std::mem::take(&mut file.series.seconds);
    file.ended = RunEndReason::Recovered;
    count_unfinished_as_aborted(&mut file, &mut seconds);
    let ran_s = file.window.warmup_s + file.window.measured_s;
    file.health.add_hint(
        WarningKind::Interrupted,
        format!(
            "It was cut off after {}: {cause}. This is the data \
         saved until then; requests that were in flight count as aborted.",
            fwit_quantities::units::Micros::from_secs(ran_s.round())
        ),
    );
    file.series.seconds = seconds;
    file.checks = crate::checks::evaluate_checks(&file);
    file
}

/// Counts requests that were issued but have not ended as aborted, also in the last second.
fn count_unfinished_as_aborted(file: &mut RunFile, seconds: &mut [PerSecondRecord]) {
    let abort = |counts: &mut OutcomeCounts| {
        let ended: u64 = counts.counts_by_outcome().iter().sum();
        let unfinished = counts.issued.saturating_sub(ended);
        counts.aborted = counts.aborted.saturating_add(unfinished);
        unfinished
    };
    for entry in &mut file.counts {
        abort(&mut entry.counts);
    }
    for (op, counts) in file.totals.iter_mut().chain(file.warmup_totals.iter_mut()) {
        let unfinished = abort(counts);
        if unfinished > 0
            && let Some(last) = seconds.last_mut()
        {
            let op_second = last.ops.entry(op.clone()).or_default();
            op_second.aborted =
                op_second.aborted.saturating_add(unfinished.min(u64::from(u32::MAX)) as u32);
        }
    }
}

//! Recovers an interrupted run from the data that was saved during the run.
//!
//! Every few seconds, a *head* and a *part* are saved. The head is a run file with all sums, but
//! without seconds, and replaces the previous one. The part has the newest seconds, and is added to
//! the earlier parts.
//!
//! Tests: tests/engine/recovery.rs.

use super::view::Ended;
use fwit_model::json;
use fwit_run::warning::WarningKind;
use fwit_run::wire::{CountsFile, RunFile, SecondFile};
use fwit_run::{RunError, read};

/// Number of seconds by which a part overlaps the previous one. Wire timings, which arrive after
/// the answer, may have changed these seconds.
pub const OVERLAP: usize = 3;

/// The saved data of a run in progress, from its file so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kept {
    /// The head, as JSON.
    pub head: String,
    /// The part, as JSON: a list of seconds.
    pub seconds: String,
}

impl Kept {
    /// Splits a file into head and part.
    pub fn of(mut file: RunFile) -> Kept {
        let seconds = json::write(&file.series.seconds);
        file.series.seconds.clear();
        Kept { head: json::write(&file), seconds }
    }
}

/// Recovers a run from its newest head and all its parts, in the order in which they were saved.
pub fn recovered(head: &str, parts: &[String]) -> Result<RunFile, RunError> {
    let mut file = read(head.as_bytes())?;
    let mut seconds: Vec<SecondFile> = Vec::new();
    for (i, part) in parts.iter().enumerate() {
        let newer: Vec<SecondFile> = json::read(part.as_bytes()).map_err(|e| RunError::Broken {
            place: format!("part {} of its seconds, {}", i + 1, e.place),
            what: e.what,
        })?;
        if let Some(first) = newer.first() {
            seconds.retain(|s| s.t_s < first.t_s);
        }
        seconds.extend(newer);
    }
    file.ended = Ended::Recovered;
    cut_off(&mut file, &mut seconds);
    let ran_s = file.window.warmup_s + file.window.measured_s;
    file.health.hint(
        WarningKind::Interrupted,
        format!(
            "It was cut off after {}: its page was closed, or stopped working. What was kept until \
         then is here; requests that were under way count as aborted.",
            fwit_quantities::units::Micros::from_secs(ran_s.round())
        ),
    );
    file.series.seconds = seconds;
    file.checks = crate::checks::evaluate(&file);
    Ok(file)
}

/// Counts requests that were issued but have not ended as aborted, also in the last second.
fn cut_off(file: &mut RunFile, seconds: &mut [SecondFile]) {
    let abort = |counts: &mut CountsFile| {
        let ended: u64 = counts.outcomes().iter().sum();
        let open = counts.issued.saturating_sub(ended);
        counts.aborted = counts.aborted.saturating_add(open);
        open
    };
    for entry in &mut file.counts {
        abort(&mut entry.counts);
    }
    for (op, counts) in file.totals.iter_mut().chain(file.warmup_totals.iter_mut()) {
        let open = abort(counts);
        if open > 0
            && let Some(last) = seconds.last_mut()
        {
            let of_op = last.ops.entry(op.clone()).or_default();
            of_op.aborted = of_op.aborted.saturating_add(open.min(u64::from(u32::MAX)) as u32);
        }
    }
}

//! Completes the file of a run that was interrupted.

use fwit_run_file::format::{OutcomeCounts, PerSecondRecord, RunFile};
use fwit_run_file::warning::WarningKind;

use crate::run::view::RunEndReason;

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

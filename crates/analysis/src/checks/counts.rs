//! Sums up the outcomes of a run's requests for its checks.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::{OutcomeCounts, RunFile};

pub(super) const NOTHING_MEASURED_MESSAGE: &str = "no request was measured";

pub(super) fn sum_counts<'a>(counts: impl Iterator<Item = &'a OutcomeCounts>) -> OutcomeCounts {
    counts.fold(OutcomeCounts::default(), |mut sum, counts| {
        sum.merge(counts);
        sum
    })
}

/// The counts of all operations of a kind. Includes the warm-up, because `verify` covers it too.
pub(super) fn counts_for_operation_kind(file: &RunFile, kind: OperationKind) -> OutcomeCounts {
    let is_of_kind = |name: &str| file.operations.iter().any(|o| o.name == name && o.kind == kind);
    let all = file.totals.iter().chain(&file.warmup_totals);
    sum_counts(all.filter(|(op, _)| is_of_kind(op)).map(|(_, counts)| counts))
}

/// Whether no request of the measured time has succeeded or failed.
pub(super) fn has_no_outcomes(file: &RunFile) -> bool {
    file.totals.values().all(|counts| counts.successes() == 0 && counts.errors() == 0)
}

//! Warns of “not found” responses that suggest a wrong path or missing keys.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::count_format::format_integer;
use fwit_run_file::format::{OutcomeCounts, RunFile};

use crate::run::view::StatsRow;

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// A warning if nearly every response was “not found”, because a wrong path produces misleadingly
/// good latencies.
pub(super) fn mostly_not_found_warning(total: &StatsRow) -> Option<String> {
    let share =
        total.outcome_count(RequestOutcome::NotFound) as f64 / total.successes().max(1) as f64;
    (total.successes() >= MIN_RESPONSES_FOR_WARNING && share > MOSTLY_NOT_FOUND_SHARE).then(|| {
        format!(
            "{:.0} % of the responses were “not found”: do the keys exist, and are address and \
             path right?",
            100.0 * share
        )
    })
}

/// A warning if no read found anything. Their latencies are then those of a lookup that misses.
pub(super) fn all_reads_not_found_warning(file: &RunFile) -> Option<String> {
    let mut reads = OutcomeCounts::default();
    let read_ops = file.operations.iter().filter(|op| op.kind == OperationKind::Read);
    read_ops.filter_map(|op| file.totals.get(&op.name)).for_each(|counts| reads.merge(counts));
    (reads.not_found > 0 && reads.not_found == reads.successes()).then(|| {
        format!(
            "No read found anything: all {} ended as “not found”. Is the path right, and do the \
             writes store these keys?",
            format_integer(reads.not_found)
        )
    })
}

/// A warning about operations whose every response was “not found”. Their path may be wrong, and
/// their short latencies distort all figures.
pub(super) fn operation_not_found_warning(
    totals: &BTreeMap<String, OutcomeCounts>,
) -> Option<String> {
    let is_never = |counts: &OutcomeCounts| {
        counts.successes() >= MIN_RESPONSES_FOR_WARNING && counts.not_found == counts.successes()
    };
    let names: Vec<String> =
        totals.iter().filter(|(_, c)| is_never(c)).map(|(op, _)| format!("“{op}”")).collect();
    (!names.is_empty()).then(|| {
        format!("Every response to {} was “not found”: is the path right?", names.join(" and "))
    })
}

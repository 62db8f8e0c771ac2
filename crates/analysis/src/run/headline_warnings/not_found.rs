//! Finds “not found” responses that suggest a wrong path or missing keys. Their latencies are
//! misleadingly short.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::text_format::format_integer;

use crate::run::view::StatsRow;

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// Which responses were “not found”.
pub(super) enum NotFound {
    NearlyAll {
        share: f64,
    },
    AllReads {
        count: u64,
    },
    /// Every response to the operations with these names.
    WholeOperations(Vec<String>),
}

impl NotFound {
    pub(super) fn in_nearly_all(total: &StatsRow) -> Option<NotFound> {
        let share =
            total.outcome_count(RequestOutcome::NotFound) as f64 / total.successes().max(1) as f64;
        (total.successes() >= MIN_RESPONSES_FOR_WARNING && share > MOSTLY_NOT_FOUND_SHARE)
            .then_some(NotFound::NearlyAll { share })
    }

    /// `None` also if [`NotFound::in_nearly_all`] covers them.
    pub(super) fn in_some_operations(file: &RunFile, total: &StatsRow) -> Option<NotFound> {
        if NotFound::in_nearly_all(total).is_some() {
            return None;
        }
        NotFound::in_all_reads(file).or_else(|| NotFound::in_whole_operations(&file.totals))
    }

    fn in_all_reads(file: &RunFile) -> Option<NotFound> {
        let mut reads = OutcomeCounts::default();
        let read_ops = file.operations.iter().filter(|op| op.kind == OperationKind::Read);
        read_ops.filter_map(|op| file.totals.get(&op.name)).for_each(|counts| reads.merge(counts));
        let count = reads.not_found;
        (count > 0 && count == reads.successes()).then_some(NotFound::AllReads { count })
    }

    fn in_whole_operations(totals: &BTreeMap<String, OutcomeCounts>) -> Option<NotFound> {
        let never_found = totals.iter().filter(|(_, counts)| {
            counts.successes() >= MIN_RESPONSES_FOR_WARNING
                && counts.not_found == counts.successes()
        });
        let names = Vec::from_iter(never_found.map(|(op, _)| op.clone()));
        (!names.is_empty()).then_some(NotFound::WholeOperations(names))
    }

    pub(super) fn to_warning(&self) -> String {
        match self {
            NotFound::NearlyAll { share } => format!(
                "{:.0} % of the responses were “not found”: do the keys exist, and are address and \
                 path right?",
                100.0 * share
            ),
            NotFound::AllReads { count } => format!(
                "No read found anything: all {} ended as “not found”. Is the path right, and do the \
                 writes store these keys?",
                format_integer(*count)
            ),
            NotFound::WholeOperations(names) => {
                let names = Vec::from_iter(names.iter().map(|op| format!("“{op}”"))).join(" and ");
                format!("Every response to {names} was “not found”: is the path right?")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_about_an_operation_that_is_always_not_found() {
        let counts = |ok: u64, not_found: u64| {
            let mut outcomes = [0; RequestOutcome::COUNT];
            outcomes[RequestOutcome::Ok.index()] = ok;
            outcomes[RequestOutcome::NotFound.index()] = not_found;
            OutcomeCounts::new(ok + not_found, outcomes)
        };
        let warning = |wrong| {
            let totals = [("get", counts(100, 20)), ("list", wrong), ("rare", counts(0, 5))];
            let totals = BTreeMap::from(totals.map(|(op, counts)| (op.to_string(), counts)));
            NotFound::in_whole_operations(&totals).as_ref().map(NotFound::to_warning)
        };
        assert_eq!(warning(counts(1, 90)), None);
        let text = warning(counts(0, 90)).unwrap();
        assert_eq!(text, "Every response to “list” was “not found”: is the path right?");
    }
}

//! Finds the problems of a run as a whole.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};

use super::outages::{MIN_WARNED_S, Outage};
use super::problem::RunProblem;
use super::view::{ErrorGroup, StatsRow};
use crate::judgement::failures::are_most_requests;

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// The most important comes first.
pub(super) fn find_problems(
    file: &RunFile,
    total: &StatsRow,
    outages: &[Outage],
) -> Vec<RunProblem> {
    // Another tool's file may have no counts or no seconds.
    if file.source.is_some() && (total.issued == 0 || file.series.seconds.is_empty()) {
        return Vec::new();
    }
    let mut problems = find_problems_so_far(total, &file.errors, outages);
    if find_nearly_all_not_found(total).is_none() {
        problems.extend(find_no_read_found(file).or_else(|| find_never_found(&file.totals)));
    }
    problems.extend(find_several_leaders(file));
    problems.extend(file.nodes.iter().find_map(|node| {
        Some(RunProblem::SharedAddress { members: node.members?.into(), node: node.name.clone() })
    }));
    problems.extend(file.describe_incomplete_parts().map(RunProblem::IncompleteParts));
    if is_nothing_measured(total) {
        problems.extend(find_warmup_failures(file));
    }
    problems
}

/// Those that a run in progress can have too.
pub fn find_problems_so_far(
    total: &StatsRow,
    errors: &[ErrorGroup],
    outages: &[Outage],
) -> Vec<RunProblem> {
    if is_nothing_measured(total) {
        return vec![RunProblem::NothingMeasured];
    }
    let longest = outages.iter().rev().copied().max_by_key(|outage| outage.duration());
    let problems = [
        find_mostly_failed(total, errors),
        find_nearly_all_not_found(total),
        longest.filter(|it| it.duration().as_secs() >= MIN_WARNED_S.into()).map(RunProblem::Outage),
    ];
    problems.into_iter().flatten().collect()
}

fn is_nothing_measured(total: &StatsRow) -> bool {
    total.issued == 0 && total.completed == 0
}

fn find_mostly_failed(total: &StatsRow, errors: &[ErrorGroup]) -> Option<RunProblem> {
    let most_frequent = ErrorGroup::most_frequent(errors)?;
    let share = total.error_share();
    are_most_requests(share).then(|| RunProblem::MostlyFailed {
        share,
        has_successes: total.successes() > 0,
        error: most_frequent.text_and_node(),
        kind: most_frequent.kind_label().into(),
    })
}

fn find_nearly_all_not_found(total: &StatsRow) -> Option<RunProblem> {
    let share =
        total.outcome_count(RequestOutcome::NotFound) as f64 / total.successes().max(1) as f64;
    (total.successes() >= MIN_RESPONSES_FOR_WARNING && share > MOSTLY_NOT_FOUND_SHARE)
        .then_some(RunProblem::NearlyAllNotFound { share })
}

fn find_no_read_found(file: &RunFile) -> Option<RunProblem> {
    let read_ops = file.operations.iter().filter(|op| op.kind == OperationKind::Read);
    let reads: OutcomeCounts = read_ops.filter_map(|op| file.totals.get(&op.name)).sum();
    let count = reads.not_found;
    (count > 0 && count == reads.successes()).then_some(RunProblem::NoReadFound { count })
}

fn find_never_found(totals: &BTreeMap<String, OutcomeCounts>) -> Option<RunProblem> {
    let never_found = totals.iter().filter(|(_, counts)| {
        counts.successes() >= MIN_RESPONSES_FOR_WARNING && counts.not_found == counts.successes()
    });
    let names = Vec::from_iter(never_found.map(|(op, _)| op.clone()));
    (!names.is_empty()).then_some(RunProblem::NeverFound(names))
}

/// `None` after a fault or an election, because a node's last report may then be outdated.
fn find_several_leaders(file: &RunFile) -> Option<RunProblem> {
    let leaders = file.nodes.iter().filter(|node| node.leads == Some(true));
    let names = Vec::from_iter(leaders.map(|node| node.name.clone()));
    let is_steady = file.faults.is_empty()
        && file.leadership.iter().all(|history| history.elections().is_empty());
    (names.len() > 1 && is_steady).then_some(RunProblem::SeveralLeaders(names))
}

fn find_warmup_failures(file: &RunFile) -> Option<RunProblem> {
    let sum: OutcomeCounts = file.warmup_totals.values().sum();
    let ended = RequestOutcome::ALL.into_iter().zip(sum.counts_by_outcome());
    let failed = ended.filter(|(outcome, count)| outcome.is_error() && *count > 0);
    let (outcome, count) = failed.max_by_key(|(_, count)| *count)?;
    let issued = sum.issued;
    (2 * count > issued).then_some(RunProblem::WarmupFailures { outcome, count, issued })
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

    use super::*;

    fn total_row(ok: u64, network: u64) -> StatsRow {
        let mut row = StatsRow { issued: ok + network, completed: ok, ..StatsRow::default() };
        row.outcomes[RequestOutcome::Ok.index()] = ok;
        row.outcomes[RequestOutcome::Network.index()] = network;
        row
    }

    fn network_error_group(count: u64, text: &str) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome: RequestOutcome::Network,
            op: "get".into(),
            node: "n1".into(),
            text: text.into(),
            count,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        }
    }

    #[test]
    fn warns_when_every_request_failed() {
        let errors = [network_error_group(20, "HTTP 500"), network_error_group(10, "x")];
        let [problem] = &find_problems_so_far(&total_row(0, 30), &errors, &[])[..] else {
            panic!("not one problem");
        };
        assert_eq!(
            problem.to_string(),
            "Every request failed: most often “HTTP 500” at n1 (network)."
        );
        assert_eq!(find_problems_so_far(&total_row(0, 0), &[], &[]), [RunProblem::NothingMeasured]);
        assert_eq!(find_problems_so_far(&total_row(90, 10), &errors[1..], &[]), []);
    }

    #[test]
    fn warns_when_most_responses_are_not_found() {
        let problems = |found: u64, none: u64| {
            let mut row = total_row(found, 0);
            row.outcomes[RequestOutcome::NotFound.index()] = none;
            row.issued = found + none;
            row.completed = found + none;
            find_problems_so_far(&row, &[], &[])
        };
        assert_eq!(problems(0, 500), [RunProblem::NearlyAllNotFound { share: 1.0 }]);
        assert_eq!([problems(50, 450), problems(0, 19)], [[], []]);
    }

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
            find_never_found(&totals)
        };
        assert_eq!(warning(counts(1, 90)), None);
        assert_eq!(warning(counts(0, 90)), Some(RunProblem::NeverFound(vec!["list".into()])));
    }
}

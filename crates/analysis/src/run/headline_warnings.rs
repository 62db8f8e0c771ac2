//! Collects the one-sentence warnings that are shown above a run's results.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::text_format::{format_integer, join_with_and};

use super::outages::{MIN_WARNED_S, Outage};
use super::view::{ErrorGroup, StatsRow};
use crate::judgement::failures::are_most_requests;

/// The warnings for a run's file.
pub(super) fn run_headline_warnings(
    file: &RunFile,
    total: &StatsRow,
    outages: &[Outage],
) -> Vec<String> {
    // Another tool's file may have no counts or no seconds.
    if file.source.is_some() && (total.issued == 0 || file.series.seconds.is_empty()) {
        return Vec::new();
    }
    let mut headlines = build_headline_warnings(total, &file.errors, outages);
    headlines.extend(NotFound::in_some_operations(file, total).as_ref().map(NotFound::to_warning));
    headlines.extend(SeveralLeaders::find(file).as_ref().map(SeveralLeaders::to_warning));
    headlines.extend(describe_shared_address(file));
    headlines.extend(file.describe_incomplete_parts());
    if is_nothing_measured(total) {
        headlines.extend(WarmupFailures::find(file).map(WarmupFailures::to_warning));
    }
    headlines
}

/// The warnings, from the totals, the errors (the most frequent first), and the outages.
pub fn build_headline_warnings(
    total: &StatsRow,
    errors: &[ErrorGroup],
    outages: &[Outage],
) -> Vec<String> {
    if is_nothing_measured(total) {
        return vec!["No request was measured.".into()];
    }
    let longest = outages.iter().rev().max_by_key(|outage| outage.duration());
    let warnings = [
        MostlyFailed::find(total, errors).map(MostlyFailed::to_warning),
        NotFound::in_nearly_all(total).as_ref().map(NotFound::to_warning),
        longest.filter(|it| it.duration().as_secs() >= MIN_WARNED_S.into()).map(Outage::to_warning),
    ];
    warnings.into_iter().flatten().collect()
}

fn is_nothing_measured(total: &StatsRow) -> bool {
    total.issued == 0 && total.completed == 0
}

fn describe_shared_address(file: &RunFile) -> Option<String> {
    let (name, members) = file.nodes.iter().find_map(|node| Some((&node.name, node.members?)))?;
    Some(format!(
        "The address of {name} leads to at least {members} members, so their roles are unknown. To \
         see them, list each member's own address."
    ))
}

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// Finds “not found” responses that suggest a wrong path or missing keys. Their latencies are
/// misleadingly short.
enum NotFound {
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
    fn in_nearly_all(total: &StatsRow) -> Option<NotFound> {
        let share =
            total.outcome_count(RequestOutcome::NotFound) as f64 / total.successes().max(1) as f64;
        (total.successes() >= MIN_RESPONSES_FOR_WARNING && share > MOSTLY_NOT_FOUND_SHARE)
            .then_some(NotFound::NearlyAll { share })
    }

    /// `None` also if [`NotFound::in_nearly_all`] covers them.
    fn in_some_operations(file: &RunFile, total: &StatsRow) -> Option<NotFound> {
        if NotFound::in_nearly_all(total).is_some() {
            return None;
        }
        NotFound::in_all_reads(file).or_else(|| NotFound::in_whole_operations(&file.totals))
    }

    fn in_all_reads(file: &RunFile) -> Option<NotFound> {
        let read_ops = file.operations.iter().filter(|op| op.kind == OperationKind::Read);
        let reads: OutcomeCounts = read_ops.filter_map(|op| file.totals.get(&op.name)).sum();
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

    fn to_warning(&self) -> String {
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
                let names =
                    join_with_and(&Vec::from_iter(names.iter().map(|op| format!("“{op}”"))));
                format!("Every response to {names} was “not found”: is the path right?")
            }
        }
    }
}

/// Finds nodes that all report that they lead.
struct SeveralLeaders<'a>(Vec<&'a str>);

impl<'a> SeveralLeaders<'a> {
    /// `None` after a fault or an election, because a node's last report may then be outdated.
    fn find(file: &'a RunFile) -> Option<SeveralLeaders<'a>> {
        let leaders = file.nodes.iter().filter(|node| node.leads == Some(true));
        let names = Vec::from_iter(leaders.map(|node| node.name.as_str()));
        let is_steady = file.faults.is_empty()
            && file.leadership.iter().all(|history| history.elections().is_empty());
        (names.len() > 1 && is_steady).then_some(SeveralLeaders(names))
    }

    fn to_warning(&self) -> String {
        let names = join_with_and(&self.0);
        format!("{names} each report that they lead. Check that they belong to one cluster.")
    }
}

/// The error with which most requests before the measured time ended.
#[derive(Clone, Copy)]
struct WarmupFailures {
    outcome: RequestOutcome,
    count: u64,
    issued: u64,
}

impl WarmupFailures {
    fn find(file: &RunFile) -> Option<WarmupFailures> {
        let sum: OutcomeCounts = file.warmup_totals.values().sum();
        let ended = RequestOutcome::ALL.into_iter().zip(sum.counts_by_outcome());
        let failed = ended.filter(|(outcome, count)| outcome.is_error() && *count > 0);
        let (outcome, count) = failed.max_by_key(|(_, count)| *count)?;
        (2 * count > sum.issued).then_some(WarmupFailures { outcome, count, issued: sum.issued })
    }

    fn to_warning(self) -> String {
        let pause = if self.outcome == RequestOutcome::RateLimited {
            " The clients then paused for as long as the nodes asked for."
        } else {
            ""
        };
        format!(
            "Before the measured time, {} of {} requests ended as “{}”.{pause}",
            format_integer(self.count),
            format_integer(self.issued),
            self.outcome.label()
        )
    }
}

/// Finds out whether most requests failed.
#[derive(Clone, Copy)]
struct MostlyFailed<'a> {
    share: f64,
    has_successes: bool,
    most_frequent: &'a ErrorGroup,
}

impl<'a> MostlyFailed<'a> {
    fn find(total: &StatsRow, errors: &'a [ErrorGroup]) -> Option<MostlyFailed<'a>> {
        let most_frequent = ErrorGroup::most_frequent(errors)?;
        let share = total.error_share();
        let has_successes = total.successes() > 0;
        are_most_requests(share).then_some(MostlyFailed { share, has_successes, most_frequent })
    }

    fn to_warning(self) -> String {
        let extent = if self.has_successes {
            format!("Most requests failed: {:.0} %, ", 100.0 * self.share)
        } else {
            "Every request failed: ".into()
        };
        format!(
            "{extent}most often {} ({}).",
            self.most_frequent.text_and_node(),
            self.most_frequent.kind_label()
        )
    }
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
        let headlines = build_headline_warnings(
            &total_row(0, 1_314),
            &[network_error_group(1_314, "Failed to fetch")],
            &[],
        );
        assert_eq!(
            headlines,
            ["Every request failed: most often “Failed to fetch” at n1 (network)."]
        );
        let headlines = build_headline_warnings(
            &total_row(0, 30),
            &[network_error_group(20, "HTTP 500"), network_error_group(10, "x")],
            &[],
        );
        assert!(headlines[0].contains("most often “HTTP 500”"), "{headlines:?}");
        assert_eq!(
            build_headline_warnings(&total_row(0, 0), &[], &[]),
            ["No request was measured."]
        );
        assert_eq!(
            build_headline_warnings(&total_row(90, 10), &[network_error_group(10, "x")], &[]),
            Vec::<String>::new()
        );
    }

    #[test]
    fn warns_when_most_responses_are_not_found() {
        let warning = |found: u64, none: u64| {
            let mut row = total_row(found, 0);
            row.outcomes[RequestOutcome::NotFound.index()] = none;
            row.issued = found + none;
            row.completed = found + none;
            build_headline_warnings(&row, &[], &[]).join(" ")
        };
        assert!(
            warning(0, 500).starts_with("100 % of the responses were “not found”"),
            "{}",
            warning(0, 500)
        );
        assert_eq!(warning(50, 450) + &warning(0, 19), "");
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
            NotFound::in_whole_operations(&totals).as_ref().map(NotFound::to_warning)
        };
        assert_eq!(warning(counts(1, 90)), None);
        let text = warning(counts(0, 90)).unwrap();
        assert_eq!(text, "Every response to “list” was “not found”: is the path right?");
    }
}

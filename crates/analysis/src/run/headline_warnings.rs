//! Collects the one-sentence warnings that are shown above a run's results.

use std::collections::BTreeMap;
use std::ops::Range;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::leadership::WriteGap;
use fwit_run_file::text_format::{format_integer, join_with_and};
use fwit_run_file::timeline::TimelineEventKind;

use super::measured_seconds::count_successes;
use super::outages::{Outage, is_explained_by_freeze, write_gaps_of_cluster};
use super::second_state::{MIN_GAP_S, SecondState, find_unserved_ranges, is_unlikely_by_chance};
use super::view::{ErrorGroup, StatsRow};
use crate::judgement::failures::are_most_requests;

/// The warnings for a run's file.
pub(super) fn run_headline_warnings(file: &RunFile, total: &StatsRow) -> Vec<String> {
    // Another tool's file may have no counts or no seconds.
    if file.source.is_some() && (total.issued == 0 || file.series.seconds.is_empty()) {
        return Vec::new();
    }
    let mut seconds = list_second_activity(file);
    // A gap between acknowledged writes is timed exactly, unlike the seconds without a success.
    let outage = longest_exact_outage(file, &seconds);
    if let Some(outage) = outage {
        seconds.retain(|second| !second.begins_between(outage.from_s, outage.until_s));
    }
    let mut headlines = build_headline_warnings(total, &file.errors, &seconds);
    headlines.extend(outage.as_ref().map(Outage::to_warning));
    headlines.extend(NotFound::in_some_operations(file, total).as_ref().map(NotFound::to_warning));
    headlines.extend(SeveralLeaders::find(file).as_ref().map(SeveralLeaders::to_warning));
    headlines.extend(file.describe_incomplete_parts());
    if is_nothing_measured(total) {
        headlines.extend(WarmupFailures::find(file).map(WarmupFailures::to_warning));
    }
    headlines
}

/// The warnings, from the totals, the errors (the most frequent first), and the finished seconds of
/// the measured window.
pub fn build_headline_warnings(
    total: &StatsRow,
    errors: &[ErrorGroup],
    seconds: &[SecondActivity],
) -> Vec<String> {
    if is_nothing_measured(total) {
        return vec!["No request was measured.".into()];
    }
    let warnings = [
        MostlyFailed::find(total, errors).map(MostlyFailed::to_warning),
        NotFound::in_nearly_all(total).as_ref().map(NotFound::to_warning),
        SilentGap::find(total.completed, seconds).map(SilentGap::to_warning),
    ];
    warnings.into_iter().flatten().collect()
}

fn is_nothing_measured(total: &StatsRow) -> bool {
    total.issued == 0 && total.completed == 0
}

/// Longest run, in seconds: a day.
const MAX_RUN_S: usize = 86_400;
/// A window of whole seconds may be shorter by a rounding error, s.
const ROUNDING_TOLERANCE_S: f64 = 1e-6;

/// A second of the measured window.
#[derive(Clone, Copy, Debug)]
pub struct SecondActivity {
    /// Seconds since the start of the run.
    pub t_s: u32,
    pub state: SecondState,
}

impl SecondActivity {
    fn begins_between(&self, from_s: f64, until_s: f64) -> bool {
        (from_s..until_s).contains(&f64::from(self.t_s))
    }
}

/// The complete seconds of the measured window.
fn list_second_activity(file: &RunFile) -> Vec<SecondActivity> {
    let first_s = file.window.warmup_s.floor();
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_complete = |t_s: u32| f64::from(t_s) + 1.0 <= end_s + ROUNDING_TOLERANCE_S;
    let activity = |t_s, errors, state| {
        let is_unobserved =
            state != SecondState::Served && is_explained_by_freeze(file, t_s, errors);
        SecondActivity { t_s, state: if is_unobserved { SecondState::Unobserved } else { state } }
    };
    let mut seconds = Vec::new();
    for second in &file.series.seconds {
        if f64::from(second.t_s) >= first_s && is_complete(second.t_s) {
            let successes = count_successes(second);
            let errors = second.ops.values().map(|op| u64::from(op.errors)).sum();
            let state = SecondState::new(successes, errors, second.in_flight + second.waiting);
            seconds.push(activity(second.t_s, errors, state));
        }
    }
    if has_continuous_demand(file) {
        // The file has no seconds after the last request.
        let next = seconds.last().map_or(first_s as u32, |last| last.t_s + 1);
        let more = (next..).take_while(|t_s| is_complete(*t_s)).take(MAX_RUN_S);
        seconds.extend(more.map(|t_s| activity(t_s, 0, SecondState::Idle)));
        for second in seconds.iter_mut().filter(|second| second.state == SecondState::Idle) {
            second.state = SecondState::Unserved;
        }
    }
    seconds
}

/// Whether only failures can keep the clients of a closed load quiet for a second. They then back off.
fn has_continuous_demand(file: &RunFile) -> bool {
    let load = &file.plan.load;
    let changed = file.timeline.iter().any(|event| event.kind == TimelineEventKind::Level);
    let longest_think_ms: f64 = load.think_ms.iter().chain(&load.think_jitter_ms).sum();
    let has_planned_pauses = !file.flows.is_empty() || longest_think_ms > 1_000.0;
    file.source.is_none()
        && !load.is_open()
        && load.stages.is_empty()
        && !changed
        && !has_planned_pauses
}

/// The longest gap between acknowledged writes that has several silent seconds, and that ended
/// before the run did.
fn longest_exact_outage(file: &RunFile, seconds: &[SecondActivity]) -> Option<Outage> {
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_outage = |gap: &WriteGap| {
        let inside = seconds.iter().filter(|second| second.begins_between(gap.from_s, gap.until_s));
        gap.until_s + 1.0 < end_s
            && find_unserved_ranges(inside.map(|second| second.state)).into_iter().flatten().count()
                >= MIN_GAP_S
    };

    let gaps = write_gaps_of_cluster(file).into_iter().filter(is_outage);
    let WriteGap { from_s, until_s, is_lower_bound, .. } =
        gaps.max_by(|a, b| a.length_s().total_cmp(&b.length_s()))?;
    Some(Outage { from_s, until_s, is_writes_only: false, is_exact: !is_lower_bound })
}

/// Finds the longest time without a successful request.
#[derive(Clone, Copy)]
struct SilentGap {
    start_s: u32,
    length_s: usize,
    lasts_until_end: bool,
}

impl SilentGap {
    /// The longest gap, if successes were expected in it. `completed` counts those of the run.
    fn find(completed: u64, seconds: &[SecondActivity]) -> Option<SilentGap> {
        let ranges = find_unserved_ranges(seconds.iter().map(|second| second.state));
        let longest = ranges.into_iter().rev().max_by_key(Range::len)?;
        let length_s = longest.len();
        let usual_per_s = completed as f64 / (seconds.len() - length_s).max(1) as f64;
        if length_s < MIN_GAP_S || !is_unlikely_by_chance(usual_per_s, length_s as f64) {
            return None;
        }
        let start_s = seconds.get(longest.start)?.t_s;
        Some(SilentGap { start_s, length_s, lasts_until_end: longest.end == seconds.len() })
    }

    fn to_warning(self) -> String {
        let SilentGap { start_s, length_s, lasts_until_end } = self;
        if lasts_until_end {
            return format!("No request succeeded in the last {length_s} s of the measured time.");
        }
        let start = format!("{}:{:02}", start_s / 60, start_s % 60);
        format!("No request succeeded for at least {length_s} s, from {start} on.")
    }
}

// Finds “not found” responses that suggest a wrong path or missing keys. Their latencies are
// misleadingly short.

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// Which responses were “not found”.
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

    fn seconds_with_successes(successes: &[u32]) -> Vec<SecondActivity> {
        let second = |(t, successes): (usize, &u32)| SecondActivity {
            t_s: t as u32,
            state: SecondState::new((*successes).into(), 0, 2.0),
        };
        successes.iter().enumerate().map(second).collect()
    }

    fn gap_warning(completed: u64, successes: &[u32]) -> Option<String> {
        SilentGap::find(completed, &seconds_with_successes(successes)).map(SilentGap::to_warning)
    }

    #[test]
    fn reports_a_long_response_gap_with_its_start() {
        let mut successes = [100; 24];
        assert_eq!(gap_warning(2_400, &successes), None);
        successes[16..].fill(0);
        let text = gap_warning(1_600, &successes).unwrap();
        assert_eq!(text, "No request succeeded in the last 8 s of the measured time.");
        successes[20] = 1;
        let text = gap_warning(1_601, &successes).unwrap();
        assert_eq!(text, "No request succeeded for at least 4 s, from 0:16 on.");
        // At about one response per second, three seconds without one are not unusual.
        let slow = [1, 1, 0, 0, 0, 1, 1, 2, 1];
        assert_eq!(gap_warning(7, &slow), None);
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

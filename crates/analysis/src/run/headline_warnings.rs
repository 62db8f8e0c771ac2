//! One-sentence warnings that are shown above a run's results: nothing was measured, every request
//! failed, no request succeeded for a long time.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::count_format::format_integer;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::leadership::WriteGap;
use fwit_run_file::timeline::TimelineEventKind;

use super::outages::{Outage, was_frozen_in_second, write_gaps_of_cluster};
use super::view::{ErrorGroup, StatsRow};

/// If more than this fraction of the non-error responses is “not found” …
const MOSTLY_NOT_FOUND_SHARE: f64 = 0.95;
/// … and there are at least this many of them, the keys, the address or the path may be wrong.
const MIN_RESPONSES_FOR_WARNING: u64 = 20;

/// A gap without successful requests is reported if it lasts at least this many seconds …
const MIN_GAP_S: usize = 3;
/// … and if at least this many successful requests were expected in it.
const MIN_EXPECTED_IN_GAP: f64 = 10.0;

/// Longest run, in seconds: a day.
const MAX_RUN_S: usize = 86_400;
/// A window of whole seconds may be shorter by a rounding error, s.
const ROUNDING_TOLERANCE_S: f64 = 1e-6;

/// A second of the measured window.
#[derive(Clone, Copy, Debug)]
pub struct SecondActivity {
    /// Seconds since the start of the run.
    pub t_s: u32,
    /// Requests that succeeded in this second.
    pub successes: u32,
    /// Requests in flight or waiting, on average.
    pub pending_requests: f32,
}

impl SecondActivity {
    /// Whether no request succeeded, although some were pending.
    fn is_silent(&self) -> bool {
        self.successes == 0 && self.pending_requests > 0.0
    }

    fn begins_between(&self, from_s: f64, until_s: f64) -> bool {
        (from_s..until_s).contains(&f64::from(self.t_s))
    }
}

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
    if mostly_not_found_warning(total).is_none() {
        headlines.extend(
            all_reads_not_found_warning(file).or_else(|| operation_not_found_warning(&file.totals)),
        );
    }
    headlines.extend(several_leaders_warning(file));
    headlines.extend(super::useless_responses::protocol_version_hints(file));
    headlines.extend(match &file.joined {
        Some(joined) => joined
            .describe_problems()
            .map(|problems| format!("This is not the planned load: {problems}.")),
        None => fwit_run_file::browsers::incomplete_browsers_warning(&file.browsers),
    });
    if total.issued == 0 && total.completed == 0 {
        headlines.extend(warmup_failures_warning(file));
    }
    headlines
}

/// The complete seconds of the measured window.
fn list_second_activity(file: &RunFile) -> Vec<SecondActivity> {
    let first_s = file.window.warmup_s.floor();
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_complete = |t_s: u32| f64::from(t_s) + 1.0 <= end_s + ROUNDING_TOLERANCE_S;
    let mut seconds = Vec::new();
    for second in &file.series.seconds {
        if f64::from(second.t_s) >= first_s && is_complete(second.t_s) {
            seconds.push(SecondActivity {
                t_s: second.t_s,
                successes: second.ops.values().map(|op| op.successes).fold(0, u32::saturating_add),
                pending_requests: second.in_flight + second.waiting,
            });
        }
    }
    if has_continuous_demand(file) {
        // The file has no seconds after the last request.
        let next = seconds.last().map_or(first_s as u32, |last| last.t_s + 1);
        let more = (next..).take_while(|t_s| is_complete(*t_s)).take(MAX_RUN_S);
        seconds.extend(more.map(|t_s| SecondActivity { t_s, successes: 0, pending_requests: 1.0 }));
        for second in &mut seconds {
            second.pending_requests = second.pending_requests.max(1.0);
        }
    }
    // While fwit itself does not run, nobody waits for the cluster.
    for second in &mut seconds {
        if second.successes == 0 && was_frozen_in_second(file, second.t_s) {
            second.pending_requests = 0.0;
        }
    }
    seconds
}

/// The longest gap between acknowledged writes that has several silent seconds, and that ended
/// before the run did.
fn longest_exact_outage(file: &RunFile, seconds: &[SecondActivity]) -> Option<Outage> {
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_outage = |gap: &WriteGap| {
        let inside = seconds.iter().filter(|second| second.begins_between(gap.from_s, gap.until_s));
        gap.until_s + 1.0 < end_s && inside.filter(|second| second.is_silent()).count() >= MIN_GAP_S
    };
    let length_s = |gap: &WriteGap| gap.until_s - gap.from_s;
    let gaps = write_gaps_of_cluster(file).into_iter().filter(is_outage);
    let WriteGap { from_s, until_s, .. } =
        gaps.max_by(|a, b| length_s(a).total_cmp(&length_s(b)))?;
    Some(Outage { from_s, until_s, is_writes_only: false, is_exact: true })
}

/// After a fault or an election, a node's last report may be outdated instead.
fn several_leaders_warning(file: &RunFile) -> Option<String> {
    let leaders = Vec::from_iter(
        file.nodes.iter().filter(|node| node.leads == Some(true)).map(|node| node.name.as_str()),
    );
    let is_steady = file.faults.is_empty()
        && file.leadership.iter().all(|history| history.elections().is_empty());
    (leaders.len() > 1 && is_steady).then(|| {
        format!(
            "{} each report that they lead. Check that they belong to one cluster.",
            leaders.join(" and ")
        )
    })
}

/// Whether clients want to send requests all the time, also while they pause.
fn has_continuous_demand(file: &RunFile) -> bool {
    let load = &file.plan.load;
    let changed = file.timeline.iter().any(|event| event.kind == TimelineEventKind::Level);
    file.source.is_none() && !load.is_open() && load.stages.is_empty() && !changed
}

/// How the requests before the measured time ended, if that explains why there are none in it.
fn warmup_failures_warning(file: &RunFile) -> Option<String> {
    let mut sum = OutcomeCounts::default();
    file.warmup_totals.values().for_each(|counts| sum.merge(counts));
    let all = sum.issued;
    let ended = RequestOutcome::ALL.into_iter().zip(sum.counts_by_outcome());
    let failed = ended.filter(|(o, n)| o.is_error() && *n > 0);
    let (most_frequent, count) = failed.max_by_key(|(_, n)| *n).filter(|(_, n)| 2 * n > all)?;
    let pause = if most_frequent == RequestOutcome::RateLimited {
        " The clients then paused for as long as the nodes asked for."
    } else {
        ""
    };
    Some(format!(
        "Before the measured time, {} of {} requests ended as “{}”.{pause}",
        format_integer(count),
        format_integer(all),
        most_frequent.label()
    ))
}

/// The warnings, from the totals, the errors (the most frequent first), and the finished seconds of
/// the measured window.
pub fn build_headline_warnings(
    total: &StatsRow,
    errors: &[ErrorGroup],
    seconds: &[SecondActivity],
) -> Vec<String> {
    if total.issued == 0 && total.completed == 0 {
        return vec!["No request was measured.".into()];
    }
    let failures = mostly_failed_warning(total, errors).into_iter();
    failures
        .chain(mostly_not_found_warning(total))
        .chain(no_success_gap_warning(total, seconds))
        .collect()
}

/// A warning if nearly every response was “not found”, because a wrong path produces misleadingly
/// good latencies.
fn mostly_not_found_warning(total: &StatsRow) -> Option<String> {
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
fn all_reads_not_found_warning(file: &RunFile) -> Option<String> {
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
fn operation_not_found_warning(totals: &BTreeMap<String, OutcomeCounts>) -> Option<String> {
    let is_never = |counts: &OutcomeCounts| {
        counts.successes() >= MIN_RESPONSES_FOR_WARNING && counts.not_found == counts.successes()
    };
    let names: Vec<String> =
        totals.iter().filter(|(_, c)| is_never(c)).map(|(op, _)| format!("“{op}”")).collect();
    (!names.is_empty()).then(|| {
        format!("Every response to {} was “not found”: is the path right?", names.join(" and "))
    })
}

/// A warning if more requests failed than succeeded.
fn mostly_failed_warning(total: &StatsRow, errors: &[ErrorGroup]) -> Option<String> {
    let most_frequent = errors.iter().max_by_key(|error| error.count)?;
    let share = total.error_share();
    crate::judgement::failures::are_most_requests(share).then(|| {
        let extent = match total.successes() {
            0 => "Every request failed: ".into(),
            _ => format!("Most requests failed: {:.0} %, ", 100.0 * share),
        };
        format!(
            "{extent}most often “{}” at {} ({}).",
            most_frequent.text,
            most_frequent.failing_node(),
            most_frequent.kind_label()
        )
    })
}

/// A warning about the longest gap without a successful request, if some were expected in it.
fn no_success_gap_warning(total: &StatsRow, seconds: &[SecondActivity]) -> Option<String> {
    let mut longest = 0..0;
    let mut from = 0;
    for (i, second) in seconds.iter().enumerate() {
        if !second.is_silent() {
            from = i + 1;
        } else if i + 1 - from > longest.len() {
            longest = from..i + 1;
        }
    }
    let active_seconds = seconds.len() - longest.len();
    let usual = total.completed as f64 / active_seconds.max(1) as f64;
    if longest.len() < MIN_GAP_S || usual * (longest.len() as f64) < MIN_EXPECTED_IN_GAP {
        return None;
    }
    let length = longest.len();
    if longest.end == seconds.len() {
        return Some(format!("No request succeeded in the last {length} s of the measured time."));
    }
    let start_s = seconds.get(longest.start)?.t_s;
    Some(format!(
        "No request succeeded for at least {length} s, from {}:{:02} on.",
        start_s / 60,
        start_s % 60
    ))
}

#[cfg(test)]
mod tests {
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

    fn seconds_with_successes(successes: &[u32]) -> Vec<SecondActivity> {
        let second = |(t, successes): (usize, &u32)| SecondActivity {
            t_s: t as u32,
            successes: *successes,
            pending_requests: 2.0,
        };
        successes.iter().enumerate().map(second).collect()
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
            operation_not_found_warning(&totals.map(|(op, counts)| (op.to_string(), counts)).into())
        };
        assert_eq!(warning(counts(1, 90)), None);
        let text = warning(counts(0, 90)).unwrap();
        assert_eq!(text, "Every response to “list” was “not found”: is the path right?");
    }

    #[test]
    fn reports_a_long_response_gap_with_its_start() {
        let mut successes = [100; 24];
        assert_eq!(
            no_success_gap_warning(&total_row(2_400, 0), &seconds_with_successes(&successes)),
            None
        );
        successes[16..].fill(0);
        let text =
            no_success_gap_warning(&total_row(1_600, 0), &seconds_with_successes(&successes))
                .unwrap();
        assert_eq!(text, "No request succeeded in the last 8 s of the measured time.");
        successes[20] = 1;
        let text =
            no_success_gap_warning(&total_row(1_601, 0), &seconds_with_successes(&successes))
                .unwrap();
        assert_eq!(text, "No request succeeded for at least 4 s, from 0:16 on.");
        // At about one response per second, three seconds without one are not unusual.
        let slow = [1, 1, 0, 0, 0, 1, 1, 2, 1];
        assert_eq!(no_success_gap_warning(&total_row(7, 0), &seconds_with_successes(&slow)), None);
    }
}

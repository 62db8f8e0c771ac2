//! Warnings to show before all numbers of a run: that nothing was measured, that every request
//! failed, that there was no answer for a long time. One sentence each.

use std::collections::BTreeMap;

use super::view::{ErrorGroup, Row};
use fwit_model::protocol::Kind;
use fwit_quantities::sample::Outcome;
use fwit_run::counted::thousands;
use fwit_run::timeline::EventKind;
use fwit_run::wire::{CountsFile, RunFile};

/// If more than this share of the requests failed, there is a warning before all numbers.
pub const FAILED_MOST: f64 = 0.5;

/// If more than this share of the answers is “not found” …
const NOTHING_FOUND: f64 = 0.95;
/// … and there are at least this many answers, the keys, the address or the path may be wrong.
const ANSWERS_LEAST: u64 = 20;

/// A time without answers is reported if it has at least this many seconds …
const GAP_LEAST: usize = 3;
/// … and if at least this many answers were expected in it.
const EXPECTED_LEAST: f64 = 10.0;

/// Longest run, in seconds: a day.
const SECONDS_MAX: usize = 86_400;

/// A second of the measured window.
#[derive(Clone, Copy, Debug)]
pub struct SecondFacts {
    /// Seconds since the start of the run.
    pub t_s: u32,
    /// Answers that arrived in it.
    pub answers: u32,
    /// Requests in flight or waiting, on average.
    pub wanted: f32,
}

/// The warnings for a run's file.
pub(super) fn of_file(file: &RunFile, total: &Row) -> Vec<String> {
    // Another tool's file may have no counts or no seconds.
    if file.source.is_some() && (total.issued == 0 || file.series.seconds.is_empty()) {
        return Vec::new();
    }
    let (from, to) = (file.window.warmup_s, file.window.warmup_s + file.window.measured_s);
    let mut seconds: Vec<_> = file
        .series
        .seconds
        .iter()
        .filter(|s| f64::from(s.t_s) >= from.floor() && f64::from(s.t_s) + 1.0 <= to + 1e-6)
        .map(|s| SecondFacts {
            t_s: s.t_s,
            answers: s.ops.values().fold(0, |sum, op| sum.saturating_add(op.answers)),
            wanted: s.in_flight + s.waiting,
        })
        .collect();
    if has_constant_clients(file) {
        // The file has no seconds after the last request.
        let next = seconds.last().map_or(from.floor() as u32, |last| last.t_s + 1);
        let more = (next..).take_while(|t_s| f64::from(*t_s) + 1.0 <= to + 1e-6).take(SECONDS_MAX);
        seconds.extend(more.map(|t_s| SecondFacts { t_s, answers: 0, wanted: 1.0 }));
        seconds.iter_mut().for_each(|second| second.wanted = second.wanted.max(1.0));
    }
    let mut headlines = sentences(total, &file.errors, &seconds);
    if nothing_found(total).is_none() {
        headlines.extend(no_read_found(file).or_else(|| never_found(&file.totals)));
    }
    headlines.extend(fwit_run::browsers::headline(&file.browsers));
    if total.issued == 0 && total.completed == 0 {
        headlines.extend(before(file));
    }
    headlines
}

/// Whether clients want to send requests all the time, also while they pause.
fn has_constant_clients(file: &RunFile) -> bool {
    let load = &file.plan.load;
    let changed = file.timeline.iter().any(|event| event.kind == EventKind::Level);
    file.source.is_none() && load.model == "closed" && load.stages.is_empty() && !changed
}

/// How the requests before the measured time ended, if that explains why there are none in it.
fn before(file: &RunFile) -> Option<String> {
    let mut sum = CountsFile::default();
    file.warmup_totals.values().for_each(|counts| sum.merge(counts));
    let all = sum.issued;
    let ended = Outcome::ALL.into_iter().zip(sum.outcomes());
    let failed = ended.filter(|(o, n)| o.is_error() && *n > 0);
    let (most, count) = failed.max_by_key(|(_, n)| *n).filter(|(_, n)| 2 * n > all)?;
    let pause = if most == Outcome::RateLimited {
        " The clients then paused for as long as the nodes asked for."
    } else {
        ""
    };
    Some(format!(
        "Before the measured time, {} of {} requests ended as “{}”.{pause}",
        thousands(count),
        thousands(all),
        most.label()
    ))
}

/// The warnings, from the totals, the errors (the most frequent first), and the finished seconds of
/// the measured window.
pub fn sentences(total: &Row, errors: &[ErrorGroup], seconds: &[SecondFacts]) -> Vec<String> {
    if total.issued == 0 && total.completed == 0 {
        return vec!["No request was measured.".into()];
    }
    if total.answers() == 0 && total.completed == 0 && total.errors() > 0 {
        return vec![all_failed(total, errors)];
    }
    let failures = most_failed(total, errors).into_iter();
    failures.chain(nothing_found(total)).chain(gap(total, seconds)).collect()
}

/// A warning if nearly every answer was “not found”: a wrong path results in very good
/// latencies.
fn nothing_found(total: &Row) -> Option<String> {
    let share = total.count(Outcome::NotFound) as f64 / total.answers().max(1) as f64;
    (total.answers() >= ANSWERS_LEAST && share > NOTHING_FOUND).then(|| {
        format!(
            "{:.0} % of the answers were “not found”: do the keys exist, and are address and path \
             right?",
            100.0 * share
        )
    })
}

/// A warning if no read found anything. Their latencies are then those of a lookup that misses.
fn no_read_found(file: &RunFile) -> Option<String> {
    let mut reads = CountsFile::default();
    let read_ops = file.operations.iter().filter(|op| op.kind == Kind::Read);
    read_ops.filter_map(|op| file.totals.get(&op.name)).for_each(|counts| reads.merge(counts));
    (reads.not_found > 0 && reads.not_found == reads.answers()).then(|| {
        format!(
            "No read found anything: all {} ended as “not found”. Is the path right, and do the \
             writes store these keys?",
            thousands(reads.not_found)
        )
    })
}

/// A warning about an operation to which every answer was “not found”. Its path may be wrong, and
/// its short latencies are in all figures.
fn never_found(totals: &BTreeMap<String, CountsFile>) -> Option<String> {
    let is_never = |counts: &CountsFile| {
        counts.answers() >= ANSWERS_LEAST && counts.not_found == counts.answers()
    };
    let names: Vec<String> =
        totals.iter().filter(|(_, c)| is_never(c)).map(|(op, _)| format!("“{op}”")).collect();
    (!names.is_empty()).then(|| {
        format!("Every answer to {} was “not found”: is the path right?", names.join(" and "))
    })
}

/// A warning if more requests failed than were answered.
fn most_failed(total: &Row, errors: &[ErrorGroup]) -> Option<String> {
    let most = errors.iter().max_by_key(|error| error.count)?;
    let share = total.error_share();
    (share > FAILED_MOST && total.issued > 0).then(|| {
        format!(
            "Most requests failed: {:.0} %, most often “{}” at {} ({}).",
            100.0 * share,
            most.text,
            most.node,
            most.outcome.label()
        )
    })
}

fn all_failed(total: &Row, errors: &[ErrorGroup]) -> String {
    let all = thousands(total.errors());
    let Some(most) = errors.iter().max_by_key(|e| e.count) else {
        return format!("Every request failed: all {all}.");
    };
    let times = format!("{} times “{}” at {}", thousands(most.count), most.text, most.node);
    let class = most.outcome.label();
    if most.count == total.errors() {
        format!("Every request failed: {times} ({class}).")
    } else {
        format!("Every request failed: all {all}, most often {times} ({class}).")
    }
}

/// A warning about the longest time without an answer, if answers were expected in it.
fn gap(total: &Row, seconds: &[SecondFacts]) -> Option<String> {
    let silent = |s: &SecondFacts| s.answers == 0 && s.wanted > 0.0;
    let mut longest = 0..0;
    let mut from = 0;
    for (i, second) in seconds.iter().enumerate() {
        if !silent(second) {
            from = i + 1;
        } else if i + 1 - from > longest.len() {
            longest = from..i + 1;
        }
    }
    let spoken = seconds.len() - longest.len();
    let usual = total.completed as f64 / spoken.max(1) as f64;
    if longest.len() < GAP_LEAST || usual * (longest.len() as f64) < EXPECTED_LEAST {
        return None;
    }
    let length = longest.len();
    if longest.end == seconds.len() {
        return Some(format!("No answer came in the last {length} s of the measured time."));
    }
    let at = seconds.get(longest.start)?.t_s;
    Some(format!("No answer came for at least {length} s, from {}:{:02} on.", at / 60, at % 60))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn total(ok: u64, network: u64) -> Row {
        let mut row = Row { issued: ok + network, completed: ok, ..Row::default() };
        row.outcomes[Outcome::Ok.index()] = ok;
        row.outcomes[Outcome::Network.index()] = network;
        row
    }

    fn group(count: u64, text: &str) -> ErrorGroup {
        ErrorGroup {
            outcome: Outcome::Network,
            op: "get".into(),
            node: "n1".into(),
            text: text.into(),
            count,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        }
    }

    fn seconds(answers: &[u32]) -> Vec<SecondFacts> {
        let second = |(t, answers): (usize, &u32)| SecondFacts {
            t_s: t as u32,
            answers: *answers,
            wanted: 2.0,
        };
        answers.iter().enumerate().map(second).collect()
    }

    #[test]
    fn a_run_in_which_everything_fails_begins_with_that() {
        let headlines = sentences(&total(0, 1_314), &[group(1_314, "Failed to fetch")], &[]);
        assert_eq!(
            headlines,
            ["Every request failed: 1,314 times “Failed to fetch” at n1 (network)."]
        );
        let headlines = sentences(&total(0, 30), &[group(20, "HTTP 500"), group(10, "x")], &[]);
        assert!(headlines[0].contains("all 30, most often 20 times “HTTP 500”"), "{headlines:?}");
        assert_eq!(sentences(&total(0, 0), &[], &[]), ["No request was measured."]);
        assert_eq!(sentences(&total(90, 10), &[group(10, "x")], &[]), Vec::<String>::new());
    }

    #[test]
    fn answers_that_find_nothing_are_named() {
        let warning = |found: u64, none: u64| {
            let mut row = total(found, 0);
            row.outcomes[Outcome::NotFound.index()] = none;
            (row.issued, row.completed) = (found + none, found + none);
            sentences(&row, &[], &[]).join(" ")
        };
        assert!(
            warning(0, 500).starts_with("100 % of the answers were “not found”"),
            "{}",
            warning(0, 500)
        );
        assert_eq!(warning(50, 450) + &warning(0, 19), "");
    }

    #[test]
    fn an_operation_that_finds_nothing_is_named() {
        let counts = |ok: u64, not_found: u64| {
            let mut outcomes = [0; Outcome::COUNT];
            outcomes[Outcome::Ok.index()] = ok;
            outcomes[Outcome::NotFound.index()] = not_found;
            CountsFile::new(ok + not_found, outcomes)
        };
        let warning = |wrong| {
            let totals = [("get", counts(100, 20)), ("list", wrong), ("rare", counts(0, 5))];
            never_found(&totals.map(|(op, counts)| (op.to_string(), counts)).into())
        };
        assert_eq!(warning(counts(1, 90)), None);
        let text = warning(counts(0, 90)).unwrap();
        assert_eq!(text, "Every answer to “list” was “not found”: is the path right?");
    }

    #[test]
    fn a_long_silence_is_told_with_its_place() {
        let mut answers = [100; 24];
        assert_eq!(gap(&total(2_400, 0), &seconds(&answers)), None);
        answers[16..].fill(0);
        let text = gap(&total(1_600, 0), &seconds(&answers)).unwrap();
        assert_eq!(text, "No answer came in the last 8 s of the measured time.");
        answers[20] = 1;
        let text = gap(&total(1_601, 0), &seconds(&answers)).unwrap();
        assert_eq!(text, "No answer came for at least 4 s, from 0:16 on.");
        // At about one answer per second, three seconds without an answer are not unusual.
        let slow = [1, 1, 0, 0, 0, 1, 1, 2, 1];
        assert_eq!(gap(&total(7, 0), &seconds(&slow)), None);
    }
}

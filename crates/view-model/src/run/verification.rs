//! Describes the results of a run's correctness checks: keys and counters that were read back, and
//! reads checked under load.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{
    CounterVerification, ReadVerification, RunView, StatsRow, UncheckedCount, VerificationResult,
    ViolationKind,
};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::{AxisQuantity, format_run_time};
use fwit_chart::readout::LegendEntry;
use fwit_chart::spans::{SpanChartBar, timeline_plot};
use fwit_plan::plan::validate_plan;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, Operation, OperationKind};
use fwit_quantities::units::Micros;
use fwit_run_file::leadership::LeaderElection;
use fwit_run_file::verification::{
    HistoryOperation, LinearizabilityResult, NonLinearizableHistory,
};

use super::nodes::describe_election_outcome;
use crate::charts::{OptionalChart, some_chart};
use crate::number_format::{format_count_with_noun, format_integer};

/// A sentence about one part of the results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct VerificationSentence {
    pub text: String,
    /// The checks that evaluate the deviations in `text`. Empty if it reports none.
    concerned_checks: Vec<CheckKind>,
}

impl VerificationSentence {
    /// `deviations` has the count that `text` reports for each check.
    fn new(text: String, deviations: &[(CheckKind, u64)]) -> VerificationSentence {
        let found = deviations.iter().filter(|(_, count)| *count > 0);
        VerificationSentence { text, concerned_checks: found.map(|(kind, _)| *kind).collect() }
    }

    /// Whether it reports a deviation that has failed one of the run's `checks`. A deviation alone
    /// is no failure: for example, the protocol may allow stale reads.
    pub fn reports_failure(&self, checks: &[Check]) -> bool {
        let mut failed = checks.iter().filter(|check| check.status == CheckStatus::Failed);
        failed.any(|check| self.concerned_checks.contains(&check.kind))
    }
}

/// The results, one sentence each.
pub(crate) fn describe_verification(results: &VerificationResult) -> Vec<VerificationSentence> {
    let mut sentences = Vec::new();
    if let Some(histories) = &results.linearizable {
        let deviations = [(CheckKind::Linearizable, histories.broken)];
        sentences.push(VerificationSentence::new(describe_linearizability(histories), &deviations));
    }

    let deviations = [
        (CheckKind::WritesKept, results.missing + results.outdated),
        (CheckKind::ValuesMatch, results.foreign),
        (CheckKind::RefusedWrites, results.refused),
        (CheckKind::NodesAgree, results.differs),
    ];
    sentences.push(VerificationSentence::new(describe_key_read_back(results), &deviations));

    let counters = &results.counters;
    if checked_counter_count(counters) + unchecked_counter_count(counters) > 0 {
        let deviations = [(CheckKind::Counters, counters.low + counters.high)];
        sentences.push(VerificationSentence::new(describe_counters(counters), &deviations));
    }

    let reads = ReadTotals::new(results);
    if reads.checked + reads.unchecked > 0 {
        let deviations = [
            (CheckKind::ReadsAreFresh, reads.stale),
            (CheckKind::ValuesMatch, reads.foreign),
            (CheckKind::RefusedWrites, reads.refused),
        ];
        sentences.push(VerificationSentence::new(describe_checked_reads(&reads), &deviations));
    }
    sentences
}

fn describe_linearizability(histories: &LinearizabilityResult) -> String {
    if let Some(reason) = &histories.not_checked {
        return format!("Whether keys are linearizable is unknown: {reason}.");
    }
    let checked = format!(
        "{} on {}",
        format_count_with_noun(histories.operations, "operation"),
        format_count_with_noun(histories.keys, "key")
    );
    match histories.broken {
        0 => format!("Linearizable as far as checked: {checked}."),
        1 => format!("Not linearizable: 1 key has an inconsistent history ({checked})."),
        count => {
            let count = format_integer(count);
            format!("Not linearizable: {count} keys have inconsistent histories ({checked}).")
        }
    }
}

fn describe_key_read_back(keys: &VerificationResult) -> String {
    let mut message = match keys.read_back_key_count() {
        0 => "No key was read back.".to_string(),
        1 => format!(
            "1 key that this run wrote was read back after the load: {}.",
            describe_found_values(keys)
        ),
        count => format!(
            "{} keys that this run wrote were read back after the load: {}.",
            format_integer(count),
            describe_found_values(keys)
        ),
    };
    if keys.late > 0 {
        let late = format_count_with_was(keys.late);
        message += &format!(" {late} correct only when read again a moment later.");
    }
    message + &describe_unchecked(&keys.reasons, keys.unchecked)
}

/// What the keys that were read back contained, as a clause.
fn describe_found_values(keys: &VerificationResult) -> String {
    let problems = [
        (keys.missing, "missing although the write was acknowledged"),
        (keys.outdated, "with an older value than the one acknowledged last"),
        (keys.foreign, "with a value that this run did not write"),
        (keys.refused, "with a value whose write was refused"),
        (keys.differs, "with different values on the nodes"),
    ];
    let mut wrong = Vec::new();
    for (count, problem) in problems {
        if count > 0 {
            wrong.push(format!("{} {problem}", format_integer(count)));
        }
    }

    if !wrong.is_empty() {
        format!("{} right, {}", format_integer(keys.present), wrong.join(", "))
    } else if keys.not_compared > 0 {
        keys.existence_only_check_message()
    } else if keys.read_back_key_count() == 1 {
        "it matches the acknowledged writes".into()
    } else {
        "all match the acknowledged writes".into()
    }
}

fn checked_counter_count(counters: &CounterVerification) -> u64 {
    counters.right + counters.low + counters.high
}

fn unchecked_counter_count(counters: &CounterVerification) -> u64 {
    counters.unchecked.iter().map(|reason| reason.count).sum()
}

fn describe_counters(counters: &CounterVerification) -> String {
    let mut wrong = Vec::new();
    if counters.low > 0 {
        let lost = format_count_with_noun(counters.lost, "increment");
        wrong.push(format!("{} too low ({lost} missing)", format_integer(counters.low)));
    }
    if counters.high > 0 {
        let extra = format_count_with_noun(counters.extra, "increment");
        wrong.push(format!(
            "{} too high ({extra} more than were sent)",
            format_integer(counters.high)
        ));
    }

    let checked = checked_counter_count(counters);
    let all = format_count_with_noun(checked, "counter");
    let message = if checked == 0 {
        "No counter was checked.".to_string()
    } else if wrong.is_empty() {
        format!("{all} rose by what was acknowledged.")
    } else {
        format!("Of {all}, {}.", wrong.join(" and "))
    };
    message + &describe_unchecked(&counters.unchecked, unchecked_counter_count(counters))
}

/// The reads under load, of all operations and nodes.
struct ReadTotals {
    checked: u64,
    stale: u64,
    foreign: u64,
    refused: u64,
    unchecked: u64,
    max_staleness: Micros,
}

impl ReadTotals {
    fn new(results: &VerificationResult) -> ReadTotals {
        let all = &results.reads;
        let sum = |count_of: fn(&ReadVerification) -> u64| all.iter().map(count_of).sum::<u64>();
        ReadTotals {
            checked: sum(|reads| reads.checked),
            stale: results.stale_read_count(),
            foreign: sum(|reads| reads.foreign),
            refused: sum(|reads| reads.refused),
            unchecked: sum(|reads| reads.unchecked),
            max_staleness: Micros(all.iter().map(|reads| reads.stale_max_us).max().unwrap_or(0)),
        }
    }
}

fn describe_checked_reads(reads: &ReadTotals) -> String {
    let checked = format_count_with_noun(reads.checked, "read");
    let mut message = match reads.stale {
        0 => format!("Of {checked} checked under load, none was stale."),
        stale => format!(
            "Of {checked} checked under load, {} stale: what they found had been replaced before \
             they began, by up to {}.",
            format_count_with_was(stale),
            reads.max_staleness
        ),
    };
    let other_values = [
        (
            reads.foreign,
            "that this run did not write, on a key that it had written: another writer, or the \
             value is not where the protocol says",
        ),
        (reads.refused, "whose write was refused"),
        (reads.unchecked, "too old to be remembered"),
    ];
    for (count, kind) in other_values {
        if count > 0 {
            message += &format!(" {} found a value {kind}.", format_count_with_noun(count, "read"));
        }
    }
    message
}

/// `1 was`, `2 were`.
fn format_count_with_was(count: u64) -> String {
    if count == 1 { "1 was".into() } else { format!("{} were", format_integer(count)) }
}

/// What could not be checked, and why.
fn describe_unchecked(reasons: &[UncheckedCount], total: u64) -> String {
    if total == 0 {
        return String::new();
    }
    let reasons: Vec<String> =
        reasons.iter().map(|u| format!("{}: {}", u.description, format_integer(u.count))).collect();
    let details =
        if reasons.is_empty() { String::new() } else { format!(" ({})", reasons.join("; ")) };
    format!(" {} could not be checked{details}.", format_integer(total))
}

/// The kind of a violation, for a table.
pub(crate) fn violation_label(violation: ViolationKind) -> &'static str {
    match violation {
        ViolationKind::Missing => "absent",
        ViolationKind::Outdated => "older value",
        ViolationKind::Foreign => "unknown value",
        ViolationKind::Refused => "refused value",
        ViolationKind::Differs => "nodes differ",
        ViolationKind::CounterLow => "counter too low",
        ViolationKind::CounterHigh => "counter too high",
        ViolationKind::StaleRead => "stale read",
        ViolationKind::ForeignRead => "read of an unknown value",
        ViolationKind::RefusedRead => "read of a refused value",
    }
}

/// Leaders are polled once a second, so an election is seen up to this much later.
const LEADER_POLL_INTERVAL_S: f64 = 1.0;
/// A history names its two values in the order of their writes.
const FIRST_VALUE: &str = "A";
const SECOND_VALUE: &str = "B";

/// The operations that show a value returning after another one replaced it.
struct Rollback<'a> {
    first: &'a HistoryOperation,
    /// Has the other value.
    between: &'a HistoryOperation,
    /// Has the value of `first` again.
    last: &'a HistoryOperation,
    /// A write of the other value that got no response.
    pending_write: Option<&'a HistoryOperation>,
}

fn find_rollback(operations: &[HistoryOperation]) -> Option<Rollback<'_>> {
    let last = operations.iter().max_by_key(|op| op.began_us)?;
    let completed = || operations.iter().filter(|op| op.ended_us.is_some());
    let first = completed().filter(|op| op.value == last.value).min_by_key(|op| op.ended_us)?;
    let between = completed().filter(|op| op.value != last.value).min_by_key(|op| op.ended_us)?;
    let pending_write = operations
        .iter()
        .find(|op| op.writes && op.ended_us.is_none() && op.value == between.value);
    Some(Rollback { first, between, last, pending_write })
}

/// Explains what happened, without terms such as linearizability.
pub(crate) fn describe_contradiction(contradiction: &NonLinearizableHistory) -> String {
    let Some(rollback) = find_rollback(&contradiction.operations) else { return String::new() };
    let pending = match rollback.pending_write {
        Some(op) => format!(" Client {} had sent {} and got no response.", op.client, op.value),
        None => String::new(),
    };
    format!(
        "Client {} and then client {}, but later client {} again.{pending} No order of these \
         operations explains that.",
        describe_operation(rollback.first),
        describe_operation(rollback.between),
        describe_operation(rollback.last)
    )
}

/// Begins with the number of the client.
fn describe_operation(op: &HistoryOperation) -> String {
    let verb = if op.writes { "wrote" } else { "read" };
    // The value existed by the time of the response. Without a response, use the start time.
    let time = format_run_time(op.ended_us.unwrap_or(op.began_us) as f64 / 1e6);
    format!("{} {verb} {} at {time}", op.client, op.value)
}

/// One row per client and one bar per operation, from request to response. Elections between
/// the operations get a row of their own.
pub(crate) fn operation_timeline_chart(
    contradiction: &NonLinearizableHistory,
    elections: &[LeaderElection],
) -> Result<OptionalChart, ChartError> {
    if contradiction.operations.is_empty() {
        return Ok(None);
    }
    let mut clients: Vec<u32> = Vec::new();
    let mut bars = Vec::new();
    for op in &contradiction.operations {
        let row = clients.iter().position(|client| *client == op.client).unwrap_or(clients.len());
        if row == clients.len() {
            clients.push(op.client);
        }
        bars.push(operation_bar(op, row));
    }
    let mut rows = Vec::from_iter(clients.iter().map(|client| format!("client {client}")));

    let election_bars = election_bars(elections, &bars, rows.len());
    if !election_bars.is_empty() {
        rows.push("election".to_string());
        bars.extend(election_bars);
    }

    let legend = vec![
        LegendEntry::patch(format!("{FIRST_VALUE}: written first"), value_color(FIRST_VALUE)),
        LegendEntry::patch(format!("{SECOND_VALUE}: written after it"), value_color(SECOND_VALUE)),
    ];
    let axis = ChartAxis::linear("time", AxisQuantity::Elapsed);
    let title = format!("Operations on the key {}", contradiction.key);
    let summary = describe_contradiction(contradiction);
    timeline_plot(&title, &summary, axis, rows, bars, legend).map(some_chart)
}

fn value_color(value: &str) -> ColorName {
    if value == FIRST_VALUE { ColorName::for_series(0) } else { ColorName::for_series(1) }
}

fn operation_bar(op: &HistoryOperation, row: usize) -> SpanChartBar {
    let verb = if op.writes { "writes" } else { "reads" };
    let remark = if op.ended_us.is_none() { ", no response" } else { "" };
    SpanChartBar {
        row,
        from: op.began_us as f64 / 1e6,
        to: op.ended_us.map(|us| us as f64 / 1e6),
        text: format!("{verb} {} ({}{remark})", op.value, op.node),
        color: value_color(&op.value),
    }
}

/// The elections that overlap the time of the operations.
fn election_bars(
    elections: &[LeaderElection],
    operations: &[SpanChartBar],
    row: usize,
) -> Vec<SpanChartBar> {
    let first_s = operations.iter().map(|bar| bar.from).fold(f64::INFINITY, f64::min);
    let last_s = operations.iter().map(|bar| bar.to.unwrap_or(bar.from)).fold(0.0, f64::max);
    let mut bars = Vec::new();
    for election in elections {
        let end_s = election.at_s + election.no_leader_s;
        if election.at_s <= last_s + LEADER_POLL_INTERVAL_S && end_s >= first_s {
            bars.push(SpanChartBar {
                row,
                from: election.at_s,
                to: Some(end_s),
                text: describe_election_outcome(election),
                color: ColorName::Muted,
            });
        }
    }
    bars
}

/// Finds out what a run's writes have left on the nodes.
pub(crate) struct RemainingData {
    /// A user's own protocol may write anything, while the built-in ones write fwit's own keys.
    is_of_custom_protocol: bool,
    can_clean_up: bool,
    /// Whether the result already counts some of it.
    is_counted: bool,
}

impl RemainingData {
    /// `None` if the run wrote nothing to a real cluster, or has removed it. A file without a valid
    /// plan does not tell.
    pub fn find(run: &RunView) -> Option<RemainingData> {
        let plan = validate_plan(&run.file.plan).ok()?;
        let protocol = &plan.cluster.protocol;
        let has_teardown =
            !protocol.teardown_requests().is_empty() || protocol.has_key_per_client();
        if plan.asks_for_cleanup() || has_teardown || plan.cluster.sim.is_some() {
            return None;
        }

        let is_reported = |op: &Operation| run.file.cleanup.is_some() && plan.cleans_up_after(op);
        let writes = Vec::from_iter(
            protocol
                .operations()
                .iter()
                .filter(|op| op.kind == OperationKind::Write && !is_reported(op)),
        );
        let is_write = |row: &StatsRow| writes.iter().any(|op| Some(&op.name) == row.op.as_ref());
        let has_written = run.by_op.iter().any(|row| row.issued > 0 && is_write(row));
        (has_written || plan.keys.preload && run.file.cleanup.is_none()).then_some(RemainingData {
            is_counted: run.file.cleanup.as_ref().is_some_and(|it| !it.left_behind.is_empty()),
            is_of_custom_protocol: protocol.name() == CUSTOM_PROTOCOL,
            can_clean_up: writes.iter().any(|op| matches!(op.cleanup, CleanupRule::DeleteWith(_))),
        })
    }

    pub fn describe(&self) -> String {
        let data = match (self.is_of_custom_protocol, self.is_counted) {
            (true, true) => "The writes may have created or changed more",
            (true, false) => "May be left behind: whatever the writes created or changed",
            (false, true) => "The keys have “stress-” in their names",
            (false, false) => "Left behind: the written keys, which have “stress-” in their names",
        };
        let advice =
            if self.can_clean_up { " With --cleanup, a run deletes what it created." } else { "" };
        format!("{data}.{advice}")
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::checks::evaluate_checks;
    use fwit_analysis::run::view::RunFile;

    use super::*;

    fn verification_messages(v: &VerificationResult) -> Vec<String> {
        describe_verification(v).into_iter().map(|sentence| sentence.text).collect()
    }

    /// Whether each sentence reports a failure, given the checks of a run with these results.
    fn reported_failures(v: &VerificationResult) -> Vec<bool> {
        let mut file = RunFile::new(Default::default());
        file.verification = Some(v.clone());
        let checks = evaluate_checks(&file);
        describe_verification(v).iter().map(|sentence| sentence.reports_failure(&checks)).collect()
    }

    #[test]
    fn a_sentence_reports_a_failure_if_its_check_fails() {
        let failures = |foreign, reads| {
            reported_failures(&VerificationResult {
                present: 5,
                foreign,
                reads: vec![reads],
                ..VerificationResult::default()
            })
        };
        let fresh = || ReadVerification { checked: 10, ..ReadVerification::default() };
        assert_eq!(failures(0, fresh()), [false, false]);
        assert_eq!(failures(1, fresh()), [true, false], "a key has an unknown value");
        let unknown = ReadVerification { foreign: 1, ..fresh() };
        assert_eq!(failures(0, unknown), [false, true]);
        let forbidden = ReadVerification { stale: 1, broken: 1, ..fresh() };
        assert_eq!(failures(0, forbidden), [false, true]);
        let allowed = ReadVerification { stale: 1, ..fresh() };
        assert_eq!(failures(0, allowed), [false, false]);
    }

    #[test]
    fn describes_passed_verification() {
        let v = VerificationResult {
            present: 1_040,
            counters: CounterVerification { right: 40, ..CounterVerification::default() },
            reads: vec![ReadVerification { checked: 446, ..ReadVerification::default() }],
            ..VerificationResult::default()
        };
        assert_eq!(
            verification_messages(&v),
            [
                "1040 keys that this run wrote were read back after the load: all match the \
                 acknowledged writes.",
                "40 counters rose by what was acknowledged.",
                "Of 446 reads checked under load, none was stale.",
            ]
        );
    }

    #[test]
    fn describes_violations() {
        let stale = ReadVerification {
            checked: 10,
            stale: 1,
            stale_max_us: 190_000,
            ..ReadVerification::default()
        };
        let v = VerificationResult {
            present: 7,
            missing: 2,
            outdated: 1,
            unchecked: 3,
            reasons: vec![UncheckedCount {
                description: "no answer from the leader".into(),
                count: 3,
                reason: Default::default(),
            }],
            counters: CounterVerification {
                right: 1,
                low: 1,
                lost: 4,
                ..CounterVerification::default()
            },
            reads: vec![stale],
            ..VerificationResult::default()
        };
        assert_eq!(
            verification_messages(&v),
            [
                "10 keys that this run wrote were read back after the load: 7 right, 2 missing \
                 although the write was acknowledged, 1 with an older value than the one \
                 acknowledged last. 3 could not be checked (no answer from the leader: 3).",
                "Of 2 counters, 1 too low (4 increments missing).",
                "Of 10 reads checked under load, 1 was stale: what they found had been replaced \
                 before they began, by up to 190 ms.",
            ]
        );
        assert_eq!(reported_failures(&v), [true, true, false]);
    }

    #[test]
    fn mentions_unchecked_keys() {
        let v = VerificationResult { unchecked: 5, ..VerificationResult::default() };
        assert_eq!(verification_messages(&v), ["No key was read back. 5 could not be checked."]);
    }

    fn sample_operation(
        client: u32,
        writes: bool,
        value: &str,
        from: u64,
        to: Option<u64>,
    ) -> HistoryOperation {
        HistoryOperation {
            op: if writes { "set" } else { "get" }.into(),
            writes,
            value: value.into(),
            client,
            node: "n1".into(),
            began_us: from,
            ended_us: to,
        }
    }

    #[test]
    fn describes_lost_value_in_plain_language() {
        let lost = NonLinearizableHistory {
            key: "k7".into(),
            operations: vec![
                sample_operation(3, true, "A", 1_000_000, Some(1_100_000)),
                sample_operation(8, true, "B", 3_000_000, None),
                sample_operation(12, false, "B", 3_190_000, Some(3_200_000)),
                sample_operation(4, false, "A", 3_400_000, Some(3_410_000)),
            ],
        };
        assert_eq!(
            describe_contradiction(&lost),
            "Client 3 wrote A at 1.10 s and then client 12 read B at 3.20 s, but later client 4 \
             read A at 3.41 s again. Client 8 had sent B and got no response. No order of these \
             operations explains that."
        );
        let chart = operation_timeline_chart(&lost, &[]).unwrap().unwrap();
        assert_eq!((chart.data_table().rows(0, 9).count(), chart.legend().len()), (4, 2));
        assert_eq!(describe_contradiction(&NonLinearizableHistory::default()), "");
    }
}

//! Presents a linearizability violation on one key, as text and as a timeline of each client's
//! operations.

use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::{AxisQuantity, format_run_time};
use fwit_chart::readout::LegendEntry;
use fwit_chart::spans::{SpanChartBar, TimelineChart};
use fwit_run_file::leadership::LeaderElection;
use fwit_run_file::verification::{HistoryOperation, NonLinearizableHistory};

use super::leadership::describe_election_outcome;
use crate::charts::{OptionalChart, some_chart};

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
pub fn describe_contradiction(contradiction: &NonLinearizableHistory) -> String {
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
pub fn operation_timeline_chart(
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
    TimelineChart::new(&title, &summary, axis, rows, bars, legend).map(some_chart)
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

#[cfg(test)]
mod tests {
    use super::*;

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

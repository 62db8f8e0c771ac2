//! Presents a linearizability violation on one key, as text and as a timeline of each client's
//! operations.

use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::{AxisQuantity, format_run_time};
use fwit_chart::spans::{SpanChartBar, TimelineChart};
use fwit_run_file::leadership::LeaderElection;
use fwit_run_file::verification::{HistoryOperation, NonLinearizableHistory};

use crate::charts::{OptionalChart, some_chart};

/// Explains what happened, without terms such as linearizability.
pub fn describe_contradiction(contradiction: &NonLinearizableHistory) -> String {
    // The last operation has the value that reappeared. That value must also have been there before
    // the other one.
    let Some(last) = contradiction.operations.iter().max_by_key(|op| op.began_us) else {
        return String::new();
    };
    let first_completed = |returns: bool| {
        let matching =
            contradiction.operations.iter().filter(|op| (op.value == last.value) == returns);
        matching.filter_map(|op| Some((op.ended_us?, op))).min_by_key(|(ended, _)| *ended)
    };
    let (Some((_, first)), Some((_, between))) = (first_completed(true), first_completed(false))
    else {
        return String::new();
    };
    let pending_write = contradiction
        .operations
        .iter()
        .find(|op| op.writes && op.ended_us.is_none() && op.value == between.value);
    let sent = pending_write
        .map(|op| format!(" Client {} had sent {} and got no response.", op.client, op.value));
    format!(
        "{} and then {}, but later {} again.{} No order of these operations explains that.",
        describe_operation(first, true),
        describe_operation(between, false),
        describe_operation(last, false),
        sent.unwrap_or_default()
    )
}

fn describe_operation(op: &HistoryOperation, starts_sentence: bool) -> String {
    let who = if starts_sentence { "Client" } else { "client" };
    let verb = if op.writes { "wrote" } else { "read" };
    // The value existed by the time of the response. Without a response, use the start time.
    let time = format_run_time(op.ended_us.unwrap_or(op.began_us) as f64 / 1e6);
    format!("{who} {} {verb} {} at {time}", op.client, op.value)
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
    for op in &contradiction.operations {
        if !clients.contains(&op.client) {
            clients.push(op.client);
        }
    }
    let color = |value: &str| ColorName::for_series(usize::from(value != "A"));
    let span = |op: &HistoryOperation| SpanChartBar {
        row: clients.iter().position(|client| *client == op.client).unwrap_or_default(),
        from: op.began_us as f64 / 1e6,
        to: op.ended_us.map(|us| us as f64 / 1e6),
        text: format!(
            "{} {} ({}{})",
            if op.writes { "writes" } else { "reads" },
            op.value,
            op.node,
            if op.ended_us.is_none() { ", no response" } else { "" }
        ),
        color: color(&op.value),
    };
    let mut rows: Vec<String> = clients.iter().map(|client| format!("client {client}")).collect();
    let mut spans: Vec<SpanChartBar> = contradiction.operations.iter().map(span).collect();
    let first = spans.iter().map(|span| span.from).fold(f64::INFINITY, f64::min);
    let last = spans.iter().map(|span| span.to.unwrap_or(span.from)).fold(0.0, f64::max);
    // Leaders are polled once a second, so an election is seen up to a second late.
    let between =
        elections.iter().filter(|e| e.at_s <= last + 1.0 && e.at_s + e.no_leader_s >= first);
    spans.extend(between.map(|election| SpanChartBar {
        row: clients.len(),
        from: election.at_s,
        to: Some(election.at_s + election.no_leader_s),
        text: super::event_descriptions::describe_election_outcome(election),
        color: ColorName::Muted,
    }));
    rows.extend((spans.len() > contradiction.operations.len()).then(|| "election".to_string()));
    let legend = ["A", "B"].map(|value| {
        let order = if value == "A" { "written first" } else { "written after it" };
        (format!("{value}: {order}"), color(value))
    });
    let axis = ChartAxis::linear("time", AxisQuantity::Elapsed);
    let title = format!("Operations on the key {}", contradiction.key);
    TimelineChart::new(
        (&title, &describe_contradiction(contradiction)),
        axis,
        rows,
        spans,
        legend.into(),
    )
    .map(some_chart)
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

//! Presents a selected part of a run, as text and as table rows.

use fwit_analysis::run::select::{RunSelection, SelectionView};
use fwit_analysis::run::view::{Measure, RunView, StatsRow};
use fwit_quantities::units::format_three_significant_digits;

use crate::number_format;
use fwit_analysis::run::view::Percentile;

/// The whole seconds of a span in a chart over time: all that overlap it, at least one.
pub fn round_out_to_seconds([from, to]: [f64; 2]) -> (u32, u32) {
    let from = from.max(0.0).floor() as u32;
    (from, (to.max(0.0).ceil() as u32).max(from.saturating_add(1)))
}

/// Which part of each run is compared, as a sentence.
pub fn describe_compared_time_range((from, to): (u32, u32)) -> String {
    format!(
        "Only a part of each run is compared: seconds {from} to {to}, counted from the end of its \
         warm-up. By the second, runs have cluster and response times."
    )
}

/// What is selected, in a few words.
pub fn selection_label(selection: &RunSelection) -> String {
    let mut parts = Vec::new();
    if let Some((from, to)) = selection.seconds {
        parts.push(format!("seconds {from} to {to} of the run"));
    }
    if !selection.ops.is_empty() {
        parts.push(selection.ops.join(", "));
    }
    if !selection.nodes.is_empty() && selection.seconds.is_none() {
        parts.push(format!("asked at {}", selection.nodes.join(", ")));
    }
    fwit_quantities::units::capitalize(&parts.join(" · "))
}

/// States what is selected and what its numbers cover.
pub fn describe_selection(selection: &RunSelection) -> String {
    if selection.is_whole_run() {
        return "Drag over the chart to see the numbers of that part.".into();
    }
    let mut text = selection_label(selection) + ".";
    if selection.seconds.is_some() {
        text.push_str(" Latencies are of answers alone.");
    }
    if !selection.nodes.is_empty() && selection.seconds.is_some() {
        text.push_str(
            " By the second, a file keeps latencies by operation and of nodes their means: all else is of \
             all nodes.",
        );
    }
    text
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelectionTableRow {
    /// What the row represents.
    pub name: String,
    /// The cells, in the order of [`SelectionTableRow::HEADINGS`].
    pub cells: [String; 8],
    pub is_whole_run: bool,
}

impl SelectionTableRow {
    /// Names and units of the columns.
    pub const HEADINGS: [(&'static str, &'static str); 8] = [
        ("answers", ""),
        ("per second", ""),
        ("failed", ""),
        ("mean", "ms"),
        ("p50", "ms"),
        ("p90", "ms"),
        ("p99", "ms"),
        ("max", "ms"),
    ];
}

/// The table's rows: the whole selection, by operation, by node, and the whole run.
pub fn selection_table_rows(
    selected: &SelectionView,
    run: &RunView,
    measure: Measure,
) -> Vec<SelectionTableRow> {
    let named = |row: &StatsRow| {
        let name = row.op.as_ref().or(row.node.as_ref()).cloned().unwrap_or_default();
        selection_table_row(name, row, measure)
    };
    let part = &selected.run;
    let mut list = vec![selection_table_row("selection".into(), &part.total, measure)];
    for rows in [&part.by_op, &part.by_node] {
        // A single row would repeat the selection's.
        if rows.len() > 1 {
            list.extend(rows.iter().map(named));
        }
    }
    list.push(SelectionTableRow {
        is_whole_run: true,
        ..selection_table_row("whole run".into(), &run.total, measure)
    });
    list
}

fn selection_table_row(name: String, row: &StatsRow, measure: Measure) -> SelectionTableRow {
    let summary = row.latency(measure);
    let percentile = |p| number_format::percentile_cell(summary, p).text;
    let ms = |known: bool, us: f64| if known { number_format::format_ms(us) } else { "–".into() };
    let max = ms(summary.count_including_censored() > 0, summary.max_us as f64);
    let cells = [
        number_format::format_integer(row.successes()),
        format_three_significant_digits(row.rate_per_s),
        number_format::format_integer(row.errors()),
        // If seconds are selected, nodes have only a mean.
        ms(summary.mean_us > 0.0, summary.mean_us),
        percentile(Percentile::P50),
        percentile(Percentile::P90),
        percentile(Percentile::P99),
        max,
    ];
    SelectionTableRow { name, cells, is_whole_run: false }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;

    #[test]
    fn rounds_time_range_out_to_whole_seconds() {
        assert_eq!(round_out_to_seconds([3.2, 7.9]), (3, 8));
        assert_eq!(round_out_to_seconds([-4.0, 0.0]), (0, 1));
        assert_eq!(round_out_to_seconds([5.0, 5.0]), (5, 6));
    }

    #[test]
    fn describes_selection_and_its_limitations() {
        assert!(describe_selection(&RunSelection::default()).starts_with("Drag over"));
        let mut selection = RunSelection {
            seconds: Some((3, 9)),
            ops: vec!["get".into(), "set".into()],
            nodes: Vec::new(),
        };
        assert_eq!(
            describe_selection(&selection),
            "Seconds 3 to 9 of the run · get, set. Latencies are of answers alone."
        );
        selection.nodes.push("n2".into());
        assert!(describe_selection(&selection).contains("all else is of all nodes"));
        selection.seconds = None;
        assert_eq!(describe_selection(&selection), "Get, set · asked at n2.");
    }

    #[test]
    fn whole_run_is_the_last_row() {
        let run = sample_run_view("a", 1.0);
        let row = |op: &str| StatsRow { op: Some(op.into()), completed: 4, ..StatsRow::default() };
        let part = RunView {
            total: StatsRow::default(),
            by_op: vec![row("get")],
            ..sample_run_view("a", 1.0)
        };
        let part = RunView { by_node: Vec::new(), ..part };
        let mut selected = SelectionView { selection: RunSelection::default(), run: part };
        let list = selection_table_rows(&selected, &run, Measure::Cluster);
        assert_eq!(
            list.iter().map(|l| l.name.as_str()).collect::<Vec<_>>(),
            ["selection", "whole run"]
        );
        assert_eq!(list[0].cells[3], "–");
        assert_eq!(list[1].cells[0], number_format::format_integer(run.total.successes()));
        selected.run.by_op.push(row("set"));
        assert_eq!(selection_table_rows(&selected, &run, Measure::Response).len(), 4);
    }
}

//! The table of a run's flows, each with its steps below it.

use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_run_file::count_format::format_count_with_noun;

use super::requests::value_cell;
use super::{Block, DocumentTable, RowKind, TableCell, TextStyle, number_column, text_column};
use crate::number_format::format_integer;
use crate::run::endpoints::EndpointLabels;

const PERCENTILES: [Percentile; 3] = [Percentile::P50, Percentile::P95, Percentile::P99];
/// The steps of a longer flow are hidden at first, unless one is notable.
const MAX_OPEN_STEPS: usize = 6;

pub(super) fn flow_heading(name: &str, steps: usize, is_notable: bool) -> TableCell {
    let text = format!("{name} ({})", format_count_with_noun(steps as u64, "step"));
    TableCell::heading(text, RowKind::Parent { is_open: is_notable || steps <= MAX_OPEN_STEPS })
}

pub(super) fn step_heading(index: usize, op: &str, labels: &EndpointLabels) -> TableCell {
    TableCell::heading(
        format!("{}. {}", index + 1, TableCell::endpoint(op, labels).text),
        RowKind::Child,
    )
}

/// Empty if the run has no flows.
pub(super) fn flow_blocks(run: &RunView) -> Vec<Block> {
    if run.flows.is_empty() {
        return Vec::new();
    }
    let labels = EndpointLabels::new(&[run]);
    let columns = PERCENTILES.map(StatColumn::Percentile);
    let empty = StatsRow::default();
    let times = |row: &StatsRow| columns.map(|column| value_cell(column, row, Measure::Response));
    let mut rows = Vec::new();
    for (flow, row) in run.file.flows.iter().zip(&run.flows) {
        let counts = [
            flow_heading(&flow.name, flow.steps.len(), flow.failed() > 0),
            format_integer(flow.completed).into(),
            TableCell::from_failure_count(flow.failed()),
            format_integer(flow.cut_off).into(),
        ];
        rows.push(counts.into_iter().chain(times(row)).collect());
        for (index, step) in flow.steps.iter().enumerate() {
            let counts = [
                step_heading(index, &step.op, &labels),
                "".into(),
                TableCell::from_failure_count(step.failed),
                "".into(),
            ];
            rows.push(
                counts
                    .into_iter()
                    .chain(times(run.row(Some(&step.op)).unwrap_or(&empty)))
                    .collect(),
            );
        }
    }
    let counts = [number_column("completed"), number_column("failed"), number_column("cut off")];
    let time_column = |(column, priority): (StatColumn, u8)| {
        number_column(&column.heading()).with_unit("ms").with_hide_priority(priority)
    };
    let headers = [text_column("Flow")]
        .into_iter()
        .chain(counts)
        .chain(columns.into_iter().zip([0, 1, 2]).map(time_column));
    let mut note =
        "A flow's time is the sum of its steps' response times, without think times.".to_owned();
    if run.file.plan.load.is_open() {
        note += " The plan's rate counts arrivals: each starts a pass through a flow, or a lone request.";
    }
    vec![
        DocumentTable::new("Flows", headers.collect(), rows).into_block(),
        Block::Text(TextStyle::Hint, note),
    ]
}

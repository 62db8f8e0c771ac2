//! The table of a run's flows, each with its steps below it.

use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_run_file::text_format::format_count_with_noun;

use super::stats_table::value_cell;
use super::table::table_row;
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
    let endpoint = TableCell::endpoint(op, labels);
    TableCell { text: format!("{}. {}", index + 1, endpoint.text), row: RowKind::Child, ..endpoint }
}

/// Empty if the run has no flows.
pub(super) fn flow_blocks(run: &RunView) -> Vec<Block> {
    if run.flows.is_empty() {
        return Vec::new();
    }
    let mut headers = vec![text_column("Flow")];
    headers.extend(["completed", "failed", "cut off"].map(number_column));
    // The highest percentile is hidden first.
    for (percentile, hide_priority) in PERCENTILES.into_iter().zip(0..) {
        let heading = StatColumn::Percentile(percentile).heading();
        headers.push(number_column(&heading).with_unit("ms").with_hide_priority(hide_priority));
    }

    let mut note =
        "A flow's time is the sum of its steps' response times, without think times.".to_owned();
    if run.file.plan.load.is_open() {
        note += " The plan's rate counts arrivals: each starts a pass through a flow, or a lone \
                 request.";
    }
    vec![
        DocumentTable::new("Flows", headers, flow_rows(run)).into_block(),
        Block::Text(TextStyle::Hint, note),
    ]
}

fn flow_rows(run: &RunView) -> Vec<Vec<TableCell>> {
    let labels = EndpointLabels::new(&[run]);
    let no_requests = StatsRow::default();
    let mut rows = Vec::new();
    for (flow, passes) in run.file.flows.iter().zip(&run.flows) {
        let mut cells = table_row![
            flow_heading(&flow.name, flow.steps.len(), flow.failed() > 0),
            format_integer(flow.completed),
            TableCell::from_failure_count(flow.failed()),
            format_integer(flow.cut_off),
        ];
        cells.extend(time_cells(passes));
        rows.push(cells);

        for (index, step) in flow.steps.iter().enumerate() {
            let heading = step_heading(index, &step.op, &labels);
            let mut cells = table_row![heading, "", TableCell::from_failure_count(step.failed), ""];
            cells.extend(time_cells(run.row(Some(&step.op)).unwrap_or(&no_requests)));
            rows.push(cells);
        }
    }
    rows
}

fn time_cells(row: &StatsRow) -> [TableCell; 3] {
    PERCENTILES
        .map(|percentile| value_cell(StatColumn::Percentile(percentile), row, Measure::Response))
}

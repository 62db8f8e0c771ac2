//! A table with the statistics of a run's operations or nodes.

use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_quantities::sample::RequestOutcome;

use super::{
    Block, ColumnHeader, DocumentTable, TableCell, hint_block, number_column, text_column,
};
use crate::number_format::format_integer;
use crate::run::browser_overhead;
use crate::run::browser_overhead::{OVERHEAD_MARK, OVERHEAD_MARK_DESCRIPTION};
use crate::run::table_cells::{StatColumn, latency_table_cell};
use crate::tone::ColorTone;

/// A hide priority above all those of [`column_header`].
const HIDDEN_FIRST: u8 = 7;
/// The lowest hide priority that lets a column be hidden.
const HIDDEN_LAST: u8 = 1;

pub(super) fn column_header(column: StatColumn) -> ColumnHeader {
    let hide_priority = match column {
        StatColumn::Count
        | StatColumn::Percentile(Percentile::P50 | Percentile::P99)
        | StatColumn::Errors => 0,
        StatColumn::Max => 1,
        StatColumn::Percentile(Percentile::P999) => 2,
        StatColumn::Rate => 3,
        StatColumn::Percentile(Percentile::P90) => 4,
        StatColumn::Mean => 5,
        StatColumn::Percentile(_) | StatColumn::Redirected => 6,
    };
    let unit = if column.is_latency() { "ms" } else { "" };
    ColumnHeader { is_sortable: true, unit, hide_priority, ..number_column(&column.heading()) }
}

/// A narrow table keeps the figures that a tool's file has.
fn column_header_for_run(column: StatColumn, run: &RunView, measure: Measure) -> ColumnHeader {
    let is_missing =
        |percentile: Percentile| !run.total.latency(measure).has_percentile(percentile);
    let header = column_header(column);
    let hide_priority = match column {
        StatColumn::Percentile(percentile) if is_missing(percentile) => HIDDEN_FIRST,
        StatColumn::Percentile(Percentile::P95) if run.file.source.is_some() => HIDDEN_LAST,
        _ if column.is_latency() && is_missing(Percentile::P99) => HIDDEN_LAST,
        _ => header.hide_priority,
    };
    header.with_hide_priority(hide_priority)
}

pub(super) fn value_cell(column: StatColumn, row: &StatsRow, measure: Measure) -> TableCell {
    let cell = TableCell {
        value: column.table_value(row, measure),
        ..latency_table_cell(column, row, measure).into()
    };
    if column == StatColumn::Errors && row.errors() > 0 {
        TableCell { tone: ColorTone::Bad, ..cell }
    } else {
        cell
    }
}

/// Counts, rates, latencies and errors. `group_by` names the leading columns. Percentiles that are
/// close to the browser overhead are marked.
pub(super) fn latency_table(
    run: &RunView,
    group_by: &[&str],
    rows: &[StatsRow],
    measure: Measure,
) -> DocumentTable {
    let header_of = |column| column_header_for_run(column, run, measure);
    latency_table_with_columns(run, group_by, rows, measure, &StatColumn::ALL, &header_of)
}

/// The counts of “not found” and conflicts come before the last column.
pub(super) fn latency_table_with_columns(
    run: &RunView,
    group_by: &[&str],
    rows: &[StatsRow],
    measure: Measure,
    columns: &[StatColumn],
    header_of: &dyn Fn(StatColumn) -> ColumnHeader,
) -> DocumentTable {
    let overhead = browser_overhead::run_browser_overhead(run);
    let value_cell = |column: StatColumn, row: &StatsRow| {
        let mut cell = value_cell(column, row, measure);
        if overhead.is_some_and(|overhead| overhead.is_significant_for_cell(column, row, measure)) {
            cell.text += OVERHEAD_MARK;
            *cell.tooltip.get_or_insert_default() +=
                &format!(" It is {OVERHEAD_MARK_DESCRIPTION}.");
        }
        cell
    };
    // These are not errors. They have columns only if the run has any.
    let outcomes = [RequestOutcome::NotFound, RequestOutcome::Conflict];
    let outcomes: Vec<RequestOutcome> =
        outcomes.into_iter().filter(|o| run.total.outcome_count(*o) > 0).collect();
    let (columns, last) = columns.split_at(columns.len().saturating_sub(1));
    let cells = |row: &StatsRow| {
        let mut cells: Vec<TableCell> =
            row.op.iter().chain(&row.node).map(TableCell::from).collect();
        cells.resize(group_by.len(), "all".into());
        cells.extend(columns.iter().map(|column| value_cell(*column, row)));
        let counts = outcomes.iter().map(|outcome| row.outcome_count(*outcome));
        cells.extend(
            counts.map(|n| TableCell { value: Some(n as f64), ..format_integer(n).into() }),
        );
        cells.extend(last.iter().map(|column| value_cell(*column, row)));
        cells
    };
    let mut heads: Vec<ColumnHeader> = group_by.iter().copied().map(text_column).collect();
    heads.extend(columns.iter().copied().map(header_of));
    heads.extend(
        outcomes.iter().map(|o| ColumnHeader { is_sortable: true, ..number_column(o.label()) }),
    );
    heads.extend(last.iter().copied().map(header_of));
    let label = format!("Latency by {}", group_by.join(" and "));
    let total = (group_by.len() == 1 && rows.len() != 1).then(|| cells(&run.total));
    DocumentTable { total, ..DocumentTable::new(label, heads, rows.iter().map(cells).collect()) }
}

/// Explains the browser overhead mark of [`latency_table`], if any of these rows has it.
pub(super) fn overhead_mark_legend(
    run: &RunView,
    rows: &[StatsRow],
    measure: Measure,
) -> Option<Block> {
    let overhead = browser_overhead::run_browser_overhead(run)?;
    let is_marked = |row: &StatsRow| {
        StatColumn::ALL.iter().any(|column| overhead.is_significant_for_cell(*column, row, measure))
    };
    rows.iter().chain([&run.total]).any(is_marked).then(|| hint_block(overhead.legend_text()))
}

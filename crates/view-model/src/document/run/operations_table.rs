//! The main table of a run: the endpoints of an API, or else reads and writes with their single
//! operations below them.

use fwit_analysis::run::view::{LatencySummary, Percentile, StatsRow};

use super::ShownRun;
use crate::document::stats_table::value_cell;
use crate::document::tile::kind_heading;
use crate::document::{
    ColumnHeader, DocumentTable, RowKind, TableCell, number_column, text_column,
};
use crate::filter_names::OPERATION_KINDS;
use crate::page::filter_options::MAIN_PERCENTILES;
use crate::run::api::is_api;
use crate::run::endpoints::EndpointLabels;
use crate::run::latency_choice::{best_tail, has_reads_and_writes};
use crate::run::table_cells::StatColumn;

pub(super) fn operations_table(shown: &ShownRun) -> DocumentTable {
    let ShownRun { whole, selected, measure, percentile, .. } = *shown;
    let columns = list_columns(shown);
    let line = |heading: TableCell, row: &StatsRow| {
        let mut cells = vec![heading];
        cells.extend(columns.iter().map(|column| value_cell(*column, row, measure)));
        cells
    };

    let mut ungrouped =
        Vec::from_iter(selected.by_op.iter().filter(|row| row.issued > 0 || row.rate_per_s > 0.0));
    let mut rows = Vec::new();
    if ungrouped.len() > 1 && !is_api(whole) && has_reads_and_writes(whole, measure) {
        for (kind, _) in OPERATION_KINDS {
            let Some(latency) = selected.summary_of_kind(kind) else { continue };
            let of_kind = Vec::from_iter(
                ungrouped.extract_if(.., |row| selected.ops.contains(&(name_of(row), kind))),
            );
            let heading =
                TableCell::heading(kind_heading(kind), RowKind::Parent { is_open: false });
            rows.push(line(heading, &sum_rows(&of_kind, latency)));
            for row in of_kind {
                rows.push(line(TableCell::heading(name_of(row), RowKind::Child), row));
            }
        }
    }
    let labels = EndpointLabels::new(&[whole]);
    for row in ungrouped {
        let name = name_of(row);
        let heading = if is_api(whole) { TableCell::endpoint(&name, &labels) } else { name.into() };
        rows.push(line(heading, row));
    }

    let mut headers = vec![text_column(if is_api(whole) { "Endpoint" } else { "Operation" })];
    let known_tail = best_tail(&[whole.total.latency(measure)]).map(StatColumn::Percentile);
    let tail = known_tail.filter(|tail| columns.contains(tail)).unwrap_or(StatColumn::Max);
    headers.extend(columns.iter().map(|column| column_header(*column, percentile, tail)));
    let total = (selected.by_op.len() != 1).then(|| line("All".into(), &selected.total));
    DocumentTable { total, ..DocumentTable::new("Operations", headers, rows) }
}

fn name_of(row: &StatsRow) -> String {
    row.op.clone().unwrap_or_default()
}

/// Latencies can't be added up, so `latency` is that of all these rows.
fn sum_rows(rows: &[&StatsRow], latency: &LatencySummary) -> StatsRow {
    StatsRow {
        cluster: *latency,
        completed: rows.iter().map(|row| row.completed).sum(),
        rate_per_s: rows.iter().map(|row| row.rate_per_s).sum(),
        outcomes: std::array::from_fn(|index| rows.iter().map(|row| row.outcomes[index]).sum()),
        ..StatsRow::default()
    }
}

/// The whole run decides which columns there are, so that a filter moves none.
fn list_columns(shown: &ShownRun) -> Vec<StatColumn> {
    let total = &shown.whole.total;
    let latency = total.latency(shown.measure);
    let mut columns = vec![StatColumn::Rate];
    if latency.count_including_censored() > 0 || total.successes() > 0 {
        columns.extend(latency_columns(latency, shown.percentile));
    }
    if total.errors() > 0 {
        columns.push(StatColumn::Errors);
    }
    columns
}

/// Other tools' files may lack some statistics, which the nearest ones then replace.
fn latency_columns(latency: &LatencySummary, chosen: Percentile) -> Vec<StatColumn> {
    let mut columns = Vec::new();
    if !latency.has_percentile(chosen) && latency.has_mean() {
        columns.push(StatColumn::Mean);
    }
    for percentile in Percentile::ALL {
        let replaces_p95 =
            percentile == Percentile::P90 && !latency.has_percentile(Percentile::P95);
        let is_wanted =
            MAIN_PERCENTILES.contains(&percentile) || replaces_p95 || percentile == chosen;
        if is_wanted && latency.has_percentile(percentile) {
            columns.push(StatColumn::Percentile(percentile));
        }
    }
    if latency.has_max() {
        columns.push(StatColumn::Max);
    }
    columns
}

/// A phone has room for one `tail` besides the median and the chosen percentile.
fn column_header(column: StatColumn, chosen: Percentile, tail: StatColumn) -> ColumnHeader {
    let is_spare = match column {
        _ if column == tail => false,
        StatColumn::Max => true,
        StatColumn::Percentile(percentile) => ![Percentile::P50, chosen].contains(&percentile),
        _ => false,
    };
    let name = if column == StatColumn::Rate { "per second".into() } else { column.heading() };
    number_column(&name)
        .with_unit(if column.is_latency() { "ms" } else { "" })
        .with_hide_priority(is_spare.into())
}

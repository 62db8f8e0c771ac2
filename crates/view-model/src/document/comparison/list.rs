//! The plain table of runs that form no grid: one row for each, and no winner.

use fwit_analysis::grouping::{Grouping, RunApart};
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use crate::document::stats_table::value_cell;
use crate::document::{
    Block, ColumnHeader, DocumentTable, RowKind, TableCell, TextStyle, number_column, text_column,
};
use crate::number_format::format_percent;
use crate::tone::ColorTone;

/// More runs beside a grid are only counted, unless the reader asks for details.
pub(super) const MAX_RUNS_APART_IN_TEXT: usize = 24;

/// `runs` are the selected parts of the listed runs.
pub(super) fn list_table(
    grouping: &Grouping,
    runs: &[&RunView],
    measure: Measure,
) -> DocumentTable {
    let listed = grouping.rows.iter().flat_map(|row| &row.runs).flatten().zip(&grouping.names);
    let listed =
        Vec::from_iter(listed.map(|(run, label)| RunApart::new(label.clone(), runs[*run])));
    runs_table("Runs", &listed, measure)
}

/// Empty if all runs are in groups.
pub(super) fn runs_apart_blocks(grouping: &Grouping, measure: Measure) -> Vec<Block> {
    if grouping.apart.is_empty() {
        return Vec::new();
    }
    vec![
        Block::Text(TextStyle::Hint, "These runs fit no group, and are not compared:".into()),
        runs_table("Other runs", &grouping.apart, measure).into_block(),
    ]
}

fn runs_table(label: &str, runs: &[RunApart], measure: Measure) -> DocumentTable {
    let latencies = latency_columns(runs, measure);
    let sortable = |header: ColumnHeader| ColumnHeader { is_sortable: true, ..header };
    let mut headers =
        vec![ColumnHeader { is_never_cut: true, ..text_column("Run") }, number_column("load")];
    headers.push(sortable(number_column("per second")));
    for column in &latencies {
        headers.push(sortable(number_column(&column.heading()).with_unit("ms")));
    }
    headers.extend([sortable(number_column("errors")), number_column("checks")]);

    let rows = runs.iter().map(|run| run_row(run, &latencies, measure));
    DocumentTable::new(label, headers, rows.collect()).without_empty_columns()
}

/// The median and the tail that most runs have. The mean is added if a run has only that.
fn latency_columns(runs: &[RunApart], measure: Measure) -> Vec<StatColumn> {
    let [median, p95, p99] =
        [Percentile::P50, Percentile::P95, Percentile::P99].map(StatColumn::Percentile);
    let has =
        |run: &RunApart, column: StatColumn| column.table_value(&run.total, measure).is_some();
    let count_with = |column: StatColumn| runs.iter().filter(|run| has(run, column)).count();
    let tail = if count_with(p99) >= count_with(p95) { p99 } else { p95 };
    if runs.iter().any(|run| has(run, StatColumn::Mean) && !has(run, median)) {
        vec![StatColumn::Mean, median, tail]
    } else {
        vec![median, tail]
    }
}

fn run_row(run: &RunApart, latencies: &[StatColumn], measure: Measure) -> Vec<TableCell> {
    let mut cells = vec![
        TableCell::heading(&run.label, RowKind::Plain),
        run.load.clone().into(),
        value_cell(StatColumn::Rate, &run.total, measure),
    ];
    // Without a success, a tool's latencies are those of its errors, or zeros.
    let has_latencies = run.total.successes() > 0;
    for column in latencies {
        cells.push(if has_latencies {
            value_cell(*column, &run.total, measure)
        } else {
            "–".into()
        });
    }
    cells.push(errors_cell(run));
    cells.push(if run.has_failed_check { TableCell::passed_if(false) } else { "".into() });
    cells
}

fn errors_cell(RunApart { total, .. }: &RunApart) -> TableCell {
    let tone = if total.errors() > 0 { ColorTone::Bad } else { ColorTone::Faint };
    TableCell {
        value: Some(total.error_share()),
        ..TableCell::with_tone(format_percent(total.error_share()), tone)
    }
}

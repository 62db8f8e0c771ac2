//! The one table of a comparison's summary. Each cell has one number.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::{Metric, Scope};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::units::capitalize;

use super::board::ranked_groups;
use super::{Compared, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::figures::Figures;
use crate::document::board::kind_heading;
use crate::document::table::interval_column;
use crate::document::{
    CheckStatus, ColumnHeader, DocumentTable, MetricTile, RowKind, TableCell, number_column,
    text_column,
};
use crate::tone::ColorTone;

/// The operations that any of the runs has sent.
pub(super) fn operations_of(runs: &[&RunView]) -> Vec<(String, OperationKind)> {
    let mut ops: Vec<(String, OperationKind)> = Vec::new();
    for run in runs {
        let is_sent = |name: &String| {
            run.by_op.iter().any(|row| row.op.as_ref() == Some(name) && row.issued > 0)
        };
        let new = run
            .ops
            .iter()
            .filter(|(name, _)| is_sent(name) && ops.iter().all(|(known, _)| known != name));
        ops.extend(Vec::from_iter(new.cloned()));
    }
    ops
}

/// The high percentiles of all operations besides the chosen one. Of two, the last has enough
/// samples for a verdict.
pub(super) fn tails_of<'a>(table: &'a GroupTable) -> impl DoubleEndedIterator<Item = &'a Metric> {
    let is_tail = |metric: &&Metric| metric.is_tail() && metric.scope == Scope::All;
    table.metrics.iter().filter(is_tail).filter(|metric| metric.statistic != table.displayed)
}

pub(super) fn main_table(compared: &Compared) -> DocumentTable {
    let table = compared.figures.table;
    if compared.shape == Shape::Pair && !table.is_of_capacities() {
        return operations_table(compared);
    }
    let mut metrics = compared.board_metrics.clone();
    let tail = tails_of(table).next_back().filter(|_| compared.shape == Shape::Ranking);
    let named = compared.answer.findings.iter().map(|finding| &finding.estimate.metric);
    for metric in tail.into_iter().chain(named.filter(|metric| !metric.counts_failures())) {
        if !metrics.contains(metric) {
            metrics.insert(metrics.partition_point(Metric::is_latency), metric.clone());
        }
    }
    metrics_table(compared, "By group", &metrics)
}

pub(super) fn metrics_table(compared: &Compared, label: &str, metrics: &[Metric]) -> DocumentTable {
    let is_side_by_side = compared.shape == Shape::Sweep && compared.figures.styles.len() <= 2;
    let (headers, rows) =
        if is_side_by_side { sweep_rows(compared, metrics) } else { group_rows(compared, metrics) };
    DocumentTable::new(label, headers, rows).without_empty_columns()
}

/// The values of one or two groups, and their change.
fn side_by_side_headers(
    figures: &Figures,
    (name, unit): (String, String),
    is_spare: bool,
) -> Vec<ColumnHeader> {
    let values = figures
        .styles
        .iter()
        .map(|style| ColumnHeader { color: Some(style.color()), ..number_column(&style.name) });
    let mut headers =
        Vec::from_iter(values.map(|header| header.with_hide_priority(is_spare.into())));
    if headers.len() > 1 {
        headers.extend([
            number_column("change").with_hide_priority(is_spare.into()),
            interval_column("95 % CI"),
        ]);
    }
    headers
        .into_iter()
        .map(|header| ColumnHeader { group: Some((name.clone(), unit.clone())), ..header })
        .collect()
}

fn side_by_side_cells(figures: &Figures, row: usize, metric: &Metric) -> Vec<TableCell> {
    let values = (0..figures.styles.len()).map(|group| figures.value_cell(row, group, metric));
    let change = (figures.styles.len() > 1).then(|| figures.change_cells(row, 1, metric));
    values.chain(change.into_iter().flatten()).collect()
}

/// Reads and writes with their single operations below them, at the chosen percentile and a tail.
fn operations_table(compared: &Compared) -> DocumentTable {
    let figures = &compared.figures;
    let table = compared.figures.table;
    let named = || compared.answer.findings.iter().map(|finding| &finding.estimate.metric);
    let mut statistics = vec![table.displayed];
    for metric in named().filter(|metric| metric.is_latency()) {
        if !statistics.contains(&metric.statistic) {
            statistics.push(metric.statistic);
        }
    }
    if statistics.len() == 1 {
        statistics.extend(tails_of(table).next_back().map(|tail| tail.statistic));
    }
    let row = |name: &str, kind, scope: Scope| {
        let metrics = statistics.iter().map(|statistic| Metric::new(*statistic, scope.clone()));
        let cells = metrics.flat_map(|metric| side_by_side_cells(figures, 0, &metric));
        Vec::from_iter([TableCell::heading(name, kind)].into_iter().chain(cells))
    };
    let mut ungrouped = operations_of(compared.input.runs);
    let total = (ungrouped.len() != 1).then(|| row("All", RowKind::Plain, Scope::All));
    let mut rows = Vec::new();
    for metric in compared.board_metrics.iter().filter(|_| total.is_some()) {
        let Scope::Kind(kind) = metric.scope else { continue };
        let ops =
            Vec::from_iter(ungrouped.extract_if(.., |(_, other)| *other == kind).map(|(op, _)| op));
        let is_open = named().any(|metric| ops.iter().any(|op| metric.operation() == Some(op)));
        rows.extend(
            (!ops.is_empty())
                .then(|| row(kind_heading(kind), RowKind::Parent { is_open }, Scope::Kind(kind))),
        );
        rows.extend(ops.iter().map(|op| row(op, RowKind::Child, Scope::Operation(op.clone()))));
    }
    rows.extend(
        ungrouped.iter().map(|(op, _)| row(op, RowKind::Plain, Scope::Operation(op.clone()))),
    );
    let headers = statistics.iter().enumerate().flat_map(|(index, statistic)| {
        let is_spare = index > 0 && named().all(|metric| metric.statistic != *statistic);
        side_by_side_headers(
            figures,
            (Metric::new(*statistic, Scope::All).name, "ms".into()),
            is_spare,
        )
    });
    let headers = [text_column("Operation")].into_iter().chain(headers).collect();
    DocumentTable { total, ..DocumentTable::new("Operations", headers, rows) }
        .without_empty_columns()
}

fn row_heading(compared: &Compared, row: usize, text: String, is_focused: bool) -> TableCell {
    let kind = if is_focused { RowKind::Highlighted } else { RowKind::Plain };
    TableCell {
        opens_row: (compared.shape == Shape::Sweep).then_some(row),
        ..TableCell::heading(text, kind)
    }
}

/// Empty unless one of these runs has failed a check.
fn checks_cell(compared: &Compared, runs: &[usize]) -> TableCell {
    let mut checks = runs.iter().flat_map(|run| &compared.input.whole_runs[*run].file.checks);
    match checks.any(|check| check.status == CheckStatus::Failed) {
        true => TableCell::passed_if(false),
        false => "".into(),
    }
}

type HeadersAndRows = (Vec<ColumnHeader>, Vec<Vec<TableCell>>);

/// One line for each row of a sweep of one or two groups.
fn sweep_rows(compared: &Compared, metrics: &[Metric]) -> HeadersAndRows {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let mut headers = vec![text_column(&capitalize(grouping.across.as_deref().unwrap_or("row")))];
    for metric in metrics {
        let MetricTile { name, qualifier, unit, .. } = MetricTile::from_metric(metric);
        let unit = if qualifier.is_empty() {
            unit.replace("/s", "per second")
        } else {
            format!("{qualifier}, {unit}")
        };
        headers.extend(side_by_side_headers(figures, (name, unit), false));
    }
    headers.push(number_column("checks"));
    let line = |row: usize| {
        let heading = row_heading(
            compared,
            row,
            grouping.rows[row].label.clone(),
            row == compared.answer.row,
        );
        [heading]
            .into_iter()
            .chain(metrics.iter().flat_map(|metric| side_by_side_cells(figures, row, metric)))
            .chain([checks_cell(compared, &grouping.rows[row].runs.concat())])
            .collect()
    };
    (headers, (0..grouping.rows.len()).map(line).collect())
}

/// One line for each group in each row, with its changes against the baseline.
fn group_rows(compared: &Compared, metrics: &[Metric]) -> HeadersAndRows {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let mut headers = vec![text_column(if grouping.is_by_single_run { "Run" } else { "Group" })];
    for metric in metrics {
        let is_spare = u8::from(metric.is_tail() && metric.statistic != figures.table.displayed);
        let value = match unit_label(metric) {
            "/s" if !figures.table.is_of_capacities() => number_column("per second"),
            unit => number_column(&metric.name).with_unit(unit),
        };
        headers.push(ColumnHeader {
            is_sortable: compared.shape == Shape::Ranking,
            ..value.with_hide_priority(is_spare)
        });
        headers.extend([
            number_column("change").with_hide_priority(is_spare),
            interval_column("95 % CI"),
        ]);
    }
    headers.push(number_column("checks"));
    let line = |row: usize, group: usize| {
        let name = format!("{}: {}", grouping.rows[row].label, grouping.names[group]);
        let is_focused = (row, group) == (compared.answer.row, compared.answer.group);
        let mut cells =
            vec![row_heading(compared, row, name.trim_start_matches(": ").into(), is_focused)];
        for metric in metrics {
            let [mut change, interval] = figures.change_cells(row, group, metric);
            if group == 0
                && !metric.counts_failures()
                && figures.value(row, 0, metric).typical.is_some()
                && grouping.names.len() > 1
            {
                change = TableCell::with_tone("baseline", ColorTone::Faint);
            }
            if metric.counts_failures() && change.text == "–" {
                change.text.clear();
            }
            cells.extend([figures.value_cell(row, group, metric), change, interval]);
        }
        cells.push(checks_cell(compared, &grouping.rows[row].runs[group]));
        cells
    };
    let lines = (0..grouping.rows.len())
        .flat_map(|row| ranked_groups(compared, row).into_iter().map(move |group| (row, group)));
    (headers, lines.map(|(row, group)| line(row, group)).collect())
}

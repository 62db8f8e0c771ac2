//! The one table of a comparison's summary. Each cell has one number.

mod pair;

use fwit_analysis::judgement::Metric;
use fwit_quantities::units::capitalize;

use super::metrics::tails_of;
use super::ranking::ranked_groups;
use super::{BASELINE, CANDIDATE, Compared, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::figures::Figures;
use crate::document::table::column::interval_column;
use crate::document::{
    CheckStatus, ColumnHeader, DocumentTable, MetricTile, RowKind, TableCell, number_column,
    text_column,
};
use crate::tone::ColorTone;

pub(super) fn main_table(compared: &Compared) -> DocumentTable {
    let table = compared.figures.table;
    if compared.shape == Shape::Pair && !table.is_of_capacities() {
        return pair::operations_table(compared);
    }
    let mut metrics = compared.board_metrics.clone();
    let tail = tails_of(table).next_back().filter(|_| compared.shape == Shape::Ranking);
    let named = compared.named_metrics().filter(|metric| !metric.counts_failures());
    for metric in tail.into_iter().chain(named) {
        if !metrics.contains(metric) {
            metrics.insert(metrics.partition_point(Metric::is_latency), metric.clone());
        }
    }
    metrics_table(compared, "By group", &metrics)
}

/// A sweep of one or two groups has one line for each row. Otherwise, each group in each row has a
/// line, with its changes against the baseline.
pub(super) fn metrics_table(compared: &Compared, label: &str, metrics: &[Metric]) -> DocumentTable {
    let table = if compared.shape == Shape::Sweep && compared.figures.styles.len() <= 2 {
        let rows = 0..compared.grouping().rows.len();
        let lines = rows.map(|row| sweep_line(compared, row, metrics));
        DocumentTable::new(label, sweep_headers(compared, metrics), lines.collect())
    } else {
        DocumentTable::new(label, group_headers(compared, metrics), group_lines(compared, metrics))
    };
    table.without_empty_columns()
}

/// The values of one or two groups and their change, below a common name and unit.
fn side_by_side_headers(
    figures: &Figures,
    name: &str,
    unit: &str,
    hide_priority: u8,
) -> Vec<ColumnHeader> {
    let mut headers = Vec::new();
    for style in &figures.styles {
        let color = Some(style.color());
        headers.push(ColumnHeader { color, hide_priority, ..number_column(&style.name) });
    }
    if figures.styles.len() > CANDIDATE {
        headers.extend(change_headers(hide_priority));
    }
    for header in &mut headers {
        header.group = Some((name.into(), unit.into()));
    }
    headers
}

fn change_headers(hide_priority: u8) -> [ColumnHeader; 2] {
    [number_column("change").with_hide_priority(hide_priority), interval_column("95 % CI")]
}

fn side_by_side_cells(figures: &Figures, row: usize, metric: &Metric) -> Vec<TableCell> {
    let groups = 0..figures.styles.len();
    let mut cells = Vec::from_iter(groups.map(|group| figures.value_cell(row, group, metric)));
    if figures.styles.len() > CANDIDATE {
        cells.extend(figures.change_cells(row, CANDIDATE, metric));
    }
    cells
}

fn row_heading(compared: &Compared, row: usize, text: &str, is_focused: bool) -> TableCell {
    let kind = if is_focused { RowKind::Highlighted } else { RowKind::Plain };
    TableCell {
        opens_row: (compared.shape == Shape::Sweep).then_some(row),
        ..TableCell::heading(text, kind)
    }
}

/// Empty unless one of these runs has failed a check.
fn checks_cell(compared: &Compared, runs: &[usize]) -> TableCell {
    let mut checks = runs.iter().flat_map(|run| &compared.input.whole_runs[*run].file.checks);
    if checks.any(|check| check.status == CheckStatus::Failed) {
        TableCell::passed_if(false)
    } else {
        TableCell::default()
    }
}

fn sweep_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let across = compared.grouping().across.as_deref().unwrap_or("row");
    let mut headers = vec![text_column(&capitalize(across))];
    for metric in metrics {
        let MetricTile { name, qualifier, unit, .. } = MetricTile::from_metric(metric);
        let unit = if qualifier.is_empty() {
            unit.replace("/s", "per second")
        } else {
            format!("{qualifier}, {unit}")
        };
        headers.extend(side_by_side_headers(&compared.figures, &name, &unit, 0));
    }
    headers.push(number_column("checks"));
    headers
}

fn sweep_line(compared: &Compared, row: usize, metrics: &[Metric]) -> Vec<TableCell> {
    let of_grouping = &compared.grouping().rows[row];
    let is_focused = row == compared.answer.row;
    let mut cells = vec![row_heading(compared, row, &of_grouping.label, is_focused)];
    for metric in metrics {
        cells.extend(side_by_side_cells(&compared.figures, row, metric));
    }
    cells.push(checks_cell(compared, &of_grouping.runs.concat()));
    cells
}

fn group_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let table = compared.figures.table;
    let heading = if table.grouping.is_by_single_run { "Run" } else { "Group" };
    let mut headers = vec![ColumnHeader { is_never_cut: true, ..text_column(heading) }];
    for metric in metrics {
        let is_spare = metric.is_tail() && metric.statistic != table.displayed;
        let hide_priority = u8::from(is_spare);
        let value = match unit_label(metric) {
            "/s" if !table.is_of_capacities() => number_column("per second"),
            unit => number_column(&metric.name).with_unit(unit),
        };
        let is_sortable = compared.shape == Shape::Ranking;
        headers.push(ColumnHeader { is_sortable, hide_priority, ..value });
        headers.extend(change_headers(hide_priority));
    }
    headers.push(number_column("checks"));
    headers
}

fn group_lines(compared: &Compared, metrics: &[Metric]) -> Vec<Vec<TableCell>> {
    let mut lines = Vec::new();
    for (row, of_grouping) in compared.grouping().rows.iter().enumerate() {
        for group in ranked_groups(compared, row) {
            if !of_grouping.runs[group].is_empty() {
                lines.push(group_line(compared, row, group, metrics));
            }
        }
    }
    lines
}

fn group_line(compared: &Compared, row: usize, group: usize, metrics: &[Metric]) -> Vec<TableCell> {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let name = format!("{}: {}", grouping.rows[row].label, grouping.names[group]);
    let is_focused = row == compared.answer.row && group == compared.answer.group;
    let is_baseline = group == BASELINE && grouping.names.len() > 1;

    let mut cells = vec![row_heading(compared, row, name.trim_start_matches(": "), is_focused)];
    for metric in metrics {
        let value = figures.value_cell(row, group, metric);
        let [mut change, interval] = figures.change_cells(row, group, metric);
        if metric.counts_failures() {
            // Groups without errors have no change, which needs no mark.
            if change.text == "–" {
                change.text.clear();
            }
        } else if is_baseline && value.value.is_some() {
            change = TableCell::with_tone("baseline", ColorTone::Faint);
        }
        cells.extend([value, change, interval]);
    }
    cells.push(checks_cell(compared, &grouping.rows[row].runs[group]));
    cells
}

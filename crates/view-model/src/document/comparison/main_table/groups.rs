//! The main table with a line for each group in each row.

use fwit_analysis::judgement::Metric;

use super::line_ends::{checks_cell, row_heading};
use super::side_by_side::change_headers;
use super::{PER_SECOND, PER_SECOND_IN_WORDS};
use crate::comparison::change::unit_label;
use crate::document::comparison::ranking::ranked_groups;
use crate::document::comparison::{BASELINE, Compared, Shape};
use crate::document::{ColumnHeader, TableCell, number_column, text_column};
use crate::tone::ColorTone;

pub(super) fn group_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let table = compared.figures.table;
    let heading = if table.grouping.is_by_single_run { "Run" } else { "Group" };
    let mut headers = vec![ColumnHeader { is_never_cut: true, ..text_column(heading) }];
    for metric in metrics {
        let is_spare = metric.is_tail() && metric.statistic != table.displayed;
        let hide_priority = u8::from(is_spare);
        let value = match unit_label(metric) {
            PER_SECOND if !table.is_of_capacities() => number_column(PER_SECOND_IN_WORDS),
            unit => number_column(&metric.name).with_unit(unit),
        };
        let is_sortable = compared.shape == Shape::Ranking;
        headers.push(ColumnHeader { is_sortable, hide_priority, ..value });
        headers.extend(change_headers(hide_priority));
    }
    headers.push(number_column("checks"));
    headers
}

pub(super) fn group_lines(compared: &Compared, metrics: &[Metric]) -> Vec<Vec<TableCell>> {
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
    let name = line_name(&grouping.rows[row].label, &grouping.names[group]);
    let is_focused = row == compared.answer.row && group == compared.answer.group;
    let is_baseline = group == BASELINE && grouping.names.len() > 1;

    let mut cells = vec![row_heading(compared, row, &name, is_focused)];
    for metric in metrics {
        let value = figures.value_cell(row, group, metric);
        let [mut change, interval] = figures.change_cells(row, group, metric);
        if metric.counts_failures() {
            // Groups without errors have no change, which needs no mark.
            if change.is_dash() {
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

/// `20 clients: sticky`. A row without a label needs no separator.
fn line_name(row_label: &str, group_name: &str) -> String {
    const SEPARATOR: &str = ": ";
    [row_label, group_name].join(SEPARATOR).trim_start_matches(SEPARATOR).into()
}

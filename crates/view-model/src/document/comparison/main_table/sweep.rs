//! The main table of a sweep of one or two groups: one line for each row.

use fwit_analysis::judgement::Metric;
use fwit_quantities::units::capitalize;

use super::line_ends::{checks_cell, row_heading};
use super::side_by_side::{side_by_side_cells, side_by_side_headers};
use super::{PER_SECOND, PER_SECOND_IN_WORDS};
use crate::document::comparison::Compared;
use crate::document::{ColumnHeader, MetricTile, TableCell, number_column, text_column};

pub(super) fn sweep_headers(compared: &Compared, metrics: &[Metric]) -> Vec<ColumnHeader> {
    let across = compared.grouping().across.as_deref().unwrap_or("row");
    let mut headers = vec![text_column(&capitalize(across))];
    for metric in metrics {
        let MetricTile { name, qualifier, unit, .. } = MetricTile::from_metric(metric);
        let unit = if qualifier.is_empty() {
            unit.replace(PER_SECOND, PER_SECOND_IN_WORDS)
        } else {
            format!("{qualifier}, {unit}")
        };
        headers.extend(side_by_side_headers(&compared.figures, &name, &unit, 0));
    }
    headers.push(number_column("checks"));
    headers
}

pub(super) fn sweep_line(compared: &Compared, row: usize, metrics: &[Metric]) -> Vec<TableCell> {
    let of_grouping = &compared.grouping().rows[row];
    let is_focused = row == compared.answer.row;
    let mut cells = vec![row_heading(compared, row, &of_grouping.label, is_focused)];
    for metric in metrics {
        cells.extend(side_by_side_cells(&compared.figures, row, metric));
    }
    cells.push(checks_cell(compared, &of_grouping.runs.concat()));
    cells
}

//! The columns of one metric in a table that has the groups side by side.

use fwit_analysis::judgement::Metric;

use crate::comparison::figures::Figures;
use crate::document::comparison::CANDIDATE;
use crate::document::table::column::interval_column;
use crate::document::{ColumnHeader, TableCell, number_column};

/// The values of one or two groups and their change, below a common name and unit.
pub(super) fn side_by_side_headers(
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

pub(super) fn change_headers(hide_priority: u8) -> [ColumnHeader; 2] {
    [number_column("change").with_hide_priority(hide_priority), interval_column("95 % CI")]
}

pub(super) fn side_by_side_cells(figures: &Figures, row: usize, metric: &Metric) -> Vec<TableCell> {
    let groups = 0..figures.styles.len();
    let mut cells = Vec::from_iter(groups.map(|group| figures.value_cell(row, group, metric)));
    if figures.styles.len() > CANDIDATE {
        cells.extend(figures.change_cells(row, CANDIDATE, metric));
    }
    cells
}

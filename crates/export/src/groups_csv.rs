//! Writes the table of a comparison as CSV: one line for each group and metric, with the group's
//! dimensions.

use fwit_analysis::grouping::Dimension;
use fwit_analysis::judgement::Metric;
use fwit_analysis::judgement::groups::{GroupChange, GroupTable, GroupValue};

use crate::control_characters::control_characters_to_symbols;
use crate::csv_writer::{escape_formula, rows_to_csv_text};
use crate::error::ExportError;

const COLUMNS: [&str; 15] = [
    "group",
    "runs",
    "failed_runs",
    "error_share",
    "metric",
    "unit",
    "typical",
    "min",
    "max",
    "ratio",
    "ratio_low",
    "ratio_high",
    "p",
    "significant",
    "is_lower_bound",
];

pub fn render_groups_csv(table: &GroupTable) -> Result<String, ExportError> {
    let dimensions = Vec::from_iter(table.grouping.dimensions.iter().flat_map(Dimension::members));
    let mut lines = Vec::new();
    for (row, cells) in table.grouping.rows.iter().zip(&table.cells) {
        for ((runs, cell), name) in row.runs.iter().zip(cells).zip(&table.grouping.names) {
            let Some(run) = runs.first() else { continue };
            let mut group_cells = Vec::from_iter(
                dimensions.iter().map(|dimension| escape_formula(&dimension.values[*run])),
            );
            group_cells.extend([
                escape_formula(name),
                runs.len().to_string(),
                cell.failed_runs.to_string(),
                number_cell(cell.error_share),
            ]);
            for (metric, value) in table.metrics.iter().zip(&cell.metrics) {
                lines.push([group_cells.clone(), metric_cells(metric, value)].concat());
            }
        }
    }

    let names = Vec::from_iter(dimensions.iter().map(|dimension| escape_formula(&dimension.name)));
    let header = Vec::from_iter(names.iter().map(String::as_str).chain(COLUMNS));
    Ok(control_characters_to_symbols(&rows_to_csv_text(&header, lines)?))
}

/// The columns from `metric` on.
fn metric_cells(metric: &Metric, value: &GroupValue) -> Vec<String> {
    let (unit, scale) = if metric.is_latency() { ("ms", 1e-3) } else { ("1/s", 1.0) };
    let in_unit = |value: Option<&f64>| number_cell(value.map(|value| value * scale));
    let mut cells = vec![
        escape_formula(&metric.name),
        unit.into(),
        in_unit(value.typical.as_ref()),
        in_unit(value.values.first()),
        in_unit(value.values.last()),
    ];
    let change = value.change.as_ref().filter(|change| change.comparable);
    cells.extend(change.map(change_cells).unwrap_or_default());
    cells.push(value.is_lower_bound.to_string());
    cells
}

/// The columns from `ratio` to `significant`.
fn change_cells(change: &GroupChange) -> [String; 5] {
    [
        number_cell(Some(change.ratio)),
        number_cell(change.interval.map(|[low, _]| low)),
        number_cell(change.interval.map(|[_, high]| high)),
        number_cell(change.p),
        change.significant.to_string(),
    ]
}

/// Rounded to six decimals.
fn number_cell(value: Option<f64>) -> String {
    value.map(|value| ((value * 1e6).round() / 1e6).to_string()).unwrap_or_default()
}

//! Writes the table of a comparison as CSV: one line for each group and metric, with the group's
//! dimensions.

use fwit_analysis::grouping::Dimension;
use fwit_analysis::judgement::groups::GroupTable;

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
    let number = |value: Option<f64>| {
        value.map(|value| ((value * 1e6).round() / 1e6).to_string()).unwrap_or_default()
    };
    let mut lines = Vec::new();
    for (row, cells) in table.grouping.rows.iter().zip(&table.cells) {
        for ((runs, cell), name) in row.runs.iter().zip(cells).zip(&table.grouping.names) {
            let Some(run) = runs.first() else { continue };
            for (metric, value) in table.metrics.iter().zip(&cell.metrics) {
                let (unit, scale) = if metric.is_latency() { ("ms", 1e-3) } else { ("1/s", 1.0) };
                let change = value.change.as_ref().filter(|change| change.comparable);
                let mut line = Vec::from_iter(
                    dimensions.iter().map(|dimension| escape_formula(&dimension.values[*run])),
                );
                line.extend([
                    escape_formula(name),
                    runs.len().to_string(),
                    cell.failed_runs.to_string(),
                    number(cell.error_share),
                    escape_formula(&metric.name),
                    unit.into(),
                ]);
                line.extend(
                    [value.typical.as_ref(), value.values.first(), value.values.last()]
                        .map(|value| number(value.map(|value| value * scale))),
                );
                line.extend(
                    change
                        .map_or([None; 4], |change| {
                            [
                                Some(change.ratio),
                                change.interval.map(|ends| ends[0]),
                                change.interval.map(|ends| ends[1]),
                                change.p,
                            ]
                        })
                        .map(number),
                );
                line.extend([
                    change.map(|change| change.significant.to_string()).unwrap_or_default(),
                    value.is_lower_bound.to_string(),
                ]);
                lines.push(line);
            }
        }
    }
    let names = Vec::from_iter(dimensions.iter().map(|dimension| escape_formula(&dimension.name)));
    let text =
        rows_to_csv_text(&Vec::from_iter(names.iter().map(String::as_str).chain(COLUMNS)), lines)?;
    Ok(crate::export::control_characters_to_symbols(&text))
}

//! Writes the table of a comparison as CSV: one line for each group and metric, with the group's
//! dimensions.

use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::judgement::Metric;
use fwit_analysis::judgement::comparison::{
    Comparison, ComparisonCell, MetricValue, ReportedChange,
};
use fwit_analysis::run::columns::ValueUnit;

use crate::control_characters::control_characters_to_symbols;
use crate::csv_writer::{Columns, escape_formula};
use crate::error::ExportError;

/// One metric of one group.
struct Line<'a> {
    name: &'a str,
    /// The index of the run from which the dimensions are read.
    first_run: usize,
    run_count: usize,
    cell: &'a ComparisonCell,
    metric: &'a Metric,
    value: &'a MetricValue,
}

impl Line<'_> {
    fn unit(&self) -> &'static str {
        match self.metric.unit {
            ValueUnit::Micros => "ms",
            ValueUnit::PerSecond => "1/s",
            _ => "",
        }
    }

    fn cell_in_unit(&self, value: Option<&f64>) -> String {
        const MS_PER_US: f64 = 1e-3;
        let scale = if self.metric.unit == ValueUnit::Micros { MS_PER_US } else { 1.0 };
        number_cell(value.map(|value| value * scale))
    }

    fn change(&self) -> Option<&ReportedChange> {
        self.value.change.as_ref().filter(|change| change.comparable)
    }

    fn interval(&self) -> Option<[f64; 2]> {
        self.change()?.interval
    }
}

/// The groups of clients and the figures of the subject follow the main metrics. `filter` is empty if the figures are of whole runs.
pub fn render_groups_csv(table: &Comparison, filter: &str) -> Result<String, ExportError> {
    let mut lines = Vec::new();
    for table in table.parts() {
        for (row, cells) in table.grouping.rows.iter().zip(&table.cells) {
            for ((runs, cell), name) in row.runs.iter().zip(cells).zip(&table.grouping.names) {
                let Some(&first_run) = runs.first() else { continue };
                for (metric, value) in table.metrics.iter().zip(&cell.metrics) {
                    lines.push(Line {
                        name,
                        first_run,
                        run_count: runs.len(),
                        cell,
                        metric,
                        value,
                    });
                }
            }
        }
    }
    let mut columns = columns(table.grouping);
    if !filter.is_empty() {
        columns.add("filter", |_| escape_formula(filter));
    }
    let text = columns.to_csv_text(&lines)?;
    Ok(control_characters_to_symbols(&text))
}

fn columns(grouping: &Grouping) -> Columns<'_, Line<'_>> {
    let mut columns = Columns::<Line>::new();
    for dimension in grouping.dimensions.iter().flat_map(Dimension::members) {
        let name = escape_formula(&dimension.name);
        columns.add(&name, move |line| escape_formula(&dimension.values[line.first_run]));
    }
    columns.add("group", |line| escape_formula(line.name));
    columns.add("runs", |line| line.run_count.to_string());
    columns.add("failed_runs", |line| line.cell.failed_runs.to_string());
    columns.add("error_share", |line| {
        number_cell(line.cell.error_share.filter(|_| line.cell.errors.is_exact()))
    });
    columns.add("metric", |line| escape_formula(&line.metric.name));
    columns.add("unit", |line| line.unit().into());
    columns.add("typical", |line| line.cell_in_unit(line.value.typical.as_ref()));
    columns.add("min", |line| line.cell_in_unit(line.value.values.first()));
    columns.add("max", |line| line.cell_in_unit(line.value.values.last()));
    columns.add("ratio", |line| number_cell(line.change().map(|change| change.ratio)));
    columns.add("ratio_low", |line| number_cell(line.interval().map(|[low, _]| low)));
    columns.add("ratio_high", |line| number_cell(line.interval().map(|[_, high]| high)));
    columns.add("p", |line| number_cell(line.change().and_then(|change| change.p)));
    columns.add("significant", |line| {
        line.change().map(|change| change.significant.to_string()).unwrap_or_default()
    });
    columns.add("is_lower_bound", |line| line.value.is_lower_bound.to_string());
    columns
}

/// Rounded to six decimals.
fn number_cell(value: Option<f64>) -> String {
    value.map(|value| ((value * 1e6).round() / 1e6).to_string()).unwrap_or_default()
}

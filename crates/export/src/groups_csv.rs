//! Writes the figures of a comparison as CSV: one line for each group and metric, with the group's
//! dimensions.

use fwit_analysis::judgement::Outcome;
use fwit_quantities::statistic::ValueUnit;
use fwit_view_model::document::Document;
use fwit_view_model::document::figure_list::{Figure, FigureList};

use crate::control_characters::control_characters_to_symbols;
use crate::csv_writer::{Columns, escape_formula, format_csv_number};
use crate::error::ExportError;

/// # Errors
/// If `document` was built without its figures.
pub fn render_groups_csv(document: &Document) -> Result<String, ExportError> {
    let Some(list) = &document.figures else {
        return Err(ExportError::MissingData("Only a comparison has this table.".into()));
    };
    Ok(control_characters_to_symbols(&columns(list).to_csv_text(&list.figures)?))
}

fn columns(list: &FigureList) -> Columns<'_, Figure> {
    let mut columns = Columns::<Figure>::new();
    for (index, name) in list.dimensions.iter().enumerate() {
        columns.add(&escape_formula(name), move |it| escape_formula(&it.dimension_values[index]));
    }
    columns.add("group", |it| escape_formula(&it.group));
    columns.add("runs", |it| it.run_count.to_string());
    columns.add("failed_runs", |it| it.failed_runs.to_string());
    columns.add("error_share", |it| number_cell(it.error_share));
    columns.add("metric", |it| escape_formula(&it.metric.name));
    columns.add("unit", |it| unit_of(it).into());
    columns.add("typical", |it| cell_in_unit(it, it.typical));
    columns.add("min", |it| cell_in_unit(it, it.range.map(|[min, _]| min)));
    columns.add("max", |it| cell_in_unit(it, it.range.map(|[_, max]| max)));

    let interval = |it: &Figure| it.change?.interval;
    let test = |it: &Figure| it.change?.test;
    columns.add("ratio", |it| number_cell(it.change.map(|change| change.ratio)));
    columns.add("ratio_low", move |it| number_cell(interval(it).map(|[low, _]| low)));
    columns.add("ratio_high", move |it| number_cell(interval(it).map(|[_, high]| high)));
    columns.add("p", move |it| number_cell(test(it).map(|test| test.p)));
    columns.add("significant", move |it| {
        test(it).map(|test| test.is_significant.to_string()).unwrap_or_default()
    });
    columns.add("is_lower_bound", |it| it.is_lower_bound.to_string());
    if !list.filter.is_empty() {
        columns.add("filter", |_| escape_formula(&list.filter));
    }
    columns.add("is_approximate", |it| it.is_approximate.to_string());
    columns.add("verdict", |it| it.outcome.map_or("", verdict_name).into());
    columns.add("measure", |it| if it.metric.is_latency() { it.measure.name() } else { "" }.into());
    columns
}

fn unit_of(figure: &Figure) -> &'static str {
    match figure.metric.unit {
        ValueUnit::Micros => "ms",
        ValueUnit::PerSecond => "1/s",
        _ => "",
    }
}

fn cell_in_unit(figure: &Figure, value: Option<f64>) -> String {
    const MS_PER_US: f64 = 1e-3;
    let scale = if figure.metric.unit == ValueUnit::Micros { MS_PER_US } else { 1.0 };
    number_cell(value.map(|value| value * scale))
}

fn number_cell(value: Option<f64>) -> String {
    value.map(format_csv_number).unwrap_or_default()
}

fn verdict_name(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Better => "better",
        Outcome::Worse => "worse",
        Outcome::Equivalent => "equivalent",
        Outcome::Undecided => "undecided",
        Outcome::NotComparable(_) => "not_comparable",
    }
}

//! Exports a run's tables as CSV: one row per operation, node and measure, with counts, errors by
//! kind and percentiles.

use fwit_analysis::run::view::{
    LatencySummary, Percentile, PercentileVisibility, RunView, StatsRow, percentile_visibility,
};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_quantities::statistic::percentile_name;
use fwit_view_model::run::import_source::has_start_time;

use crate::csv_writer::{Columns, escape_formula, failures_cell, format_csv_number};
use crate::error::ExportError;

/// Outcomes from this index on were added later. Their columns come last, so that the others keep
/// their positions.
const FIRST_APPENDED_OUTCOME: usize = 10;

struct Line<'a> {
    scope: &'static str,
    row: &'a StatsRow,
    measure: Measure,
}

impl Line<'_> {
    fn latency(&self) -> &LatencySummary {
        self.row.latency(self.measure)
    }
}

pub(crate) fn export_summary_csv(run: &RunView) -> Result<String, ExportError> {
    let scopes = [
        ("run", std::slice::from_ref(&run.total)),
        ("operation", run.by_op.as_slice()),
        ("node", run.by_node.as_slice()),
        ("operation and node", run.by_op_node.as_slice()),
    ];
    let measures =
        Vec::from_iter(Measure::ALL.into_iter().filter(|measure| has_measure(run, *measure)));
    let mut lines = Vec::new();
    for (scope, rows) in scopes {
        for row in rows {
            lines.extend(measures.iter().map(|&measure| Line { scope, row, measure }));
        }
    }
    lines.extend(run.flows.iter().map(|row| Line {
        scope: "flow",
        row,
        measure: Measure::Response,
    }));
    columns(run).to_csv_text(&lines)
}

fn has_measure(run: &RunView, measure: Measure) -> bool {
    match measure {
        Measure::Cluster => true,
        // Older files do not have it.
        Measure::FirstByte => run.total.first_byte.count > 0,
        // Other tools have only one latency, which is in `cluster`.
        _ => run.file.source.is_none(),
    }
}

fn columns(run: &RunView) -> Columns<'_, Line<'_>> {
    let (first_outcomes, appended_outcomes) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    let started =
        if has_start_time(&run.file.started_at) { run.file.started_at.as_str() } else { "" };

    let mut columns = Columns::<Line>::new();
    columns.add("run_id", move |_| escape_formula(&run.file.id));
    columns.add("started_at", move |_| escape_formula(started));
    columns.add("scope", |line| line.scope.into());
    columns.add("operation", |line| escape_formula(line.row.op.as_deref().unwrap_or_default()));
    columns.add("node", |line| escape_formula(line.row.node.as_deref().unwrap_or_default()));
    columns.add("measure", |line| line.measure.name().into());
    columns.add("issued", |line| line.row.issued.to_string());
    columns.add("completed", |line| line.row.completed.to_string());
    columns.add("rate_per_s", |line| format_csv_number(line.row.rate_per_s));
    columns.add("redirected", |line| line.row.redirected.to_string());
    add_outcome_columns(&mut columns, first_outcomes);
    columns.add("errors", |line| failures_cell(line.row.errors(), line.row.missing_failures));
    add_latency_columns(&mut columns);
    add_outcome_columns(&mut columns, appended_outcomes);

    let events = &run.file.subscribers;
    columns.add("events_delivered", move |line| event_cell(run, line, events.total_delivered()));
    columns.add("events_lost", move |line| event_cell(run, line, events.total_lost()));
    columns
}

fn add_outcome_columns(columns: &mut Columns<Line>, outcomes: &[RequestOutcome]) {
    for &outcome in outcomes {
        columns.add(outcome.name(), move |line| {
            failures_cell(
                line.row.outcome_count(outcome),
                line.row.missing_failures.filter(|missing| missing.includes(outcome)),
            )
        });
    }
}

/// Events are only counted for the whole run.
fn event_cell(run: &RunView, line: &Line, count: u64) -> String {
    let is_total = line.row.op.is_none() && line.row.node.is_none();
    let has_subscribers = !run.file.subscribers.list.is_empty();
    if is_total && has_subscribers { count.to_string() } else { String::new() }
}

/// The latency columns of the summary.
fn add_latency_columns(columns: &mut Columns<Line>) {
    columns.add("samples", |line| line.latency().count.to_string());
    columns.add("given_up", |line| {
        line.latency().censored.map_or(0, |censored| censored.count).to_string()
    });
    columns.add("mean_us", |line| mean_cell(line.latency()));
    for percentile in Percentile::ALL {
        let name = format!("{}_us", percentile_column_name(percentile.quantile()));
        columns.add(&name, move |line| percentile_cell(line.latency(), percentile));
    }
    columns.add("max_us", |line| max_cell(line.latency()));
    columns.add("lower_bounds", |line| lower_bounds_cell(line.latency()));
    columns.add("uncertain", |line| uncertain_cell(line.latency()));
}

/// The column name for a percentile: `p50`, `p99_9`.
fn percentile_column_name(p: f64) -> String {
    percentile_name(p).replace('.', "_")
}

fn mean_cell(summary: &LatencySummary) -> String {
    let has_mean = summary.count > 0 && summary.has_mean();
    if has_mean { format_csv_number(summary.mean_us) } else { String::new() }
}

fn percentile_cell(summary: &LatencySummary, percentile: Percentile) -> String {
    summary.percentile_us_if_enough_samples(percentile).map(|us| us.to_string()).unwrap_or_default()
}

fn shows_max(summary: &LatencySummary) -> bool {
    summary.count_including_censored() > 0 && summary.has_max()
}

fn max_cell(summary: &LatencySummary) -> String {
    if shows_max(summary) { summary.max_us.to_string() } else { String::new() }
}

/// The column names of the percentiles that have a value and satisfy `is_named`.
fn shown_percentiles(
    summary: &LatencySummary,
    is_named: impl Fn(Percentile) -> bool,
) -> Vec<String> {
    Percentile::ALL
        .into_iter()
        .filter(|&p| summary.percentile_us_if_enough_samples(p).is_some() && is_named(p))
        .map(|p| percentile_column_name(p.quantile()))
        .collect()
}

/// Names the columns whose values are only lower bounds.
fn lower_bounds_cell(summary: &LatencySummary) -> String {
    let mut names = shown_percentiles(summary, |p| summary.is_percentile_lower_bound(p));
    if shows_max(summary) && summary.is_max_lower_bound() {
        names.push("max".into());
    }
    names.join(" ")
}

/// Names the columns whose values rest on few samples.
fn uncertain_cell(summary: &LatencySummary) -> String {
    let samples = summary.count_including_censored();
    let is_uncertain = |p: Percentile| {
        percentile_visibility(p.quantile(), samples) == PercentileVisibility::Greyed
    };
    shown_percentiles(summary, is_uncertain).join(" ")
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::PERCENTILES;

    use super::*;

    #[test]
    fn percentile_columns_have_no_dots() {
        assert_eq!(PERCENTILES.map(percentile_column_name), ["p50", "p90", "p95", "p99", "p99_9"]);
    }
}

//! Exports a run's tables as CSV: one row per operation, node and measure, with counts, errors by
//! kind and percentiles.

use fwit_analysis::run::columns::percentile_name;
use fwit_analysis::run::view::{
    LatencySummary, PERCENTILES, Percentile, PercentileVisibility, RunView, StatsRow,
    percentile_visibility,
};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_view_model::run::import_source::has_start_time;

use crate::csv_writer::{escape_formula, format_csv_number, rows_to_csv_text};
use crate::error::ExportError;

/// Outcomes from this index on were added later. Their columns come last, so that the others keep
/// their positions.
const FIRST_APPENDED_OUTCOME: usize = 10;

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
            lines.extend(
                measures.iter().map(|measure| summary_row_cells(run, scope, row, *measure)),
            );
        }
    }
    lines
        .extend(run.flows.iter().map(|row| summary_row_cells(run, "flow", row, Measure::Response)));

    let header = column_names();
    rows_to_csv_text(&Vec::from_iter(header.iter().map(String::as_str)), lines)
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

/// In the order of [`summary_row_cells`].
fn column_names() -> Vec<String> {
    let (first_outcomes, appended_outcomes) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    let mut names: Vec<String> =
        ["run_id", "started_at", "scope", "operation", "node", "measure"].map(String::from).into();
    names.extend(["issued", "completed", "rate_per_s", "redirected"].map(String::from));
    names.extend(first_outcomes.iter().map(|outcome| outcome.name().to_string()));
    names.extend(["errors", "samples", "given_up", "mean_us"].map(String::from));
    names.extend(PERCENTILES.map(|p| format!("{}_us", percentile_column_name(p))));
    names.extend(["max_us", "lower_bounds", "uncertain"].map(String::from));
    names.extend(appended_outcomes.iter().map(|outcome| outcome.name().to_string()));
    names.extend(["events_delivered", "events_lost"].map(String::from));
    names
}

/// The column name for a percentile: `p50`, `p99_9`.
fn percentile_column_name(p: f64) -> String {
    percentile_name(p).replace('.', "_")
}

fn summary_row_cells(run: &RunView, scope: &str, row: &StatsRow, measure: Measure) -> Vec<String> {
    let started =
        if has_start_time(&run.file.started_at) { run.file.started_at.as_str() } else { "" };
    let mut cells = vec![
        escape_formula(&run.file.id),
        escape_formula(started),
        scope.to_string(),
        escape_formula(row.op.as_deref().unwrap_or_default()),
        escape_formula(row.node.as_deref().unwrap_or_default()),
        measure.name().into(),
        row.issued.to_string(),
        row.completed.to_string(),
        format_csv_number(row.rate_per_s),
        row.redirected.to_string(),
    ];

    let (first_outcomes, appended_outcomes) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    let count_of = |outcome: &RequestOutcome| row.outcome_count(*outcome).to_string();
    cells.extend(first_outcomes.iter().map(count_of));
    cells.push(row.errors().to_string());
    cells.extend(latency_cells(row.latency(measure)));
    cells.extend(appended_outcomes.iter().map(count_of));

    let events = &run.file.subscribers;
    let has_events = row.op.is_none() && row.node.is_none() && !events.list.is_empty();
    let event_cell = |count: u64| if has_events { count.to_string() } else { String::new() };
    cells.extend([events.total_delivered(), events.total_lost()].map(event_cell));
    cells
}

/// The columns from `samples` to `uncertain`. The last two name the columns that they qualify.
fn latency_cells(summary: &LatencySummary) -> Vec<String> {
    let given_up = summary.censored.map_or(0, |censored| censored.count);
    let has_mean = summary.count > 0 && summary.has_mean();
    let mean = if has_mean { format_csv_number(summary.mean_us) } else { String::new() };
    let mut cells = vec![summary.count.to_string(), given_up.to_string(), mean];

    let samples = summary.count_including_censored();
    let mut lower_bounds = Vec::new();
    let mut uncertain = Vec::new();
    for percentile in Percentile::ALL {
        let Some(us) = summary.percentile_us_if_enough_samples(percentile) else {
            cells.push(String::new());
            continue;
        };
        cells.push(us.to_string());
        let quantile = percentile.quantile();
        if summary.is_percentile_lower_bound(percentile) {
            lower_bounds.push(percentile_column_name(quantile));
        }
        if percentile_visibility(quantile, samples) == PercentileVisibility::Greyed {
            uncertain.push(percentile_column_name(quantile));
        }
    }

    let has_max = samples > 0 && summary.has_max();
    cells.push(if has_max { summary.max_us.to_string() } else { String::new() });
    if has_max && summary.is_max_lower_bound() {
        lower_bounds.push("max".to_string());
    }
    cells.extend([lower_bounds.join(" "), uncertain.join(" ")]);
    cells
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentile_columns_have_no_dots() {
        assert_eq!(PERCENTILES.map(percentile_column_name), ["p50", "p90", "p95", "p99", "p99_9"]);
    }
}

//! Exports a run's tables as CSV: one row per operation, node and measure, with counts, errors by
//! kind and percentiles.

use fwit_analysis::run::columns::percentile_name;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{
    PERCENTILES, PercentileVisibility, RunView, StatsRow, percentile_visibility,
};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_view_model::run::import_source::has_start_time;

use crate::csv_writer;
use crate::error::ExportError;

/// Outcomes from this index on were added later. Their columns come last, so that the others keep
/// their positions.
const FIRST_APPENDED_OUTCOME: usize = 10;

pub(crate) fn export_summary_csv(run: &RunView) -> Result<String, ExportError> {
    let mut header: Vec<String> =
        ["run_id", "started_at", "scope", "operation", "node", "measure"].map(String::from).into();
    header.extend(["issued", "completed", "rate_per_s", "redirected"].map(String::from));
    let (first, later) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    header.extend(first.iter().map(|o| o.name().to_string()));
    header.extend(["errors", "samples", "given_up", "mean_us"].map(String::from));
    header.extend(PERCENTILES.map(|p| format!("{}_us", percentile_column_name(p))));
    header.extend(["max_us", "lower_bounds", "uncertain"].map(String::from));
    header.extend(later.iter().map(|o| o.name().to_string()));
    header.extend(["events_delivered", "events_lost"].map(String::from));
    let header: Vec<&str> = header.iter().map(String::as_str).collect();
    let all = std::iter::once(("run", &run.total));
    let rows = all
        .chain(run.by_op.iter().map(|row| ("operation", row)))
        .chain(run.by_node.iter().map(|row| ("node", row)))
        .chain(run.by_op_node.iter().map(|row| ("operation and node", row)));
    // Other tools have only one latency, which is in `cluster`.
    let mut measures = Measure::ALL.to_vec();
    measures.retain(|measure| match measure {
        Measure::Cluster => true,
        // Older files do not have it.
        Measure::FirstByte => run.total.first_byte.count > 0,
        _ => run.file.source.is_none(),
    });
    let rows = rows.flat_map(|(scope, row)| {
        measures
            .iter()
            .map(move |measure| summary_row_cells(run, scope, row, *measure))
            .collect::<Vec<_>>()
    });
    let flows = run.flows.iter().map(|row| summary_row_cells(run, "flow", row, Measure::Response));
    csv_writer::rows_to_csv_text(&header, rows.chain(flows))
}

/// The column name for a percentile: `p50`, `p99_9`.
fn percentile_column_name(p: f64) -> String {
    percentile_name(p).replace('.', "_")
}

fn summary_row_cells(run: &RunView, scope: &str, row: &StatsRow, measure: Measure) -> Vec<String> {
    let summary = row.latency(measure);
    let started =
        if has_start_time(&run.file.started_at) { run.file.started_at.as_str() } else { "" };
    let mut out = vec![
        csv_writer::escape_formula(&run.file.id),
        csv_writer::escape_formula(started),
        scope.to_string(),
    ];
    out.push(csv_writer::escape_formula(row.op.as_deref().unwrap_or_default()));
    out.push(csv_writer::escape_formula(row.node.as_deref().unwrap_or_default()));
    out.push(measure.name().into());
    out.extend([row.issued, row.completed].map(|n| n.to_string()));
    out.push(format_csv_number(row.rate_per_s));
    out.push(row.redirected.to_string());
    let (first, later) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    out.extend(first.iter().map(|o| row.outcome_count(*o).to_string()));
    out.push(row.errors().to_string());
    out.extend([summary.count, summary.censored.map_or(0, |c| c.count)].map(|n| n.to_string()));
    let mean = summary.count > 0 && summary.has_mean();
    out.push(if mean { format_csv_number(summary.mean_us) } else { String::new() });
    let percentiles_us = Percentile::ALL.map(|p| summary.percentile_us_if_enough_samples(p));
    out.extend(percentiles_us.map(|us| us.map_or_else(String::new, |us| us.to_string())));
    let max = summary.count_including_censored() > 0 && summary.has_max();
    out.push(if max { summary.max_us.to_string() } else { String::new() });
    let names = |is_wanted: &dyn Fn(Percentile) -> bool| {
        let matching =
            Percentile::ALL.into_iter().filter(|p| percentiles_us[*p].is_some() && is_wanted(*p));
        matching.map(|p| percentile_column_name(p.quantile())).collect::<Vec<_>>()
    };
    let mut bounds = names(&|p| summary.is_percentile_lower_bound(p));
    bounds.extend((max && summary.is_max_lower_bound()).then(|| "max".to_string()));
    out.push(bounds.join(" "));
    out.push(
        names(&|p| {
            percentile_visibility(p.quantile(), summary.count_including_censored())
                == PercentileVisibility::Greyed
        })
        .join(" "),
    );
    out.extend(later.iter().map(|o| row.outcome_count(*o).to_string()));
    let events = &run.file.subscribers;
    let has_events = row.op.is_none() && row.node.is_none() && !events.list.is_empty();
    let cell = |count: u64| if has_events { count.to_string() } else { String::new() };
    out.extend([events.total_delivered(), events.total_lost()].map(cell));
    out
}

/// A machine-readable number, rounded to six decimals. Empty if the value is not finite.
pub(crate) fn format_csv_number(value: f64) -> String {
    if !value.is_finite() {
        return String::new();
    }
    let text = format!("{value:.6}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".into() } else { text.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_numbers_without_exponent_or_trailing_zeros() {
        assert_eq!(
            [1.0, 0.5, 1e-9, -0.0, 1_234_567.25, f64::NAN].map(format_csv_number),
            ["1", "0.5", "0", "0", "1234567.25", ""]
        );
        assert_eq!(PERCENTILES.map(percentile_column_name), ["p50", "p90", "p95", "p99", "p99_9"]);
    }
}

//! The latency columns of the summary.

use fwit_analysis::run::columns::percentile_name;
use fwit_analysis::run::view::{
    LatencySummary, Percentile, PercentileVisibility, percentile_visibility,
};

use super::Line;
use crate::csv_columns::Columns;
use crate::csv_writer::format_csv_number;

pub(super) fn add_latency_columns(columns: &mut Columns<Line>) {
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

//! The table of changes, with one row for each value.

use fwit_analysis::experiment::view::{ExperimentView, MetricComparison};
use fwit_quantities::ratio::format_ratio_range;
use fwit_view_model::document::{Block, DocumentTable, TableCell, number_column, text_column};
use fwit_view_model::experiment::{format_metric_change, verdict_tone};

const MAX_METRIC_COLUMNS: usize = 5;

pub fn changes_table(labels: &[String], views: &[ExperimentView]) -> Block {
    let names = table_metric_names(views);

    let mut headers = vec![text_column("value")];
    for (hide_priority, name) in (0..).zip(&names) {
        headers.push(number_column(name).with_hide_priority(hide_priority));
        headers.push(number_column("95 % CI").with_hide_priority(hide_priority));
    }

    let mut rows = Vec::new();
    for (label, view) in labels.iter().zip(views) {
        let mut row: Vec<TableCell> = vec![label.into()];
        for name in &names {
            row.extend(change_cells(primary_metrics(view).find(|metric| metric.name == *name)));
        }
        rows.push(row);
    }
    DocumentTable::new("By value", headers, rows).into_block()
}

fn primary_metrics(view: &ExperimentView) -> impl Iterator<Item = &MetricComparison> {
    view.comparisons.iter().flat_map(|comparison| &comparison.primaries)
}

/// The names of the metrics that get a column. Those that have changed come first.
fn table_metric_names(views: &[ExperimentView]) -> Vec<&str> {
    let mut all = Vec::from_iter(views.iter().flat_map(primary_metrics));
    all.sort_by_key(|metric| !metric.verdict.is_difference());
    let mut names = Vec::new();
    for metric in all {
        let name = metric.name.as_str();
        if names.len() < MAX_METRIC_COLUMNS && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// A metric's change, and its confidence interval.
fn change_cells(metric: Option<&MetricComparison>) -> [TableCell; 2] {
    let Some(metric) = metric else { return ["–".into(), "–".into()] };
    let interval = metric.ci95.map_or("–".into(), |[low, high]| format_ratio_range(low, high));
    [TableCell::with_tone(format_metric_change(metric), verdict_tone(metric)), interval.into()]
}

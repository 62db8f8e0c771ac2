//! The tables of a comparison.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::compare::{MetricAcrossRuns, PlanDifference, RunComparison};
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_quantities::units::Micros;

use super::ComparisonInput;
use super::group_tables::{group_cell, metric_column, shown_metrics};
use crate::comparison::change::ChangeDescription;
use crate::comparison::differences::describe_leaders;
use crate::document::table::table_row;
use crate::document::{Block, ColumnHeader, DocumentTable, TableCell, number_column, text_column};
use crate::page::view_state::percentile_label;
use crate::run::table_cells::{
    StatColumn, collapsed_and_visible_differences, format_compared_metric,
};
use crate::run::{import_source, messages};
use fwit_analysis::grouping::settings::{differing_settings, is_generated_field};
use fwit_plan::plan::field_labels::{field_label, format_field_value};

/// More settings than this are only in the tab Details.
const MAX_SETTING_COLUMNS: usize = 3;
/// With more runs, the table of operations would be wider than the page.
const MAX_RUNS_WITH_RATE_COLUMNS: usize = 3;

fn sortable_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_sortable: true, ..number_column(text) }
}

/// The metrics of the main tables for an operation, or for all: the selected percentile, a high
/// one, throughput and errors, each with its heading.
fn main_metrics<'a>(
    comparison: &'a RunComparison,
    latency: StatColumn,
    op: Option<&str>,
) -> Vec<(String, Option<&'a MetricAcrossRuns>)> {
    let column = |column| comparison.metric(op, column);
    let mut metrics = vec![(latency.id(), column(latency))];
    // Short runs have too few requests for the p99 of single operations.
    let is_known = |p: &Percentile| {
        let rows = comparison
            .metrics
            .iter()
            .filter(|m| m.op.is_some() && m.id == StatColumn::Percentile(*p).id());
        let known = rows.clone().filter(|m| m.changes.iter().any(Option::is_some)).count();
        known > 0 && 2 * known >= rows.count()
    };
    let tail = [Percentile::P99, Percentile::P95, Percentile::P90].into_iter().find(is_known);
    if let Some(tail) = tail.filter(|tail| StatColumn::Percentile(*tail) != latency) {
        metrics.push((percentile_label(tail), column(StatColumn::Percentile(tail))));
    }
    metrics.extend([
        ("throughput".into(), column(StatColumn::Rate)),
        ("errors".into(), column(StatColumn::Errors)),
    ]);
    metrics
}

/// One row per operation. Two runs have their values and the change in separate columns. More runs
/// have a column each, for the selected percentile and for throughput.
pub(super) fn operations_table(input: ComparisonInput, latency: StatColumn) -> Block {
    let has_errors = input.runs.iter().any(|run| run.total.errors() > 0);
    let columns = |op: Option<&str>| -> Vec<(ColumnHeader, TableCell)> {
        let mut columns = Vec::new();
        for (index, (name, metric)) in
            main_metrics(input.comparison, latency, op).into_iter().enumerate()
        {
            if let [_, _] = input.runs {
                let is_essential = index == 0 || (name == "errors" && has_errors);
                let values = sortable_column(&name).with_hide_priority(u8::from(!is_essential));
                columns.push((values, metric.map_or("–".into(), value_pair_cell)));
                if name != "errors" {
                    let change =
                        sortable_column(&format!("{} change", name.replace("throughput", "rate")));
                    columns.push((change, metric.map_or("–".into(), change_cell)));
                }
            } else if index == 0
                || (name == "throughput" && input.runs.len() <= MAX_RUNS_WITH_RATE_COLUMNS)
            {
                columns.extend(input.styles.iter().enumerate().map(|(run, style)| {
                    let header = sortable_column(&format!("{name}: {}", style.name));
                    let cell = metric.map_or("–".into(), |metric| TableCell {
                        interval: None,
                        ..metric_cell(metric, run)
                    });
                    (header.with_hide_priority(u8::from(index > 0)), cell)
                }));
            }
        }
        columns
    };
    let row = |op: Option<&str>| {
        let cells = columns(op).into_iter().map(|(_, cell)| cell);
        [op.unwrap_or("all").into()].into_iter().chain(cells).collect()
    };
    let mut ops: Vec<&str> =
        input.comparison.metrics.iter().filter_map(|m| m.op.as_deref()).collect();
    ops.dedup();
    let headers = [text_column("operation")]
        .into_iter()
        .chain(columns(None).into_iter().map(|(header, _)| header));
    let table = DocumentTable::new(
        "By operation",
        headers.collect(),
        ops.iter().map(|op| row(Some(op))).collect(),
    );
    DocumentTable { total: (ops.len() != 1).then(|| row(None)), ..table }.into_block()
}

/// `433 ms → 62 ms`, sorted by the second value.
fn value_pair_cell(metric: &MetricAcrossRuns) -> TableCell {
    if metric.values.iter().all(Option::is_none) {
        return "–".into();
    }
    let text =
        format!("{} → {}", format_compared_metric(metric, 0), format_compared_metric(metric, 1));
    let value = metric.values.get(1).copied().flatten();
    let change = metric
        .changes
        .get(1)
        .and_then(Option::as_ref)
        .filter(|_| metric.id == StatColumn::Errors.id());
    let tone = change.map(|change| ChangeDescription::new(&change.judged).tone);
    TableCell { value, ..TableCell::with_tone(text, tone.unwrap_or_default()) }
}

fn change_cell(metric: &MetricAcrossRuns) -> TableCell {
    let Some(Some(change)) = metric.changes.get(1) else {
        let tooltip = Some("A run lacks this value, or has too few requests for it.".into());
        return TableCell { tooltip, .."–".into() };
    };
    let ChangeDescription { text, tone, tooltip, .. } = ChangeDescription::new(&change.judged);
    TableCell { value: change.ratio, tooltip: Some(tooltip), ..TableCell::with_tone(text, tone) }
}

/// A metric's value in a run, and how it differs from the baseline's.
fn metric_cell(metric: &MetricAcrossRuns, run: usize) -> TableCell {
    let value = metric.values.get(run).copied().flatten();
    let cell = TableCell { value, ..format_compared_metric(metric, run).into() };
    let Some(Some(change)) = metric.changes.get(run) else { return cell };
    ChangeDescription::new(&change.judged).add_to(cell)
}

/// One row per run, with the settings that differ and the main metrics.
pub(super) fn runs_table(input: ComparisonInput, table: &GroupTable) -> Block {
    let settings =
        differing_settings(input.whole_runs).into_iter().filter(|s| s.has_short_values());
    let mut settings: Vec<(String, Vec<String>)> =
        settings.take(MAX_SETTING_COLUMNS).map(|s| (s.label.to_lowercase(), s.values)).collect();
    let leaders: Vec<String> = input.whole_runs.iter().map(|run| describe_leaders(run)).collect();
    if leaders.windows(2).any(|pair| pair[0] != pair[1]) {
        settings.push(("leader".into(), leaders));
    }
    let metrics = shown_metrics(table, &[]);
    let errors = input.comparison.metric(None, StatColumn::Errors);
    let mut headers = vec![text_column("run")];
    headers.extend(settings.iter().map(|(label, _)| text_column(label).with_hide_priority(2)));
    headers.extend(metrics.iter().map(|metric| ColumnHeader {
        is_sortable: true,
        ..metric_column(&table.metrics[*metric])
    }));
    headers.push(sortable_column("errors"));
    let rows = input.styles.iter().enumerate().map(|(run, style)| {
        let name = if run == 0 { format!("{} (baseline)", style.name) } else { style.name.clone() };
        let mut row = vec![TableCell {
            legend_symbol: Some((style.legend_symbol(), style.color())),
            ..name.into()
        }];
        row.extend(
            settings.iter().map(|(_, values)| values.get(run).map_or("–".into(), TableCell::from)),
        );
        let cells = &table.cells[0][run..=run];
        let changes = metrics.iter().map(|metric| group_cell(table, cells, *metric));
        let changes = changes.chain([errors.map_or("–".into(), |errors| metric_cell(errors, run))]);
        row.extend(changes.map(|cell| TableCell { interval: None, ..cell }));
        row
    });
    DocumentTable::new("By run", headers, rows.collect()).into_block()
}

pub(super) fn metrics_table(
    c: &RunComparison,
    label: &str,
    should_include: impl Fn(&MetricAcrossRuns) -> bool,
) -> Block {
    let heads = [text_column("metric")]
        .into_iter()
        .chain(c.runs.iter().map(|run| number_column(&run.label)));
    let rows = c.metrics.iter().filter(|metric| should_include(metric)).map(|metric| {
        let op = metric.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
        // Programs read these metrics' names from JSON, so they can't be renamed there.
        let name = match metric.id.as_str() {
            "concurrency" => "requests in flight",
            "waiting" => "waiting for a connection",
            _ => &metric.name,
        };
        let cells = (0..c.runs.len()).map(|run| metric_cell(metric, run));
        [TableCell::from(op + name)].into_iter().chain(cells).collect()
    });
    DocumentTable::new(label, heads.collect(), rows.collect()).into_block()
}

pub(super) fn run_metadata_table(runs: &[&RunView], names: &[String]) -> Block {
    let rows = runs.iter().zip(names).map(|(RunView { file, .. }, name)| {
        let length = messages::format_planned_duration(Micros::from_secs(file.window.measured_s));
        let start =
            if import_source::has_start_time(&file.started_at) { &file.started_at } else { "–" };
        table_row![name, &file.name, &file.id, length, start]
    });
    let mut heads =
        vec![text_column("run"), text_column("name"), text_column("id").with_hide_priority(1)];
    heads.extend(["duration", "started"].map(|name| text_column(name).with_hide_priority(2)));
    DocumentTable::new("The runs", heads, rows.collect()).into_block()
}

pub(super) fn plan_difference_blocks(c: &RunComparison) -> Vec<Block> {
    let table = |name: &str, differences: Vec<&PlanDifference>| {
        let heads = [text_column("setting")]
            .into_iter()
            .chain(c.runs.iter().map(|run| text_column(&run.label)));
        let rows = differences.into_iter().filter(|d| !is_generated_field(&d.field)).map(|d| {
            let values = d.values.iter().map(|value| format_field_value(&d.field, value));
            [field_label(&d.field)].into_iter().chain(values).map(TableCell::from).collect()
        });
        DocumentTable::new(name, heads.collect(), rows.collect()).into_block()
    };
    let (parameters, settings) = collapsed_and_visible_differences(c);
    let name = "Parameters of the simulation";
    vec![
        table("Settings", settings),
        Block::Collapsible(name.into(), vec![table(name, parameters)]),
    ]
}

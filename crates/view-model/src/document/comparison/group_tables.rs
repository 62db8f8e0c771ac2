//! The tables of repeats and sweeps.

use fwit_analysis::judgement::groups::{GroupCell, GroupTable, GroupValue};
use fwit_analysis::judgement::work::ResponseClass;
use fwit_analysis::judgement::{JudgedMetric, Metric, Scope, Statistic};

use crate::comparison::change::{ChangeDescription, format_number};
use crate::document::{Block, ColumnHeader, DocumentTable, TableCell, number_column, text_column};
use crate::number_format::format_percent;
use crate::tone::ColorTone;

/// `12.0 ±3 %`.
fn describe_value(metric: &Metric, value: &GroupValue) -> String {
    let (Some(typical), Some([low, high])) = (value.typical, value.range()) else {
        return "–".into();
    };
    let mark = if value.is_lower_bound {
        ">"
    } else if value.is_approximate {
        "≈"
    } else {
        ""
    };
    let spread = if value.values.len() > 1 {
        format!("\u{a0}±{:.0}\u{202f}%", 100.0 * (high / typical - 1.0).max(1.0 - low / typical))
    } else {
        String::new()
    };
    format!("{mark}{}{spread}", format_number(metric, typical))
}

fn join(cells: &[GroupCell], describe: impl Fn(&GroupCell) -> String) -> String {
    Vec::from_iter(cells.iter().map(describe)).join(" → ")
}

/// The values of these groups, and the change of the last one.
pub(super) fn group_cell(table: &GroupTable, cells: &[GroupCell], index: usize) -> TableCell {
    let metric = &table.metrics[index];
    let each = join(cells, |cell| {
        Vec::from_iter(cell.metrics[index].values.iter().map(|value| format_number(metric, *value)))
            .join(", ")
    });
    let last = cells.last();
    let cell = TableCell {
        tooltip: cells
            .iter()
            .any(|cell| cell.metrics[index].values.len() > 1)
            .then(|| format!("Each run: {each}")),
        value: last.and_then(|cell| cell.metrics[index].typical),
        ..join(cells, |cell| describe_value(metric, &cell.metrics[index])).into()
    };
    match last.and_then(|cell| cell.judged(metric)) {
        Some(judged) => ChangeDescription::new(judged).add_to(cell),
        None => cell,
    }
}

/// The indexes of the main table's metrics: those of all operations, and those of these findings.
pub(super) fn shown_metrics(table: &GroupTable, findings: &[JudgedMetric]) -> Vec<usize> {
    // Of two tails, the last one has enough samples for a verdict.
    let tail = table.metrics.iter().rfind(|metric| metric.is_tail() && metric.scope == Scope::All);
    let is_shown = |metric: &Metric| {
        let is_main = !metric.is_tail()
            || metric.statistic == table.metrics[0].statistic
            || Some(metric) == tail;
        is_main && metric.operation().is_none()
            || findings.iter().any(|finding| finding.estimate.metric == *metric)
    };
    let mut shown =
        Vec::from_iter((0..table.metrics.len()).filter(|index| is_shown(&table.metrics[*index])));
    shown.sort_by_key(|index| !table.metrics[*index].is_latency());
    shown
}

pub(super) fn metric_column(metric: &Metric) -> ColumnHeader {
    let unit = if metric.is_latency() { ", ms" } else { "/s" };
    number_column(&format!("{}{unit}", metric.name))
}

/// The row, groups and label of each line. Two groups of a sweep share a line.
fn lines(table: &GroupTable, shares_lines: bool) -> Vec<(usize, std::ops::Range<usize>, String)> {
    let (names, mut lines) = (&table.grouping.names, Vec::new());
    for (index, row) in table.grouping.rows.iter().enumerate() {
        if shares_lines && names.len() <= 2 {
            lines.push((index, 0..names.len(), row.label.clone()));
            continue;
        }
        lines.extend(names.iter().enumerate().map(|(group, name)| {
            (
                index,
                group..group + 1,
                format!("{}: {name}", row.label).trim_start_matches(": ").into(),
            )
        }));
    }
    lines
}

fn pair_heading(table: &GroupTable, otherwise: &str) -> String {
    if table.grouping.names.len() == 2 {
        table.grouping.names.join(" → ")
    } else {
        otherwise.into()
    }
}

pub(super) fn main_table(table: &GroupTable, findings: &[JudgedMetric]) -> Block {
    let (grouping, has_rows) = (table.grouping, table.cells.len() > 1);
    let metrics = shown_metrics(table, findings);
    let has_errors = table.cells.iter().flatten().any(|cell| cell.error_share > Some(0.0));
    let mut headers = vec![text_column(&if has_rows {
        pair_heading(table, grouping.across.as_deref().unwrap_or("group"))
    } else {
        "group".into()
    })];
    headers.extend(metrics.iter().map(|index| {
        let metric = &table.metrics[*index];
        let is_named = findings.iter().any(|finding| finding.estimate.metric == *metric);
        metric_column(metric)
            .with_hide_priority(u8::from(*index > 0 && metric.is_tail() && !is_named))
    }));
    headers.extend(has_errors.then(|| number_column("errors")));
    headers.push(number_column("runs"));
    let rows = lines(table, has_rows).into_iter().map(|(row, groups, label)| {
        let (cells, runs) = (&table.cells[row][groups.clone()], &grouping.rows[row].runs[groups]);
        let mut line = vec![TableCell { opens_row: has_rows.then_some(row), ..label.into() }];
        line.extend(metrics.iter().map(|index| group_cell(table, cells, *index)));
        let errors = Metric::new(Statistic::Share(ResponseClass::Errors), Scope::All);
        let judged = cells.last().and_then(|cell| cell.judged(&errors));
        let tone = judged.map(|judged| ChangeDescription::new(judged).tone).unwrap_or_default();
        line.extend(has_errors.then(|| {
            TableCell::with_tone(
                join(cells, |cell| cell.error_share.map_or("–".into(), format_percent)),
                tone,
            )
        }));
        let failed: usize = cells.iter().map(|cell| cell.failed_runs).sum();
        line.push(TableCell {
            change: (failed > 0).then(|| (ColorTone::Bad, format!("{failed} failed"))),
            ..Vec::from_iter(runs.iter().map(|group| group.len().to_string())).join("+").into()
        });
        line
    });
    DocumentTable::new("By group", headers, rows.collect()).into_block()
}

pub(super) fn operations_table(table: &GroupTable) -> Block {
    let lines = lines(table, true);
    let headers = [text_column(&pair_heading(table, "operation"))].into_iter().chain(
        lines.iter().map(|(.., label)| {
            number_column(if label.is_empty() { "latency" } else { label }).with_unit("ms")
        }),
    );
    let rows =
        table.metrics.iter().enumerate().filter(|(_, metric)| metric.operation().is_some()).map(
            |(index, metric)| {
                [TableCell::from(&metric.name)]
                    .into_iter()
                    .chain(lines.iter().map(|(row, groups, _)| {
                        group_cell(table, &table.cells[*row][groups.clone()], index)
                    }))
                    .collect()
            },
        );
    DocumentTable::new("By operation", headers.collect(), rows.collect()).into_block()
}

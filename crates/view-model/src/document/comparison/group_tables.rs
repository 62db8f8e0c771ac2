//! The tables of repeats and sweeps.

use fwit_quantities::ratio::{format_ratio_range, format_ratio_short};

use crate::comparison::groups::{GroupCell, GroupMetric, GroupTable, GroupValue, MetricKind};
use crate::document::{Block, DocumentTable, TableCell, number_column, text_column};
use crate::number_format::format_percent;
use crate::tone::ColorTone;

/// `12.0 ±3 %`.
fn describe_value(metric: &GroupMetric, value: &GroupValue) -> String {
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
    format!("{mark}{}{spread}", metric.format_number(typical))
}

fn join(cells: &[GroupCell], describe: impl Fn(&GroupCell) -> String) -> String {
    Vec::from_iter(cells.iter().map(describe)).join(" → ")
}

/// The values of these groups, and the change of the last one.
fn metric_cell(table: &GroupTable, cells: &[GroupCell], index: usize) -> TableCell {
    let metric = &table.metrics[index];
    let each = join(cells, |cell| {
        Vec::from_iter(cell.metrics[index].values.iter().map(|value| metric.format_number(*value)))
            .join(", ")
    });
    let cell = TableCell {
        tooltip: Some(format!("Each run: {each}")),
        ..join(cells, |cell| describe_value(metric, &cell.metrics[index])).into()
    };
    let Some(change) = cells.last().and_then(|cell| cell.metrics[index].change.as_ref()) else {
        return cell;
    };
    let (tone, verdict) = match (change.significant, change.p) {
        _ if !change.comparable => {
            return TableCell { change: Some((ColorTone::Warn, "not comparable".into())), ..cell };
        }
        (true, _) if (change.ratio > 1.0) == metric.is_latency() => (ColorTone::Bad, "worse ●"),
        (true, _) => (ColorTone::Good, "better ●"),
        _ if change.interval.is_some_and(|[low, high]| low > 1.0 || high < 1.0) => {
            (ColorTone::Plain, "◐")
        }
        (_, Some(_)) => (ColorTone::Plain, "○"),
        _ => (ColorTone::Plain, ""),
    };
    TableCell {
        change: Some((
            tone,
            format!("{} {verdict}", format_ratio_short(change.ratio)).trim_end().into(),
        )),
        interval: change.interval.map(|[low, high]| format_ratio_range(low, high)),
        ..cell
    }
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

pub(super) fn main_table(table: &GroupTable) -> Block {
    let (grouping, has_rows) = (table.grouping, table.cells.len() > 1);
    let metrics = Vec::from_iter(
        table.metrics.iter().enumerate().filter(|(_, metric)| metric.operation().is_none()),
    );
    let has_errors = table.cells.iter().flatten().any(|cell| cell.error_share > Some(0.0));
    let mut headers = vec![text_column(&if has_rows {
        pair_heading(table, grouping.across.as_deref().unwrap_or("group"))
    } else {
        "group".into()
    })];
    headers.extend(metrics.iter().map(|(_, metric)| {
        number_column(&format!(
            "{}{}",
            metric.name,
            if metric.is_latency() { ", ms" } else { "/s" }
        ))
        .with_hide_priority(u8::from(metric.kind == MetricKind::TailLatency))
    }));
    headers.extend(has_errors.then(|| number_column("errors")));
    headers.push(number_column("runs"));
    let rows = lines(table, has_rows).into_iter().map(|(row, groups, label)| {
        let (cells, runs) = (&table.cells[row][groups.clone()], &grouping.rows[row].runs[groups]);
        let mut line = vec![TableCell { opens_row: has_rows.then_some(row), ..label.into() }];
        line.extend(metrics.iter().map(|(index, _)| metric_cell(table, cells, *index)));
        let tone = if cells.iter().any(|cell| cell.error_share > Some(0.0)) {
            ColorTone::Bad
        } else {
            ColorTone::Plain
        };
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
                        metric_cell(table, &table.cells[*row][groups.clone()], index)
                    }))
                    .collect()
            },
        );
    DocumentTable::new("By operation", headers.collect(), rows.collect()).into_block()
}

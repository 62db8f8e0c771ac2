//! The one table of a comparison in Markdown and the terminal. It fits 80 columns.

use fwit_analysis::judgement::{Metric, Scope, Statistic};

use super::main_table::tails_of;
use super::{Compared, Shape};
use crate::comparison::change::{format_number, unit_label};
use crate::comparison::figures::error_metric;
use crate::document::table::interval_column;
use crate::document::{Block, DocumentTable, TableCell, number_column, text_column};

/// With more groups, a sweep gets one line for each.
const MAX_GROUP_COLUMNS: usize = 5;

/// `None` if the page's table is as short.
pub(super) fn brief_table(compared: &Compared) -> Option<Block> {
    let table = match compared.shape {
        Shape::Pair if !compared.figures.table.is_of_capacities() => pair_table(compared),
        Shape::Sweep if compared.figures.styles.len() <= MAX_GROUP_COLUMNS => sweep_table(compared),
        _ => return None,
    };
    Some(table.without_empty_columns().into_block())
}

/// `read p50, ms`, `requests/s`.
fn label_with_unit(metric: &Metric) -> String {
    match (metric.statistic, &metric.scope) {
        (Statistic::Throughput, Scope::All) => "requests/s".into(),
        _ => format!("{}, {}", metric.name, unit_label(metric)).replace(", /s", "/s"),
    }
}

/// The metrics of the board, and those that the headline names.
fn metrics_of(compared: &Compared, further: impl IntoIterator<Item = Metric>) -> Vec<Metric> {
    let named = compared.answer.findings.iter().map(|finding| finding.estimate.metric.clone());
    let mut metrics = compared.board_metrics.clone();
    for metric in further.into_iter().chain(named) {
        if !metrics.contains(&metric) {
            metrics.push(metric);
        }
    }
    metrics.sort_by_key(|metric| (!metric.is_latency(), metric.counts_failures()));
    metrics
}

/// One line for each metric.
fn pair_table(compared: &Compared) -> DocumentTable {
    let figures = &compared.figures;
    let groups = 0..figures.styles.len();
    let mut headers = vec![text_column("")];
    headers.extend(figures.styles.iter().map(|style| number_column(&style.name)));
    let second = if groups.len() > 1 { "change" } else { "range" };
    headers.extend([number_column(second), interval_column("95 % CI")]);
    let row = |metric: &Metric| {
        let values =
            Vec::from_iter(groups.clone().map(|group| figures.value_cell(0, group, metric)));
        let is_zero = values.iter().all(|cell| cell.value == Some(0.0));
        let range = figures
            .value(0, 0, metric)
            .range()
            .map(|ends| ends.map(|end| format_number(metric, end)).join(" to "));
        let change = match groups.len() {
            _ if is_zero => Default::default(),
            1 => [range.unwrap_or_default().into(), TableCell::default()],
            _ => figures.text_change_cells(0, 1, metric),
        };
        let has_value = values.iter().any(|cell| cell.text != "–");
        has_value.then(|| {
            [label_with_unit(metric).into()].into_iter().chain(values).chain(change).collect()
        })
    };
    let tail = tails_of(figures.table).next_back().cloned();
    let flows = compared.input.runs.iter().flat_map(|run| &run.file.flows);
    let durations =
        flows.map(|flow| Metric::new(figures.table.displayed, Scope::Operation(flow.name.clone())));
    let metrics = metrics_of(compared, tail.into_iter().chain(durations).chain([error_metric()]));
    DocumentTable::new("Changes", headers, metrics.iter().filter_map(row).collect())
}

/// One line for each row: every group's value of the headline's metric, and what fits of the others.
fn sweep_table(compared: &Compared) -> DocumentTable {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let mut others = metrics_of(compared, []);
    let named = compared.answer.findings.first().map(|finding| &finding.estimate.metric);
    let main =
        others.remove(others.iter().position(|metric| Some(metric) == named).unwrap_or_default());
    let group_count = figures.styles.len();
    let mut headers = match group_count {
        1 => vec![text_column(""), number_column(&label_with_unit(&main))],
        _ => [text_column(&label_with_unit(&main))]
            .into_iter()
            .chain(figures.styles.iter().map(|style| number_column(&style.name)))
            .collect(),
    };
    match group_count {
        1 => headers.extend(others.iter().map(|metric| number_column(&label_with_unit(metric)))),
        2 => {
            headers.push(number_column("change"));
            headers.extend(others.iter().zip(1..).map(|(metric, priority)| {
                number_column(&metric.name).with_hide_priority(if metric.counts_failures() {
                    0
                } else {
                    priority
                })
            }));
        }
        _ => {}
    }
    let line = |row: usize| {
        let mut cells = vec![TableCell::from(grouping.rows[row].label.clone())];
        cells.extend((0..group_count).map(|group| figures.value_cell(row, group, &main)));
        let change = |metric: &Metric| match metric.counts_failures() {
            true => {
                format!("{} → {} %", figures.text(row, 0, metric), figures.text(row, 1, metric))
                    .into()
            }
            false => figures.text_change_cells(row, 1, metric)[0].clone(),
        };
        match group_count {
            1 => cells.extend(others.iter().map(|metric| figures.value_cell(row, 0, metric))),
            2 => cells.extend([&main].into_iter().chain(&others).map(change)),
            _ => {}
        }
        cells
    };
    DocumentTable::new("Changes", headers, (0..grouping.rows.len()).map(line).collect())
}

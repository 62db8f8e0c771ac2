//! The tables of a comparison in Markdown and the terminal. They fit 80 columns.

use fwit_analysis::judgement::{Metric, Scope, Statistic};

use super::metrics::tails_of;
use super::{BASELINE, CANDIDATE, Compared, ONLY_ROW, Shape, list};
use crate::comparison::change::{format_number, unit_label};
use crate::comparison::figures::error_metric;
use crate::document::table::column::interval_column;
use crate::document::{Block, ColumnHeader, DocumentTable, TableCell, number_column, text_column};
use crate::run::endpoints::EndpointLabels;

/// With more groups, a sweep gets one line for each.
const MAX_GROUP_COLUMNS: usize = 5;

/// `None` if the page's table is as short.
fn brief_table(compared: &Compared) -> Option<Block> {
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
    let named = compared.named_metrics().cloned();
    let mut metrics = compared.board_metrics.clone();
    for metric in further.into_iter().chain(named) {
        if !metrics.contains(&metric) {
            metrics.push(metric);
        }
    }
    let tail_rank = |metric: &Metric| match metric.statistic {
        Statistic::Percentile(p) if metric.is_tail() => p,
        _ => 0.0,
    };
    if compared.shape == Shape::Pair {
        metrics.sort_by(|a, b| tail_rank(a).total_cmp(&tail_rank(b)));
        metrics.sort_by_key(|metric| metric.operation().is_some());
    }
    metrics.sort_by_key(|metric| (!metric.is_latency(), metric.counts_failures()));
    metrics
}

/// One line for each metric.
fn pair_table(compared: &Compared) -> DocumentTable {
    let figures = &compared.figures;
    let has_candidate = figures.styles.len() > CANDIDATE;
    let mut headers = vec![text_column("")];
    headers.extend(group_columns(compared));
    headers.push(number_column(if has_candidate { "change" } else { "range" }));
    headers.push(interval_column("95 % CI"));

    let tail = tails_of(figures.table).next_back().cloned();
    let flows = compared.input.runs.iter().flat_map(|run| &run.file.flows);
    let durations =
        flows.map(|flow| Metric::new(figures.table.displayed, Scope::Operation(flow.name.clone())));
    let metrics = metrics_of(compared, tail.into_iter().chain(durations).chain([error_metric()]));
    let rows = metrics.iter().filter_map(|metric| metric_row(compared, metric));
    DocumentTable::new("Changes", headers, rows.collect())
}

/// `None` if no group has a value.
fn metric_row(compared: &Compared, metric: &Metric) -> Option<Vec<TableCell>> {
    let figures = &compared.figures;
    let groups = 0..figures.styles.len();
    let values = Vec::from_iter(groups.clone().map(|group| figures.value(ONLY_ROW, group, metric)));
    if values.iter().all(|value| value.typical.is_none() && !value.is_rounded_to_zero) {
        return None;
    }
    let mut cells = vec![label_with_unit(metric).into()];
    cells.extend(groups.map(|group| figures.value_cell(ONLY_ROW, group, metric)));
    cells.extend(match &values[..] {
        _ if values.iter().all(|value| value.typical == Some(0.0)) => Default::default(),
        [only] => {
            let range =
                only.range().map(|ends| ends.map(|end| format_number(metric, end)).join(" to "));
            [range.unwrap_or_default().into(), TableCell::default()]
        }
        _ => figures.text_change_cells(ONLY_ROW, CANDIDATE, metric),
    });
    Some(cells)
}

fn group_columns<'a>(compared: &'a Compared) -> impl Iterator<Item = ColumnHeader> + 'a {
    compared.figures.styles.iter().map(|style| number_column(&style.name))
}

/// One line for each row: every group's value of the headline's metric, and what fits of the others.
fn sweep_table(compared: &Compared) -> DocumentTable {
    let mut others = metrics_of(compared, []);
    let named = compared.named_metrics().next();
    let position = others.iter().position(|metric| Some(metric) == named);
    let main = others.remove(position.unwrap_or_default());
    match compared.figures.styles.len() {
        1 => curve_table(compared, &[vec![main], others].concat()),
        2 => with_changes(compared, groups_table(compared, &main), &main, &others),
        _ => groups_table(compared, &main),
    }
}

/// For a sweep of more than two groups, whose first table has room for only one metric.
fn throughput_table(compared: &Compared) -> Option<DocumentTable> {
    let throughput =
        compared.board_metrics.iter().find(|metric| metric.statistic == Statistic::Throughput)?;
    let first = compared.named_metrics().next().or(compared.board_metrics.first());
    let is_missing = compared.shape == Shape::Sweep
        && compared.figures.styles.len() > 2
        && first != Some(throughput);
    is_missing.then(|| groups_table(compared, throughput).without_empty_columns())
}

/// One column for each metric of the only group.
fn curve_table(compared: &Compared, metrics: &[Metric]) -> DocumentTable {
    let mut headers = vec![text_column("")];
    headers.extend(metrics.iter().map(|metric| number_column(&label_with_unit(metric))));
    table_of_rows(compared, headers, |row| {
        metrics.iter().map(|metric| compared.figures.value_cell(row, BASELINE, metric)).collect()
    })
}

/// One column for each group.
fn groups_table(compared: &Compared, metric: &Metric) -> DocumentTable {
    let figures = &compared.figures;
    let mut headers = vec![text_column(&label_with_unit(metric))];
    headers.extend(group_columns(compared));
    table_of_rows(compared, headers, |row| {
        (0..figures.styles.len()).map(|group| figures.value_cell(row, group, metric)).collect()
    })
}

/// Adds the candidate's change of each metric. The last ones are hidden first, but failures never.
fn with_changes(
    compared: &Compared,
    mut table: DocumentTable,
    main: &Metric,
    others: &[Metric],
) -> DocumentTable {
    table.headers.push(number_column("change"));
    for (metric, position) in others.iter().zip(1..) {
        let hide_priority = if metric.counts_failures() { 0 } else { position };
        table.headers.push(number_column(&metric.name).with_hide_priority(hide_priority));
    }
    for (row, cells) in table.rows.iter_mut().enumerate() {
        cells.extend(
            [main].into_iter().chain(others).map(|metric| change_cell(compared, row, metric)),
        );
    }
    table
}

fn change_cell(Compared { figures, .. }: &Compared, row: usize, metric: &Metric) -> TableCell {
    if metric.counts_failures() {
        let text = |group| figures.text(row, group, metric);
        return format!("{} → {} %", text(BASELINE), text(CANDIDATE)).into();
    }
    let [change, _interval] = figures.text_change_cells(row, CANDIDATE, metric);
    change
}

/// Each line begins with its row's label.
fn table_of_rows(
    compared: &Compared,
    headers: Vec<ColumnHeader>,
    cells_of: impl Fn(usize) -> Vec<TableCell>,
) -> DocumentTable {
    let rows = compared.grouping().rows.iter().enumerate();
    let lines = rows.map(|(index, row)| [vec![row.label.clone().into()], cells_of(index)].concat());
    DocumentTable::new("Changes", headers, lines.collect())
}

/// For Markdown and the terminal. Empty if the page's table is short enough for them.
pub(super) fn brief_blocks(compared: &Compared) -> Vec<Block> {
    let Some(table) = brief_table(compared) else { return Vec::new() };
    let mut blocks = vec![with_endpoint_labels(table, &compared.labels)];
    blocks.extend(throughput_table(compared).map(DocumentTable::into_block));
    let grouping = compared.grouping();
    if grouping.apart.len() <= list::MAX_RUNS_APART_IN_TEXT {
        blocks.extend(list::runs_apart_blocks(grouping, compared.input.comparison.measure));
    }
    blocks
}

/// The rows are named like the metrics in the headline.
fn with_endpoint_labels(mut block: Block, labels: &EndpointLabels) -> Block {
    if let Block::Table(table) = &mut block {
        for heading in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
            heading.text = labels.apply_to(&heading.text);
        }
    }
    block
}

//! The tables of a comparison in Markdown and the terminal. They fit 80 columns.

use fwit_analysis::grouping::{Grouping, RunApart, without_common_words};
use fwit_analysis::judgement::series::find_series;
use fwit_analysis::judgement::standings::Standings;
use fwit_analysis::judgement::{FaultFigure, Metric, Scope, Statistic, Subject};
use fwit_analysis::run::view::{Measure, RunView};

use super::client_groups::{split_by_clients, stale_reads_row};
use super::metrics::{board_metrics, tails_of};
use super::stage_tables::stage_blocks;
use super::subject::name_of_passes;
use super::{BASELINE, CANDIDATE, Compared, ONLY_ROW, Shape};
use crate::comparison::change::{format_number, unit_label};
use crate::comparison::figures::error_metric;
use crate::document::node_costs::line_of_comparison;
use crate::document::stats_table::value_cell;
use crate::document::table::interval_column;
use crate::document::{
    Block, ColumnHeader, DocumentTable, RowKind, TableCell, TextStyle, number_column, text_column,
};
use crate::number_format::format_percent;
use crate::run::endpoints::EndpointLabels;
use crate::run::import_source::has_start_time;
use crate::tone::ColorTone;

/// With more groups, a sweep gets one line for each.
const MAX_GROUP_COLUMNS: usize = 5;

/// `None` if the page's table is as short.
fn brief_table(compared: &Compared) -> Option<Block> {
    let table = match compared.shape {
        _ if compared.is_side_by_side() && !compared.figures.table.is_of_capacities() => {
            pair_table(compared)
        }
        Shape::Sweep if compared.figures.styles.len() <= MAX_GROUP_COLUMNS => sweep_table(compared),
        _ => return None,
    };
    Some(table.into_block())
}

/// `read p50, ms`, `requests/s`.
fn label_with_unit(metric: &Metric) -> String {
    match (metric.statistic, &metric.scope) {
        (Statistic::Throughput, Scope::All) => "requests/s".into(),
        (Statistic::Fault(FaultFigure::ThroughputAfter), _) => "requests/s after the fault".into(),
        _ if let Some(group) = &metric.clients => {
            let whole = Metric::new(metric.statistic, metric.scope.clone());
            format!("{}, ms, began on {}", whole.name, group.place)
        }
        _ => format!("{}, {}", metric.name, unit_label(metric)).replace(", /s", "/s"),
    }
}

/// The metrics of the board, and those that the headline names.
fn metrics_of(compared: &Compared, further: impl IntoIterator<Item = Metric>) -> Vec<Metric> {
    let named = compared.named_metrics().cloned();
    let mut metrics = compared.board_metrics.clone();
    if compared.is_side_by_side() && compared.figures.table.by_clients.is_some() {
        metrics = metrics.iter().flat_map(|metric| split_by_clients(compared, metric)).collect();
        metrics.insert(metrics.partition_point(Metric::is_latency), Metric::spread());
    }
    for metric in further.into_iter().chain(named) {
        if !metrics.contains(&metric) {
            metrics.push(metric);
        }
    }
    let tail_rank = |metric: &Metric| match metric.statistic {
        Statistic::Percentile(p) if metric.is_tail() => p,
        _ => 0.0,
    };
    if compared.is_side_by_side() {
        metrics.sort_by(|a, b| tail_rank(a).total_cmp(&tail_rank(b)));
        metrics.sort_by_key(|metric| metric.operation().is_some());
    }
    metrics.sort_by_key(|metric| {
        (!metric.is_duration_of_fault(), !metric.is_latency(), metric.counts_failures())
    });
    metrics
}

/// One line for each metric.
fn pair_table(compared: &Compared) -> DocumentTable {
    let figures = &compared.figures;
    let has_candidate = figures.styles.len() > CANDIDATE;
    let is_never_cut = figures.table.by_clients.is_some();
    let mut headers = vec![ColumnHeader { is_never_cut, ..text_column("") }];
    headers.extend(group_columns(compared));
    headers.push(number_column(if has_candidate { "change" } else { "range" }));
    headers.push(interval_column("95 % CI"));

    // With a fault, a tail only says how many requests were sent during the outage.
    let tail = match compared.subject {
        Subject::Outage => Some(Metric::of_fault(FaultFigure::LongestWait)),
        _ => tails_of(figures.table).next_back().cloned(),
    };
    let flows = compared.input.runs.iter().flat_map(|run| &run.file.flows);
    let durations =
        flows.map(|flow| Metric::new(figures.table.displayed, Scope::Operation(flow.name.clone())));
    let mut general = board_metrics(compared.input, figures.table, compared.shape);
    general.retain(|metric| !compared.board_metrics.contains(metric));
    let metrics = metrics_of(
        compared,
        general.into_iter().chain(tail).chain(durations).chain([error_metric()]),
    );
    let rows = metrics.iter().filter_map(|metric| metric_row(compared, metric));
    DocumentTable::new(
        "Changes",
        headers,
        rows.chain(stale_reads_row(compared, "stale reads")).collect(),
    )
}

/// `None` if no group has a value.
fn metric_row(compared: &Compared, metric: &Metric) -> Option<Vec<TableCell>> {
    let figures = &compared.figures;
    let groups = 0..figures.styles.len();
    let values = Vec::from_iter(groups.clone().map(|group| figures.value(ONLY_ROW, group, metric)));
    if values.iter().all(|value| value.typical.is_none() && !value.is_rounded_to_zero) {
        return None;
    }
    let label = match (name_of_passes(&compared.subject, metric), metric.statistic) {
        (Some(_), Statistic::Throughput) => "passes/s".into(),
        (Some(_), Statistic::Share(_)) => "failed passes, %".into(),
        (Some(_), statistic) => format!("pass {}, ms", Metric::new(statistic, Scope::All).name),
        _ => label_with_unit(metric),
    };
    let mut cells = vec![label.into()];
    cells.extend(groups.map(|group| figures.value_cell(ONLY_ROW, group, metric)));
    cells.extend(match &values[..] {
        _ if values.iter().all(|value| value.typical == Some(0.0)) => Default::default(),
        [only] => {
            let range =
                only.range().map(|ends| ends.map(|end| format_number(metric, end)).join(" to "));
            [range.unwrap_or_default().into(), TableCell::default()]
        }
        _ => figures.text_change_cells(ONLY_ROW, values.len() - 1, metric),
    });
    Some(cells)
}

/// Long names lose the words that all share, so that the terminal need not cut them.
fn group_columns(compared: &Compared) -> Vec<ColumnHeader> {
    const MAX_NAMES_CHARS: usize = 45;
    let mut names = Vec::from_iter(compared.figures.styles.iter().map(|style| style.name.clone()));
    if names.len() > 1 && names.concat().chars().count() > MAX_NAMES_CHARS {
        names = without_common_words(&names);
    }
    names.iter().map(|name| number_column(name)).collect()
}

/// One line for each row: every group's value of the headline's metric, and what fits of the others.
fn sweep_table(compared: &Compared) -> DocumentTable {
    let mut others = metrics_of(compared, []);
    let named = compared.named_metrics().next();
    // The cells of all clients list the medians of their groups.
    others.retain(|metric| metric.clients.is_none() && metric.statistic != Statistic::Spread);
    let position = others
        .iter()
        .position(|metric| named.is_some_and(|named| named == metric || named.is_part_of(metric)));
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
        let is_price_of_groups = metric.statistic == Statistic::Throughput
            && compared.figures.table.by_clients.is_some();
        let hide_priority =
            if metric.counts_failures() || is_price_of_groups { 0 } else { position };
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
    blocks.extend(stage_blocks(compared.input, &compared.figures));
    blocks.extend(line_of_comparison(&compared.figures, compared.input.runs));
    let grouping = compared.grouping();
    if grouping.apart.len() <= MAX_RUNS_APART_IN_TEXT {
        blocks.extend(runs_apart_blocks(grouping, compared.input.measure));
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

/// More runs beside a grid are only counted, unless the reader asks for details.
const MAX_RUNS_APART_IN_TEXT: usize = 24;

/// `runs` are the selected parts of the listed runs.
pub(super) fn list_table(
    grouping: &Grouping,
    runs: &[&RunView],
    measure: Measure,
) -> DocumentTable {
    let listed = grouping.rows.iter().flat_map(|row| &row.runs).flatten().zip(&grouping.names);
    let listed =
        Vec::from_iter(listed.map(|(run, label)| RunApart::new(label.clone(), runs[*run])));
    runs_table("Runs", &listed, measure)
}

/// Empty if all runs are in groups.
pub(super) fn runs_apart_blocks(grouping: &Grouping, measure: Measure) -> Vec<Block> {
    if grouping.apart.is_empty() {
        return Vec::new();
    }
    vec![
        Block::Text(TextStyle::Hint, "These runs fit no group, and are not compared:".into()),
        runs_table("Other runs", &grouping.apart, measure).into_block(),
    ]
}

fn runs_table(label: &str, runs: &[RunApart], measure: Measure) -> DocumentTable {
    let latencies = latency_columns(runs, measure);
    let sortable = |header: ColumnHeader| ColumnHeader { is_sortable: true, ..header };
    let mut headers =
        vec![ColumnHeader { is_never_cut: true, ..text_column("Run") }, number_column("load")];
    headers.push(sortable(number_column("per second")));
    for column in &latencies {
        headers.push(sortable(number_column(&column.name()).with_unit("ms")));
    }
    headers.extend([sortable(number_column("errors")), number_column("checks")]);

    let rows = runs.iter().map(|run| run_row(run, &latencies, measure));
    DocumentTable::new(label, headers, rows.collect()).without_empty_columns()
}

/// The median and the tail that most runs have. The mean is added if a run has only that.
fn latency_columns(runs: &[RunApart], measure: Measure) -> Vec<Statistic> {
    let [median, p95, p99] = [Statistic::P50, Statistic::P95, Statistic::P99];
    let has = |run: &RunApart, column: Statistic| run.total.value(column, measure).is_some();
    let count_with = |column: Statistic| runs.iter().filter(|run| has(run, column)).count();
    let tail = if count_with(p99) >= count_with(p95) { p99 } else { p95 };
    if runs.iter().any(|run| has(run, Statistic::Mean) && !has(run, median)) {
        vec![Statistic::Mean, median, tail]
    } else {
        vec![median, tail]
    }
}

fn run_row(run: &RunApart, latencies: &[Statistic], measure: Measure) -> Vec<TableCell> {
    let mut cells = vec![
        TableCell::heading(&run.label, RowKind::Plain),
        run.load.clone().into(),
        value_cell(Statistic::Throughput, &run.total, measure),
    ];
    // Without a success, a tool's latencies are those of its errors, or zeros.
    let has_latencies = run.total.successes() > 0;
    for column in latencies {
        cells.push(if has_latencies {
            value_cell(*column, &run.total, measure)
        } else {
            "–".into()
        });
    }
    cells.push(errors_cell(run));
    cells.push(if run.has_failed_check { TableCell::passed_if(false) } else { "".into() });
    cells
}

fn errors_cell(RunApart { total, .. }: &RunApart) -> TableCell {
    let tone = if total.errors() > 0 { ColorTone::Bad } else { ColorTone::Faint };
    TableCell {
        value: total.error_count().unless_unknown(total.error_share()),
        ..TableCell::with_tone(
            total.error_count().qualify(format_percent(total.error_share())),
            tone,
        )
    }
}

/// `None` unless each group is one run of a series, with a start time of its own.
fn groups_of_dated_series(compared: &Compared) -> Option<Vec<usize>> {
    let grouping = compared.grouping();
    let runs = compared.input.whole_runs;
    let order = find_series(grouping, runs)?;
    let start_of = |run: usize| &runs[run].file.started_at;
    let is_dated = order
        .windows(2)
        .all(|pair| has_start_time(start_of(pair[0])) && start_of(pair[0]) != start_of(pair[1]));
    let group_of = |run: &usize| grouping.rows[0].runs.iter().position(|group| group[..] == [*run]);
    order.iter().map(group_of).collect::<Option<_>>().filter(|_| is_dated)
}

/// The groups of a row, the best first, by the metric that the headline names. Those with
/// materially more failures come last. A series keeps the order of time.
pub(super) fn ranked_groups(compared: &Compared, row: usize) -> Vec<usize> {
    let figures = &compared.figures;
    let mut groups = Vec::from_iter(0..figures.styles.len());
    if compared.shape != Shape::Ranking {
        return groups;
    }
    if let Some(in_time_order) = groups_of_dated_series(compared) {
        return in_time_order;
    }
    let is_of_focus = |metric: &&Metric| {
        let judged = figures.judged(row, compared.focus.group, metric);
        !metric.counts_failures()
            && metric.clients.is_none()
            && judged.is_some_and(|judged| compared.focus.figures.contains(judged))
    };
    let metric = compared.named_metrics().find(is_of_focus).unwrap_or(&compared.board_metrics[0]);
    let cost = |group: usize| {
        let value = figures.value(row, group, metric).typical;
        value.map_or(f64::INFINITY, |value| if metric.is_higher_better() { -value } else { value })
    };
    // The groups that the headline calls best may not lead in this one metric.
    let best = compared.focus.standings.get(row).map_or(&[][..], Standings::best);
    let class = |group: usize| (!best.contains(&group), !figures.is_ranked(row, group));
    groups.sort_by(|a, b| class(*a).cmp(&class(*b)).then(cost(*a).total_cmp(&cost(*b))));
    groups
}

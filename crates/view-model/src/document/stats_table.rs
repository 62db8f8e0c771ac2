//! A table with the statistics of a run's operations or nodes.

use std::collections::BTreeMap;

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow, available_measures};
use fwit_chart::stacked_bars::{BarPart, StackedBar, StackedBarChart};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::capitalize;

use super::block::new_section;
use super::chart_blocks::chart_block;
use super::errors::describe_status_counts;
use super::table::table_row;
use super::{
    Block, ColumnHeader, DocumentTable, RunFilters, Section, SectionLayout, TableCell, hint_block,
    number_column, text_block, text_column,
};
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::latency_format::censored_requests_note;
use crate::number_format::format_integer;
use crate::run::browser::{self, OVERHEAD_MARK, OVERHEAD_MARK_DESCRIPTION};
use crate::run::latency_breakdown::{LatencyBreakdownBar, LatencySegment, format_segment_ms};
use crate::run::table_cells::latency_table_cell;
use crate::run::table_cells::{TABLE_COLUMNS, column_heading};
use crate::tone::ColorTone;

/// A hide priority above all those of [`column_header`].
const HIDDEN_FIRST: u8 = 7;
/// The lowest hide priority that lets a column be hidden.
const HIDDEN_LAST: u8 = 1;

pub(super) fn column_header(column: Statistic) -> ColumnHeader {
    let hide_priority = match column {
        Statistic::Successes | Statistic::P50 | Statistic::P99 | Statistic::ERRORS => 0,
        Statistic::Max => 1,
        Statistic::P999 => 2,
        Statistic::Throughput => 3,
        Statistic::P90 => 4,
        Statistic::Mean => 5,
        _ => 6,
    };
    let unit = if column.is_latency() { "ms" } else { "" };
    ColumnHeader {
        is_sortable: true,
        unit,
        hide_priority,
        ..number_column(&column_heading(column))
    }
}

/// A narrow table keeps the figures that a tool's file has.
fn column_header_for_run(column: Statistic, run: &RunView, measure: Measure) -> ColumnHeader {
    let is_missing =
        |percentile: Percentile| !run.total.latency(measure).has_percentile(percentile);
    let header = column_header(column);
    let hide_priority = match column {
        _ if Percentile::from_statistic(column).is_some_and(is_missing) => HIDDEN_FIRST,
        Statistic::P95 if run.file.source.is_some() => HIDDEN_LAST,
        _ if column.is_latency() && is_missing(Percentile::P99) => HIDDEN_LAST,
        _ => header.hide_priority,
    };
    header.with_hide_priority(hide_priority)
}

pub(super) fn value_cell(column: Statistic, row: &StatsRow, measure: Measure) -> TableCell {
    let cell = TableCell {
        value: match column {
            Statistic::ERRORS => row.error_count().unless_unknown(row.errors() as f64),
            Statistic::Throughput => Some(row.rate_per_s),
            Statistic::Redirected => Some(row.redirected as f64),
            _ => row.value(column, measure),
        },
        ..latency_table_cell(column, row, measure).into()
    };
    if column == Statistic::ERRORS && row.errors() > 0 {
        TableCell { tone: ColorTone::Bad, ..cell }
    } else {
        cell
    }
}

/// Counts, rates, latencies and errors. `group_by` names the leading columns. Percentiles that are
/// close to the browser overhead are marked.
pub(super) fn latency_table(
    run: &RunView,
    group_by: &[&str],
    rows: &[StatsRow],
    measure: Measure,
) -> DocumentTable {
    let header_of = |column| column_header_for_run(column, run, measure);
    latency_table_with_columns(run, group_by, rows, measure, &TABLE_COLUMNS, &header_of)
}

/// The counts of “not found” and conflicts come before the last column.
pub(super) fn latency_table_with_columns(
    run: &RunView,
    group_by: &[&str],
    rows: &[StatsRow],
    measure: Measure,
    columns: &[Statistic],
    header_of: &dyn Fn(Statistic) -> ColumnHeader,
) -> DocumentTable {
    let overhead = browser::run_browser_overhead(run);
    let value_cell = |column: Statistic, row: &StatsRow| {
        let mut cell = value_cell(column, row, measure);
        if overhead.is_some_and(|overhead| overhead.is_significant_for_cell(column, row, measure)) {
            cell.text += OVERHEAD_MARK;
            *cell.tooltip.get_or_insert_default() +=
                &format!(" It is {OVERHEAD_MARK_DESCRIPTION}.");
        }
        cell
    };
    // These are not errors. They have columns only if the run has any.
    let outcomes = [RequestOutcome::NotFound, RequestOutcome::Conflict];
    let outcomes: Vec<RequestOutcome> =
        outcomes.into_iter().filter(|o| run.total.outcome_count(*o) > 0).collect();
    let (columns, last) = columns.split_at(columns.len().saturating_sub(1));
    let cells = |row: &StatsRow| {
        let mut cells: Vec<TableCell> =
            row.op.iter().chain(&row.node).map(TableCell::from).collect();
        cells.resize(group_by.len(), "all".into());
        cells.extend(columns.iter().map(|column| value_cell(*column, row)));
        let counts = outcomes.iter().map(|outcome| row.outcome_count(*outcome));
        cells.extend(
            counts.map(|n| TableCell { value: Some(n as f64), ..format_integer(n).into() }),
        );
        cells.extend(last.iter().map(|column| value_cell(*column, row)));
        cells
    };
    let mut heads: Vec<ColumnHeader> = group_by.iter().copied().map(text_column).collect();
    heads.extend(columns.iter().copied().map(header_of));
    heads.extend(
        outcomes.iter().map(|o| ColumnHeader { is_sortable: true, ..number_column(o.label()) }),
    );
    heads.extend(last.iter().copied().map(header_of));
    let label = format!("Latency by {}", group_by.join(" and "));
    let total = (group_by.len() == 1 && rows.len() != 1).then(|| cells(&run.total));
    DocumentTable { total, ..DocumentTable::new(label, heads, rows.iter().map(cells).collect()) }
}

/// Explains the browser overhead mark of [`latency_table`], if any of these rows has it.
fn overhead_mark_legend(run: &RunView, rows: &[StatsRow], measure: Measure) -> Option<Block> {
    let overhead = browser::run_browser_overhead(run)?;
    let is_marked = |row: &StatsRow| {
        TABLE_COLUMNS.iter().any(|column| overhead.is_significant_for_cell(*column, row, measure))
    };
    rows.iter().chain([&run.total]).any(is_marked).then(|| hint_block(overhead.legend_text()))
}

/// More unused nodes are only counted.
const MAX_NAMED_NODES: usize = 6;

/// The section with a run's statistics by node.
pub(super) fn by_node_blocks(run: &RunView, measure: Measure) -> Vec<Block> {
    if run.file.source.is_some() && run.file.nodes.len() < 2 {
        return Vec::new();
    }
    let (rows, unused_note) = used_nodes_and_unused_note(&run.by_node);
    let mut blocks = Vec::new();
    blocks.push(latency_table(run, &["node"], &rows, measure).into_block());
    if rows.iter().any(|row| row.last_hop_outcomes.is_some()) {
        blocks.push(load_by_node_table(&rows));
    }
    if run.total.redirected > 0 {
        blocks.push(hint_block(
            "Latencies, and the filter by node, count a request at the node that it contacted \
             first.",
        ));
    }
    let both = latency_table(run, &["operation", "node"], &run.by_op_node, measure);
    blocks.push(Block::Collapsible("By operation and node".into(), vec![both.into_block()]));
    blocks.extend(unused_note.map(hint_block));
    blocks.extend(overhead_mark_legend(run, &run.by_op_node, measure));
    blocks
}

/// One line for each node of each run. Empty unless a run has several nodes.
pub(super) fn nodes_of_runs_table(
    runs: &[&RunView],
    styles: &[RunStyle],
    measure: Measure,
) -> Block {
    const COLUMNS: [Statistic; 4] =
        [Statistic::Successes, Statistic::P50, Statistic::P99, Statistic::ERRORS];
    let mut rows = Vec::new();
    for (run, style) in runs.iter().zip(styles).filter(|(run, _)| run.file.nodes.len() > 1) {
        for row in run.by_node.iter().filter(|row| row.issued > 0) {
            let names =
                [Some(&style.name), row.node.as_ref()].into_iter().flatten().map(TableCell::from);
            rows.push(
                names.chain(COLUMNS.map(|column| value_cell(column, row, measure))).collect(),
            );
        }
    }
    let headers = ["run", "node"].map(text_column).into_iter().chain(COLUMNS.map(column_header));
    DocumentTable::new("Latency by node", headers.collect(), rows).into_block()
}

fn load_by_node_table(rows: &[StatsRow]) -> Block {
    let cells = |row: &StatsRow| {
        let last = row.at_last_hop();
        table_row![
            row.node.clone().unwrap_or_default(),
            format_integer(last.successes()),
            format_integer(last.errors()),
            format_integer(row.issued)
        ]
    };
    let mut headers = vec![text_column("node")];
    headers.extend(["served", "failed there", "contacted first"].map(number_column));
    DocumentTable::new("Load by node", headers, rows.iter().map(cells).collect()).into_block()
}

/// The nodes that received requests, and a sentence about the others.
fn used_nodes_and_unused_note(nodes: &[StatsRow]) -> (Vec<StatsRow>, Option<String>) {
    let was_requested =
        |row: &&StatsRow| row.issued + row.completed > 0 || row.at_last_hop().issued > 0;
    let (requested, others): (Vec<&StatsRow>, Vec<&StatsRow>) =
        nodes.iter().partition(was_requested);
    let names: Vec<&str> = others.iter().filter_map(|row| row.node.as_deref()).collect();
    let note = match names.len() {
        0 => None,
        1..=MAX_NAMED_NODES => Some(format!("No requests went to {}.", names.join(", "))),
        n => Some(format!("{n} other nodes got no requests.")),
    };
    (requested.into_iter().cloned().collect(), note)
}

const HEADING: &str = "Where the time goes (mean, ms)";
/// A smaller part of a bar is not visible. Details has all parts.
const MIN_SHARE: f64 = 0.005;

/// One bar for each style, which repeats share. `None` unless all runs have the parts.
pub(super) fn time_parts_section(runs: &[&RunView], styles: &[RunStyle]) -> Option<Section> {
    if !runs.iter().all(|run| is_api(run)) {
        return None;
    }
    let styled = Vec::from_iter(runs.iter().copied().zip(styles));
    let groups = styled.chunk_by(|(_, a), (_, b)| a == b);
    let bars = groups.map(|repeats| mean_bar(repeats, runs.len() > 1)).collect::<Option<_>>()?;
    let chart = StackedBarChart { title: HEADING.into(), bars };
    let block = chart_block(chart.height(), Ok(some_chart(chart)));
    Some(new_section(SectionLayout::Aside, "time-parts", HEADING, vec![block]))
}

fn mean_bar(repeats: &[(&RunView, &RunStyle)], is_named: bool) -> Option<StackedBar> {
    // By the index of the segment, so that they stay in the order of time.
    let mut means = BTreeMap::<usize, LatencySegment>::new();
    for (run, _) in repeats {
        let bar = LatencyBreakdownBar::new("", run.total.parts.as_ref()?, run.is_browser_run());
        for segment in bar.segments {
            let mean =
                means.entry(segment.index).or_insert(LatencySegment { mean_us: 0.0, ..segment });
            mean.mean_us += segment.mean_us / repeats.len() as f64;
        }
    }

    let total_us: f64 = means.values().map(|segment| segment.mean_us).sum();
    let mut parts = Vec::new();
    for LatencySegment { name, mean_us, .. } in means.into_values() {
        if mean_us >= MIN_SHARE * total_us {
            parts.push(BarPart { name, value: mean_us, text: format_segment_ms(mean_us) });
        }
    }
    let (_, style) = repeats.first()?;
    Some(StackedBar {
        name: if is_named { style.name.clone() } else { String::new() },
        color: style.color(),
        parts,
        total_text: format_segment_ms(total_us),
    })
}

/// The section with a run's statistics by operation.
pub(super) fn by_operation_blocks(whole_run: &RunView, filters: RunFilters) -> Vec<Block> {
    let run = filters.selection.map_or(whole_run, |part| &part.run);
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    let by_fwit = whole_run.file.source.is_none();
    let mut table = latency_table(run, &["operation"], &run.by_op, measure);
    if filters.selection.is_some_and(|part| part.selection.seconds.is_some()) {
        // Redirects are not recorded per second, so drop their column, which is the last.
        table.headers.pop();
    }
    let mut blocks = vec![table.into_block()];
    blocks.extend(
        describe_status_counts(run).filter(|_| filters.selection.is_none()).map(text_block),
    );
    let latencies =
        if by_fwit { capitalize(measure.label()) + " latencies" } else { "Latencies".into() };
    blocks.push(hint_block(format!(
        "{latencies} in ms. ≈ is a rough value, – means too few samples or no value. Counts are of \
         requests sent in the measured time, and rates of responses that arrived in it."
    )));
    blocks.extend(overhead_mark_legend(run, &run.by_op, measure));
    blocks
        .extend(browser::describe_browser_overhead(whole_run).filter(|_| by_fwit).map(hint_block));
    blocks.extend(censored_requests_note(run.total.latency(measure)).map(hint_block));
    if filters.measure.is_none() && by_fwit {
        blocks.extend(available_measures(&[&run.total]).into_iter().skip(1).map(|measure| {
            let label = format!("{} time: {}", capitalize(measure.label()), measure.description());
            let table = latency_table(run, &["operation"], &run.by_op, measure);
            Block::Collapsible(label.clone(), vec![DocumentTable { label, ..table }.into_block()])
        }));
    }
    blocks
}

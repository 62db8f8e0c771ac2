//! Document blocks about a run's requests: latencies, the slowest requests and bytes transferred.

use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow, available_measures};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::capitalize;

use super::table::table_row;
use super::{
    Block, ColumnHeader, DocumentTable, PageControl, RunFilters, TableCell, hint_block,
    number_column, text_block, text_column,
};
use crate::number_format::{self, format_bytes, format_integer};
use crate::run::browser_overhead::{self, OVERHEAD_MARK, OVERHEAD_MARK_DESCRIPTION};
use crate::run::selection::time_origin_s;
use crate::run::slowest_requests;
use crate::run::table_cells::{StatColumn, latency_table_cell, used_nodes_and_unused_note};
use crate::tone::ColorTone;

const MAX_SLOWEST_ROWS: usize = 20;
const MAX_SLOWEST_ROWS_IN_TEXT: usize = 5;
/// One for each of [`slowest_requests::SLOWEST_REQUEST_COLUMNS`].
const SLOWEST_HIDE_PRIORITIES: [u8; 7] = [0, 0, 0, 0, 1, 2, 3];
/// A hide priority above all those of [`column_header`].
const HIDDEN_FIRST: u8 = 7;
/// The lowest hide priority that lets a column be hidden.
const HIDDEN_LAST: u8 = 1;

fn column_header(column: StatColumn) -> ColumnHeader {
    let hide_priority = match column {
        StatColumn::Count
        | StatColumn::Percentile(Percentile::P50 | Percentile::P99)
        | StatColumn::Errors => 0,
        StatColumn::Max => 1,
        StatColumn::Percentile(Percentile::P999) => 2,
        StatColumn::Rate => 3,
        StatColumn::Percentile(Percentile::P90) => 4,
        StatColumn::Mean => 5,
        StatColumn::Percentile(_) | StatColumn::Redirected => 6,
    };
    let unit = if column.is_latency() { "ms" } else { "" };
    ColumnHeader { is_sortable: true, unit, hide_priority, ..number_column(&column.heading()) }
}

/// A narrow table keeps the figures that a tool's file has.
fn column_header_for_run(column: StatColumn, run: &RunView, measure: Measure) -> ColumnHeader {
    let is_missing =
        |percentile: Percentile| !run.total.latency(measure).has_percentile(percentile);
    let header = column_header(column);
    let hide_priority = match column {
        StatColumn::Percentile(percentile) if is_missing(percentile) => HIDDEN_FIRST,
        StatColumn::Percentile(Percentile::P95) if run.file.source.is_some() => HIDDEN_LAST,
        _ if column.is_latency() && is_missing(Percentile::P99) => HIDDEN_LAST,
        _ => header.hide_priority,
    };
    header.with_hide_priority(hide_priority)
}

pub(super) fn value_cell(column: StatColumn, row: &StatsRow, measure: Measure) -> TableCell {
    let cell = TableCell {
        value: column.table_value(row, measure),
        ..latency_table_cell(column, row, measure).into()
    };
    if column == StatColumn::Errors && row.errors() > 0 {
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
    latency_table_with_columns(run, group_by, rows, measure, &StatColumn::ALL)
}

/// The counts of “not found” and conflicts come before the last column.
pub(super) fn latency_table_with_columns(
    run: &RunView,
    group_by: &[&str],
    rows: &[StatsRow],
    measure: Measure,
    columns: &[StatColumn],
) -> DocumentTable {
    let overhead = browser_overhead::run_browser_overhead(run);
    let value_cell = |column: StatColumn, row: &StatsRow| {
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
    heads.extend(columns.iter().map(|column| column_header_for_run(*column, run, measure)));
    heads.extend(
        outcomes.iter().map(|o| ColumnHeader { is_sortable: true, ..number_column(o.label()) }),
    );
    heads.extend(last.iter().copied().map(column_header));
    let label = format!("Latency by {}", group_by.join(" and "));
    let total = (group_by.len() == 1 && rows.len() != 1).then(|| cells(&run.total));
    DocumentTable { total, ..DocumentTable::new(label, heads, rows.iter().map(cells).collect()) }
}

/// Explains the browser overhead mark of [`latency_table`], if any of these rows has it.
fn overhead_mark_legend(run: &RunView, rows: &[StatsRow], measure: Measure) -> Option<Block> {
    let overhead = browser_overhead::run_browser_overhead(run)?;
    let is_marked = |row: &StatsRow| {
        StatColumn::ALL.iter().any(|column| overhead.is_significant_for_cell(*column, row, measure))
    };
    rows.iter().chain([&run.total]).any(is_marked).then(|| hint_block(overhead.legend_text()))
}

/// `Status codes: 200 × 9,120, 302 → /login → 200 × 30. Retries: 2.`
pub(super) fn describe_status_counts(run: &RunView) -> Option<String> {
    let traffic = &run.file.traffic;
    let mut direct = run.file.statuses.clone();
    for chain in &traffic.redirect_chains {
        if let Some(count) = direct.get_mut(&chain.last_status) {
            *count = count.saturating_sub(chain.count);
        }
    }

    let mut counts = Vec::new();
    for (status, count) in direct {
        if count > 0 {
            counts.push(format!("{status} × {}", format_integer(count)));
        }
    }
    for chain in &traffic.redirect_chains {
        counts.push(format!("{chain} × {}", format_integer(chain.count)));
    }
    if counts.is_empty() {
        return None;
    }

    let mut text = format!("Status codes: {}.", counts.join(", "));
    if traffic.retries > 0 {
        text += &format!(" Retries: {}.", format_integer(traffic.retries));
    }
    Some(text)
}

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
    blocks.push(hint_block(
        "Latencies in ms. ≈ is a rough value, – means too few samples or no value. Counts are of \
         requests sent in the measured time, and rates of responses that arrived in it.",
    ));
    blocks.extend(overhead_mark_legend(run, &run.by_op, measure));
    blocks.extend(
        browser_overhead::describe_browser_overhead(whole_run).filter(|_| by_fwit).map(hint_block),
    );
    blocks
        .extend(number_format::censored_requests_note(run.total.latency(measure)).map(hint_block));
    if filters.measure.is_none() && by_fwit {
        blocks.extend(available_measures(&[&run.total]).into_iter().skip(1).map(|measure| {
            let label = format!("{} time: {}", capitalize(measure.label()), measure.description());
            let table = latency_table(run, &["operation"], &run.by_op, measure);
            Block::Collapsible(label.clone(), vec![DocumentTable { label, ..table }.into_block()])
        }));
    }
    blocks
}

pub(super) fn by_node_blocks(run: &RunView, measure: Measure) -> Vec<Block> {
    if run.file.source.is_some() && run.file.nodes.len() < 2 {
        return Vec::new();
    }
    let (rows, unused_note) = used_nodes_and_unused_note(&run.by_node);
    let mut blocks = Vec::new();
    if rows.iter().any(|row| row.last_hop_outcomes.is_some()) {
        blocks.push(load_by_node_table(&rows));
    }
    blocks.push(latency_table(run, &["node"], &rows, measure).into_block());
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

pub(super) fn slowest_request_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    let mut blocks = Vec::new();
    if run.file.slowest.iter().any(|slow| slowest_requests::extract_trace_id(&slow.id).is_some()) {
        blocks.push(Block::Control(PageControl::TraceViewer));
    }
    let mut options = vec![slowest_requests_option(run, None, filters.trace_viewer)];
    for row in &run.by_op {
        options.push(slowest_requests_option(run, row.op.as_deref(), filters.trace_viewer));
    }
    blocks.push(Block::Alternatives("Requests of", options));
    blocks
}

/// The name and the table of one operation, or of all.
fn slowest_requests_option(
    run: &RunView,
    op: Option<&str>,
    trace_viewer: &str,
) -> (String, Vec<Block>) {
    let mut headers = Vec::new();
    let columns = slowest_requests::SLOWEST_REQUEST_COLUMNS;
    for ((name, is_number), hide_priority) in columns.into_iter().zip(SLOWEST_HIDE_PRIORITIES) {
        headers.push(ColumnHeader { is_number, hide_priority, ..text_column(name) });
    }

    let origin_s = time_origin_s(&[run]);
    let mut rows = Vec::new();
    for slow in slowest_requests::slowest_requests(run, op, MAX_SLOWEST_ROWS) {
        let mut cells = slowest_requests::slow_request_cells(slow, origin_s).map(TableCell::from);
        let [.., id] = &mut cells;
        id.link = slowest_requests::trace_viewer_url(trace_viewer, &slow.id);
        rows.push(Vec::from(cells));
    }

    let name = op.unwrap_or("all operations");
    let mut table = DocumentTable::new(format!("Slowest requests of {name}"), headers, rows);
    table.max_brief_rows = Some(MAX_SLOWEST_ROWS_IN_TEXT);
    (name.to_owned(), vec![table.into_block()])
}

pub(super) fn bytes_transferred_blocks(run: &RunView) -> Vec<Block> {
    let is_uncompressed = run.total.bytes.is_some_and(|bytes| bytes.received.is_some());
    let cells = |row: &StatsRow| {
        let per = |n: u64, divisor: f64| {
            if divisor > 0.0 {
                format_bytes((n as f64 / divisor).round() as u64)
            } else {
                "–".into()
            }
        };
        let sizes = |n| {
            table_row![
                format_bytes(n),
                per(n, run.file.window.measured_s),
                per(n, row.completed as f64)
            ]
        };
        let name = table_row![row.op.as_deref().unwrap_or("all")];
        let bytes = row.bytes?;
        let of_responses = if is_uncompressed { bytes.received } else { bytes.transferred };
        Some([name, sizes(bytes.sent), sizes(of_responses?)].concat())
    };
    let total @ Some(_) = cells(&run.total) else { return Vec::new() };
    let (responses, encoding) = if is_uncompressed {
        ("received", "uncompressed")
    } else {
        ("transferred", "compressed as they arrived")
    };
    let sizes = ["sent", "per second", "per request", responses, "per second", "per response"];
    let heads = [text_column("operation")].into_iter().chain(sizes.map(number_column)).collect();
    let table = DocumentTable::new(
        "Bytes by operation",
        heads,
        run.by_op.iter().filter_map(cells).collect(),
    );
    vec![
        DocumentTable { total, ..table }.into_block(),
        hint_block(format!(
            "Bodies of successful requests and their responses, {encoding}, on all hops, without headers."
        )),
    ]
}

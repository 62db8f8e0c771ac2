//! Document blocks about a run's requests: latencies, the slowest requests, bytes transferred and
//! errors.

use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{
    ErrorGroup, ErrorSample, Measure, RunView, StatsRow, available_measures,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, capitalize};

use super::RunFilters;
use super::table::table_row;
use super::{
    Block, ChartSync, ColumnHeader, DocumentTable, PageControl, TableCell, charts_block,
    hint_block, number_column, text_block, text_column,
};
use crate::number_format::{self, format_bytes, format_integer};
use crate::run::browser_overhead::{self, OVERHEAD_MARK, OVERHEAD_MARK_DESCRIPTION};
use crate::run::selection::time_origin_s;
use crate::run::table_cells::{StatColumn, latency_table_cell, used_nodes_and_unused_note};
use crate::run::{request_errors, slowest_requests};
use crate::tone::ColorTone;

const MAX_SLOWEST_ROWS: usize = 20;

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
    let is_missing = |percentile| !run.total.latency(measure).has_percentile(percentile);
    heads.extend(columns.iter().map(|column| {
        let head = column_header(*column);
        // A narrow table keeps the figures that a tool's file has.
        match column {
            StatColumn::Percentile(percentile) if is_missing(*percentile) => {
                head.with_hide_priority(7)
            }
            StatColumn::Percentile(Percentile::P95) if run.file.source.is_some() => {
                head.with_hide_priority(1)
            }
            _ if column.is_latency() && is_missing(Percentile::P99) => head.with_hide_priority(1),
            _ => head,
        }
    }));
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
    let mut direct = run.file.statuses.clone();
    let traffic = &run.file.traffic;
    for chain in &traffic.redirect_chains {
        direct
            .entry(chain.last_status)
            .and_modify(|count| *count = count.saturating_sub(chain.count));
    }
    let direct = direct
        .into_iter()
        .filter(|(_, count)| *count > 0)
        .map(|(status, count)| (status.to_string(), count));
    let redirected = traffic.redirect_chains.iter().map(|chain| (chain.to_string(), chain.count));
    let counts = direct
        .chain(redirected)
        .map(|(label, count)| format!("{label} × {}", format_integer(count)));
    let counts = Vec::from_iter(counts).join(", ");
    let retries =
        (traffic.retries > 0).then(|| format!(" Retries: {}.", format_integer(traffic.retries)));
    (!counts.is_empty()).then(|| format!("Status codes: {counts}.{}", retries.unwrap_or_default()))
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
    blocks.push(hint_block("Latencies in ms. ≈ is a rough value, – means too few samples or no value. Counts are of requests sent in the \
        measured time, and rates of responses that arrived in it."));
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
    let (rows, others) = used_nodes_and_unused_note(&run.by_node);
    let both = latency_table(run, &["operation", "node"], &run.by_op_node, measure);
    let mut blocks = Vec::new();
    if rows.iter().any(|row| row.last_hop_outcomes.is_some()) {
        let cells = |row: &StatsRow| {
            let last = row.at_last_hop();
            table_row![
                row.node.clone().unwrap_or_default(),
                format_integer(last.successes()),
                format_integer(last.errors()),
                format_integer(row.issued)
            ]
        };
        let heads = [text_column("node")]
            .into_iter()
            .chain(["served", "failed there", "contacted first"].map(number_column));
        blocks.push(
            DocumentTable::new("Load by node", heads.collect(), rows.iter().map(cells).collect())
                .into_block(),
        );
    }
    blocks.push(latency_table(run, &["node"], &rows, measure).into_block());
    blocks.extend((run.total.redirected > 0).then(|| hint_block("Latencies, and the filter by node, count a request at the node that it contacted first.")));
    blocks.push(Block::Collapsible("By operation and node".into(), vec![both.into_block()]));
    blocks.extend(others.map(hint_block));
    blocks.extend(overhead_mark_legend(run, &run.by_op_node, measure));
    blocks
}

pub(super) fn slowest_request_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    let table = |op: Option<&str>| {
        let heads =
            slowest_requests::SLOWEST_REQUEST_COLUMNS.into_iter().zip([0, 0, 0, 0, 1, 2, 3]);
        let heads = heads.map(|((name, is_number), hide_priority)| ColumnHeader {
            is_number,
            hide_priority,
            ..text_column(name)
        });
        let rows =
            slowest_requests::slowest_requests(run, op, MAX_SLOWEST_ROWS).into_iter().map(|slow| {
                let mut cells = slowest_requests::slow_request_cells(slow, time_origin_s(&[run]))
                    .map(TableCell::from);
                let [.., id] = &mut cells;
                id.link = slowest_requests::trace_viewer_url(filters.trace_viewer, &slow.id);
                cells.into()
            });
        let name = op.unwrap_or("all operations");
        let table = DocumentTable::new(
            format!("Slowest requests of {name}"),
            heads.collect(),
            rows.collect(),
        );
        (name.to_owned(), vec![DocumentTable { max_brief_rows: Some(5), ..table }.into_block()])
    };
    let ops = [None].into_iter().chain(run.by_op.iter().map(|row| row.op.as_deref()));
    let is_traced =
        run.file.slowest.iter().any(|slow| slowest_requests::extract_trace_id(&slow.id).is_some());
    let mut blocks = Vec::from_iter(is_traced.then_some(Block::Control(PageControl::TraceViewer)));
    blocks.push(Block::Alternatives("Requests of", ops.map(table).collect()));
    blocks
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

pub(super) fn error_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    if run.file.errors.is_empty() {
        let warmup = run.seconds.iter().filter(|s| f64::from(s.t_s) < run.file.window.warmup_s);
        return vec![match warmup.map(|second| u64::from(second.errors)).sum() {
            _ if run.total.errors() > 0 => {
                hint_block("The file does not say what the errors were.")
            }
            0 => return Vec::new(),
            n => hint_block(format!(
                "No request failed in the measured time. In the warm-up, {} failed.",
                format_integer(n)
            )),
        }];
    }
    let selection = filters.selection.map(|part| part.selection.clone()).unwrap_or_default();
    let groups = request_errors::error_groups_in_selection(&run.file.errors, &selection);
    let is_timed = run.seconds.iter().any(|second| second.errors > 0);
    let chart = is_timed.then(|| request_errors::run_errors_chart(run, &selection.ops));
    let mut blocks = vec![charts_block(200.0, ChartSync::Time, chart.into_iter().collect())];
    if groups.is_empty() {
        blocks.push(hint_block("Nothing failed in this part."));
    } else if selection.seconds.is_some() {
        blocks.push(hint_block(
            "These errors occurred in the selected seconds. Counts are of the whole run.",
        ));
    }
    blocks.extend(request_errors::advice_for_errors(&run.file.errors).into_iter().map(text_block));
    blocks.push(error_messages_table(&groups, time_origin_s(&[run])));
    blocks
}

/// One row per message and node, most frequent first. Operations often fail for the same reason.
/// Times count from `origin_s`.
pub(super) fn error_messages_table(groups: &[&ErrorGroup], origin_s: u32) -> Block {
    let time_us = |us: u64| us.saturating_sub(1_000_000 * u64::from(origin_s));
    let sample = |s: &ErrorSample| {
        let status = if s.status == 0 { "no status".into() } else { format!("HTTP {}", s.status) };
        format!(
            "at {}, client {}: {status} after {}",
            Micros(time_us(s.at_us)),
            s.client,
            Micros(s.took_us)
        )
    };
    let mut alike = std::collections::BTreeMap::<_, Vec<&ErrorGroup>>::new();
    for group in groups {
        alike
            .entry((group.kind_label(), &group.text, group.failing_node()))
            .or_default()
            .push(group);
    }
    let rows = alike.into_iter().filter_map(|((kind, message, node), groups)| {
        let first = groups.iter().min_by_key(|group| group.first_us)?;
        let last = groups.iter().max_by_key(|group| group.last_us)?;
        let sum = groups.iter().fold(0_u64, |sum, group| sum.saturating_add(group.count));
        let details = groups.iter().flat_map(|group| &group.samples).map(sample).collect();
        Some(table_row![
            TableCell::with_tone(kind, ColorTone::Bad),
            TableCell { value: Some(sum as f64), ..format_integer(sum).into() },
            TableCell {
                details,
                ..TableCell::from(if message.is_empty() { "none" } else { message })
            },
            node,
            request_errors::format_counts_by_name(
                groups.iter().map(|group| (group.op.as_str(), group.count))
            ),
            request_errors::format_error_time(first, time_us(first.first_us)),
            request_errors::format_error_time(last, time_us(last.last_us)),
        ])
    });
    let heads = vec![
        text_column("kind"),
        number_column("count"),
        text_column("message"),
        text_column("node"),
        text_column("operations").with_hide_priority(2),
        number_column("first").with_hide_priority(3),
        number_column("last").with_hide_priority(3),
    ];
    let mut table = DocumentTable {
        max_brief_rows: Some(8),
        ..DocumentTable::new("Messages", heads, rows.collect())
    };
    table.sort_by_column(1, true);
    table.into_block()
}

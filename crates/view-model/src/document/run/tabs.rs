//! The tabs of a run's document.

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::struggling_clients::{StrugglingClient, find_struggling_clients};
use fwit_analysis::run::view::{
    HealthVerdict, LatencySummary, NodeRecord, Percentile, RunView, StatsRow,
};
use fwit_plan::plan::BaseUrl;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::format_three_significant_digits;

use super::board::node_status_blocks;
use super::{
    ShownRun, checks_table, counted_errors, error_bars, faults, origin_sections, steps_table,
};
use crate::charts::concurrency::concurrency_chart;
use crate::charts::distributions::{
    CurveGrouping, distribution_kinds, latency_heatmap, latency_histogram, run_percentile_chart,
};
use crate::charts::time_series::without_partial_last_second;
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::SectionLayout::{self, Folded, Main, Titled};
use crate::document::block::{kind_heading, new_section};
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, chart_block};
use crate::document::client_dots::clients_block;
use crate::document::correctness::{self, correctness_blocks, rolling_table, subscriber_blocks};
use crate::document::flow_table::flow_blocks;
use crate::document::slowest::slowest_request_blocks;
use crate::document::stats_table::{
    by_node_blocks, by_operation_blocks, time_parts_section, value_cell,
};
use crate::document::table::table_row;
use crate::document::traffic::{browser_blocks, bytes_transferred_blocks};
use crate::document::{
    Block, BuiltTabs, ChartSync, ColumnHeader, DocumentTable, PageControl, RowKind, RunFilters,
    Section, StatusNote, TableCell, TextStyle, charts_block, cluster, errors, hint_block,
    latency_groups, node_costs, number_column, part_blocks, text_block, text_column,
};
use crate::filter_names::OPERATION_KINDS;
use crate::name_parts::is_part_of_name;
use crate::number_format::{format_integer, format_percent};
use crate::page::filter_options::MAIN_PERCENTILES;
use crate::run::checks::{describe_check, met_thresholds};
use crate::run::endpoints::EndpointLabels;
use crate::run::facts::{Fact, FactKind, run_setup_facts};
use crate::run::faults::describe_marked_disturbances;
use crate::run::latency_choice::{best_tail, has_reads_and_writes};
use crate::run::table_cells::column_heading;
use crate::run::time_origin::time_origin_s;
use crate::run::{latency_breakdown, messages, server_metrics};
use crate::statistical_methods;
use crate::tone::ColorTone;

pub(super) fn detail_sections(shown: &ShownRun, filters: RunFilters) -> Vec<Section> {
    let mut sections = Vec::new();
    // Only the page selects a measure, and only there can labels be edited.
    if filters.measure.is_some() {
        let labels = vec![Block::Control(PageControl::Labels)];
        sections.push(new_section(Main, "labels", "Tags and note", labels));
    }
    sections.extend(outcome_sections(shown.whole, filters));
    sections.extend(measurement_sections(shown));
    sections.extend(origin_sections(shown.whole));
    sections
}

/// What happened to the requests and the cluster.
fn outcome_sections(run: &RunView, filters: RunFilters) -> Vec<Section> {
    let operations = by_operation_blocks(run, filters);
    let has_errors = !run.file.errors.is_empty();
    let errors_layout = if has_errors { Titled } else { Folded };
    let errors = errors::error_blocks(run, filters);
    // With a sample, they are in the tab of the requests.
    let slowest = if run.file.sample.is_empty() { &run.file.slowest[..] } else { &[] };
    let slowest = slowest_request_blocks(run, slowest, filters);
    let events_heading = if run.file.plan.has_leader() { "Leader and events" } else { "Events" };
    vec![
        new_section(Folded, "operations", "By operation", operations),
        new_section(Folded, "correctness", "Correctness", correctness_blocks(run))
            .ignoring_selection(),
        new_section(errors_layout, "errors", "Errors", errors),
        new_section(Folded, "slowest", "Slowest requests", slowest).ignoring_selection(),
        new_section(Folded, "events", events_heading, correctness::cluster_event_blocks(run))
            .ignoring_selection(),
        new_section(Folded, "checks", "Checks and timing", check_blocks(run)).ignoring_selection(),
    ]
}

/// What was measured besides latencies and errors.
fn measurement_sections(shown: &ShownRun) -> Vec<Section> {
    let run = shown.whole;
    let parts = latency_breakdown_blocks(shown.selected);
    let concurrency = concurrency_block(run, shown.timeline_marks());
    let bytes = bytes_transferred_blocks(run);
    vec![
        new_section(Folded, "parts", "Where the time goes", parts),
        new_section(Folded, "bytes", "Bytes sent and received", bytes).ignoring_selection(),
        new_section(Folded, "time", "Concurrency", vec![concurrency]).ignoring_selection(),
        new_section(Folded, "subscribers", "Subscribers", subscriber_blocks(run))
            .ignoring_selection(),
        new_section(Folded, "browsers", "Browsers", browser_blocks(run)).ignoring_selection(),
    ]
}

fn check_blocks(run: &RunView) -> Vec<Block> {
    let health = run.file.source.is_none().then(|| health_note(run));
    super::checks_summary_note(&run.file.checks).into_iter().chain(health).collect()
}

fn concurrency_block(run: &RunView, marks: TimelineMarks) -> Block {
    let seconds = without_partial_last_second(run);
    // A link may keep it only for seconds without a success.
    let is_known = seconds
        .iter()
        .any(|s| s.in_flight > 0.0 && (s.successes > 0 || run.file.left_out.is_empty()));
    let chart = is_known.then(|| concurrency_chart(seconds, marks));
    charts_block(TAB_CHART_HEIGHT, ChartSync::Time, Vec::from_iter(chart))
}

pub(in crate::document) fn latency_breakdown_blocks(run: &RunView) -> Vec<Block> {
    match &run.total.parts {
        _ if run.file.source.is_some() || run.total.successes() == 0 => Vec::new(),
        None => vec![hint_block("The file does not have the parts of these response times.")],
        Some(_) => vec![
            Block::LatencyBreakdown(latency_breakdown::operation_breakdown_bars(
                &run.total,
                &run.by_op,
                run.is_browser_run(),
            )),
            hint_block(latency_breakdown::TOTAL_NOTE),
        ],
    }
}

pub(super) fn is_doubtful(verdict: HealthVerdict) -> bool {
    matches!(verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
}

fn health_note(run: &RunView) -> Block {
    let health = &run.file.health;
    let tone = if is_doubtful(health.verdict) { ColorTone::Warn } else { ColorTone::Plain };
    let (prefix, line) = messages::run_health_label_and_reason(run, health);
    let rest = |reason: &str| reason.strip_prefix(&line).unwrap_or(reason).trim().to_owned();
    let warnings = health.problems().into_iter();
    let mut reasons: Vec<Block> = warnings.map(rest).map(text_block).collect();
    let hints = health
        .hints()
        .into_iter()
        .map(rest)
        .chain(describe_marked_disturbances(&health.annotations, time_origin_s(&[run])));
    reasons.extend(hints.map(hint_block));
    Block::Note(StatusNote {
        tone,
        prefix,
        line,
        reasons,
        health: Some(health.verdict.name()),
        is_expanded: false,
    })
}

/// The tab “Nodes and clients” of a run.
pub(super) fn node_sections(shown: &ShownRun) -> Vec<Section> {
    let ShownRun { whole, selection, measure, style, .. } = shown;
    let styles = std::slice::from_ref(style);
    let mut by_node = by_node_blocks(whole, *measure);
    by_node.extend((whole.file.nodes.len() > 1).then(|| {
        chart_block(TAB_CHART_HEIGHT, run_percentile_chart(whole, *measure, CurveGrouping::Node))
    }));
    let server_metrics = server_metrics_blocks(whole, shown.timeline_marks());
    let picture =
        (!has_cluster_in_summary(whole)).then(|| cluster::section_of_run(Main, whole, style));
    let others = [
        new_section(Main, "entities", "Clients", vec![clients_block(&[whole], styles, selection)]),
        new_section(Main, "struggling-clients", CLIENTS_HEADING, struggling_client_blocks(whole))
            .ignoring_selection(),
        new_section(Main, "vitals", "Reported by the nodes", server_metrics),
        new_section(Folded, "node-states", "Nodes", node_status_blocks(whole, false))
            .ignoring_selection(),
        new_section(Folded, "camps", "Latency groups", latency_groups::run_group_blocks(whole))
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
        new_section(Folded, "nodes", "Addresses and connections", vec![connections_table(whole)]),
    ];
    let layout = if whole.file.nodes.len() > 1 { Titled } else { Folded };
    let table = new_section(layout, "nodes-asked", "Latency by node", by_node).ignoring_selection();
    [table].into_iter().chain(picture).chain(others).collect()
}

fn server_metrics_blocks(run: &RunView, marks: TimelineMarks) -> Vec<Block> {
    let charts = server_metrics::ServerMetric::list(&run.file)
        .into_iter()
        .map(|vital| server_metrics::server_metric_chart(run.file.vitals.as_ref(), marks, vital));
    let mut blocks = vec![
        node_costs::table_of_run(run),
        charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts.collect()),
    ];
    let figures = server_metrics::summarize_server_metrics(&run.file, marks).into_iter();
    let rows = Vec::from_iter(figures.map(|(metric, node, values)| {
        let [first, last, highest] = values.map(|value| match value.fract() {
            0.0 if value >= 0.0 => format_integer(value as u64),
            _ => format_three_significant_digits(value),
        });
        table_row![metric.label(), node, first, last, highest]
    }));
    if !rows.is_empty() {
        let mut headers = vec![text_column("metric"), text_column("node")];
        headers.extend(["first", "last", "highest"].map(number_column));
        blocks.push(DocumentTable::new("Readings of the nodes", headers, rows).into_block());
    }
    blocks
}

const CLIENTS_HEADING: &str = "Clients that fare much worse than the others";
const MAX_ROWS: usize = 20;

/// Empty if there are none.
fn struggling_client_blocks(whole: &RunView) -> Vec<Block> {
    let found = find_struggling_clients(whole);
    if found.is_empty() {
        return Vec::new();
    }
    let row =
        |StrugglingClient { client, requests, error_share, latency_ratio }: &StrugglingClient| {
            vec![
                client.name.trim_start_matches("entity-").into(),
                client.sticky_or_home_node().clone().into(),
                format_integer(*requests).into(),
                TableCell {
                    text: format_percent(*error_share),
                    ..TableCell::from_failure_count(client.errors)
                },
                latency_ratio.map_or("–".into(), format_ratio_short).into(),
            ]
        };
    let numbers = ["requests", "errors", "mean latency against the others"].map(number_column);
    let headers = [text_column("Client"), text_column("node")].into_iter().chain(numbers).collect();
    let table = DocumentTable::new(
        CLIENTS_HEADING,
        headers,
        found.iter().take(MAX_ROWS).map(row).collect(),
    );
    let more = found.len().saturating_sub(MAX_ROWS);
    let note = (more > 0).then(|| {
        Block::Text(
            TextStyle::Hint,
            format!("{more} more are in the run's file, under “entities”."),
        )
    });
    [table.into_block()].into_iter().chain(note).collect()
}

/// A connection limit of at least this value is shown as unlimited.
const UNLIMITED_CONNECTIONS: u32 = 1_000_000;

/// The table of how each node was reached.
fn connections_table(run: &RunView) -> Block {
    let heads = ["node", "address", "role", "HTTP version", "timing header"].map(text_column);
    let more =
        [number_column("in flight"), number_column("connections"), text_column("extra addresses")];
    let node = |node: &NodeRecord| {
        let role = node_role_label(node.leads);
        let timing = timing_header_label(node.timing_header);
        let found = if node.discovered { " (found by redirect)" } else { "" };
        table_row![
            format!("{}{found}", node.name),
            &node.url,
            role,
            &node.http_version,
            timing,
            format_three_significant_digits(node.in_flight),
            if node.slots < UNLIMITED_CONNECTIONS {
                node.slots.to_string()
            } else {
                "no limit".into()
            },
            node.addresses.get(1..).unwrap_or_default().join(" "),
        ]
    };
    let rows = run.file.nodes.iter().map(node).collect();
    DocumentTable::new("Addresses of the nodes", [&heads[..], &more].concat(), rows).into_block()
}

/// A node's role, if it reports whether it leads.
fn node_role_label(leads: Option<bool>) -> &'static str {
    match leads {
        Some(true) => "leader",
        Some(false) => "follower",
        None => "unknown",
    }
}

/// Whether a node sends the timing header, which only a response can show.
fn timing_header_label(is_sent: Option<bool>) -> &'static str {
    match is_sent {
        Some(true) => "yes",
        Some(false) => "no",
        None => "no response",
    }
}

/// The first tab of a run: one table, and bars beside it.
pub(in crate::document) fn summary_sections(shown: &ShownRun, built: BuiltTabs) -> Vec<Section> {
    let ShownRun { whole, selected, selection, .. } = shown;
    let mut blocks = Vec::from_iter(special_table(shown));
    blocks.extend(faults::phase_blocks(shown, built == BuiltTabs::All));
    if blocks.is_empty() && !has_only_flows(selected) {
        blocks.push(operations_table(shown).into_block());
    }
    blocks.splice(0..0, super::requests::summary_table(shown));
    if selection.is_whole_run() {
        blocks.splice(0..0, super::stages::stage_blocks(whole));
    }
    blocks.extend(flow_blocks(selected));
    if selection.is_whole_run() {
        blocks.extend(part_blocks(whole));
        blocks.extend(node_costs::line_of_run(whole));
        // A table of the checks has them already.
        let met = met_thresholds(&whole.file.checks).filter(|_| checks_table(whole).is_none());
        blocks.extend(met.map(|check| Block::Check(check.status, describe_check(check))));
    }
    // Text has the other tables in its lead, or by operation.
    let is_in_text = !selected.faults.is_empty()
        || whole.file.faults.iter().any(|fault| fault.rolling.is_some());
    let main =
        new_section(SectionLayout::Main, "summary", "Summary", blocks).in_text_if(is_in_text);
    [main].into_iter().chain(aside_section(shown)).collect()
}

/// The table that replaces that of the operations: the steps of a search or of a rolling fault, or
/// failed checks.
fn special_table(ShownRun { whole, selection, .. }: &ShownRun) -> Option<Block> {
    let is_whole_run = selection.is_whole_run();
    if let Some(search) = whole.file.capacity.as_ref().filter(|search| !search.steps.is_empty()) {
        return is_whole_run.then(|| steps_table(search).into_block());
    }
    rolling_table(whole).filter(|_| is_whole_run).or_else(|| checks_table(whole))
}

/// Whether the picture of the cluster is with the main table, and not in the tab of the nodes.
fn has_cluster_in_summary(whole: &RunView) -> bool {
    whole.total.errors() == 0 && !is_api(whole) && !has_only_flows(whole)
}

/// The picture of the cluster, or else bars of the errors or of the parts of the latency.
fn aside_section(shown: &ShownRun) -> Option<Section> {
    let ShownRun { whole, selected, style, .. } = shown;
    if has_cluster_in_summary(whole) {
        const MAX_NODES_ASIDE: usize = 3;
        let fits = whole.file.nodes.len() <= MAX_NODES_ASIDE;
        let layout = if fits { SectionLayout::Aside } else { SectionLayout::Main };
        return Some(cluster::section_of_run(layout, whole, style));
    }
    // The steps of a flow have their own bars.
    if has_only_flows(selected) {
        return None;
    }
    let errors = counted_errors(shown);
    if !errors.is_empty() {
        let bars = error_bars(&errors, whole.file.nodes.len() > 1);
        return Some(new_section(SectionLayout::Aside, "error-bars", "Errors", vec![bars]));
    }
    time_parts_section(&[selected], std::slice::from_ref(style))
}

/// The main table of a run: the endpoints of an API, or else reads and writes with their single
/// operations below them.
pub(super) fn operations_table(shown: &ShownRun) -> DocumentTable {
    let ShownRun { whole, selected, measure, percentile, .. } = *shown;
    let columns = list_columns(shown);
    let line = |heading: TableCell, row: &StatsRow| {
        let mut cells = vec![heading];
        cells.extend(columns.iter().map(|column| value_cell(*column, row, measure)));
        cells
    };

    let mut ungrouped =
        Vec::from_iter(selected.by_op.iter().filter(|row| row.issued > 0 || row.rate_per_s > 0.0));
    let mut rows = Vec::new();
    if ungrouped.len() > 1 && has_reads_and_writes(whole, measure) {
        for (kind, _) in OPERATION_KINDS {
            let Some(latency) = selected.summary_of_kind(kind) else { continue };
            let of_kind =
                Vec::from_iter(ungrouped.extract_if(.., |row| selected.kind_of(row) == Some(kind)));
            let heading =
                TableCell::heading(kind_heading(kind), RowKind::Parent { is_open: false });
            rows.push(line(heading, &sum_rows(&of_kind, latency)));
            for row in of_kind {
                rows.push(line(TableCell::heading(name_of(row), RowKind::Child), row));
            }
        }
    }
    let labels = EndpointLabels::new(&[whole]);
    for row in ungrouped {
        let name = name_of(row);
        let heading = if is_api(whole) { TableCell::endpoint(&name, &labels) } else { name.into() };
        rows.push(line(heading, row));
    }

    let mut headers = vec![text_column(if is_api(whole) { "Endpoint" } else { "Operation" })];
    let known_tail = best_tail(&[whole.total.latency(measure)]).map(Percentile::statistic);
    let tail = known_tail.filter(|tail| columns.contains(tail)).unwrap_or(Statistic::Max);
    headers.extend(columns.iter().map(|column| column_header(*column, percentile, tail)));
    let total = (selected.by_op.len() != 1).then(|| line("All".into(), &selected.total));
    DocumentTable { total, ..DocumentTable::new("Operations", headers, rows) }
}

fn name_of(row: &StatsRow) -> String {
    row.op.clone().unwrap_or_default()
}

/// Latencies can't be added up, so `latency` is that of all these rows.
fn sum_rows(rows: &[&StatsRow], latency: &LatencySummary) -> StatsRow {
    StatsRow {
        cluster: *latency,
        missing_failures: rows.iter().find_map(|row| row.missing_failures),
        completed: rows.iter().map(|row| row.completed).sum(),
        rate_per_s: rows.iter().map(|row| row.rate_per_s).sum(),
        outcomes: std::array::from_fn(|index| rows.iter().map(|row| row.outcomes[index]).sum()),
        ..StatsRow::default()
    }
}

/// The whole run decides which columns there are, so that a filter moves none.
fn list_columns(shown: &ShownRun) -> Vec<Statistic> {
    let total = &shown.whole.total;
    let latency = total.latency(shown.measure);
    let mut columns = vec![Statistic::Throughput];
    if latency.count_including_censored() > 0 || total.successes() > 0 {
        columns.extend(latency_columns(latency, shown.percentile));
    }
    if !total.error_count().is_zero() {
        columns.push(Statistic::ERRORS);
    }
    columns
}

/// Other tools' files may lack some statistics, which the nearest ones then replace.
fn latency_columns(latency: &LatencySummary, chosen: Percentile) -> Vec<Statistic> {
    let mut columns = Vec::new();
    if !latency.has_percentile(chosen) && latency.has_mean() {
        columns.push(Statistic::Mean);
    }
    for percentile in Percentile::ALL {
        let replaces_p95 =
            percentile == Percentile::P90 && !latency.has_percentile(Percentile::P95);
        let is_wanted =
            MAIN_PERCENTILES.contains(&percentile) || replaces_p95 || percentile == chosen;
        if is_wanted && latency.has_percentile(percentile) {
            columns.push(percentile.statistic());
        }
    }
    if latency.has_max() {
        columns.push(Statistic::Max);
    }
    columns
}

/// A phone has room for one `tail` besides the median and the chosen percentile.
fn column_header(column: Statistic, chosen: Percentile, tail: Statistic) -> ColumnHeader {
    let is_spare = match column {
        _ if column == tail => false,
        Statistic::Max => true,
        Statistic::Percentile(_) => ![Statistic::P50, chosen.statistic()].contains(&column),
        _ => false,
    };
    number_column(&column_heading(column))
        .with_unit(if column.is_latency() { "ms" } else { "" })
        .with_hide_priority(is_spare.into())
}

/// Without seconds, the board has the percentile curves.
pub(super) fn has_distribution(run: &RunView) -> bool {
    !run.histograms.is_empty() || !run.seconds.is_empty() && !run.cluster_curves.is_empty()
}

pub(super) fn distribution_sections(shown: &ShownRun, filters: RunFilters) -> Vec<Section> {
    let ShownRun { whole, selected, measure, .. } = *shown;
    if !whole.file.sample.is_empty() {
        let curves = chart_block(
            TAB_CHART_HEIGHT,
            run_percentile_chart(selected, measure, CurveGrouping::Operation),
        );
        let mut sections = super::requests::request_sections(shown, filters);
        sections.push(new_section(Main, "distribution", "Distribution", vec![curves]));
        return sections;
    }
    let mut plots = Vec::from_iter(
        distribution_kinds(&[selected]).into_iter().map(|kind| latency_histogram(selected, kind)),
    );
    plots.extend(
        (!whole.seconds.is_empty())
            .then(|| run_percentile_chart(selected, measure, CurveGrouping::Operation)),
    );
    let heat_map = latency_heatmap(whole, shown.timeline_marks());
    let heat_map = charts_block(TAB_CHART_HEIGHT, ChartSync::Time, vec![heat_map]);
    let slowest = (!heat_map.is_empty()).then_some(Block::Control(PageControl::SlowestAtCursor));
    vec![
        new_section(
            Main,
            "distribution",
            "Distribution",
            vec![charts_block(TAB_CHART_HEIGHT, ChartSync::None, plots)],
        ),
        new_section(Main, "heat-map", "Heat map", [heat_map].into_iter().chain(slowest).collect())
            .ignoring_selection(),
    ]
}

/// Where the load went, and what it was.
pub(in crate::document) fn context_facts(run: &RunView) -> Vec<Fact> {
    let host = only_host(run).map(|host| Fact::new(FactKind::Host, host));
    host.into_iter().chain(run_setup_facts(run)).collect()
}

/// The host of all nodes. `None` if there are several, or the cluster is simulated.
fn only_host(run: &RunView) -> Option<String> {
    let urls = run.file.nodes.iter().filter_map(|node| BaseUrl::parse(&node.url).ok());
    let mut hosts = urls.map(|url| url.host().to_owned());
    let first = hosts.next().filter(|_| !run.is_simulated())?;
    hosts.all(|host| host == first).then_some(first)
}

/// Without those that the name states, since generated names consist of facts.
pub(in crate::document) fn facts_beside_name(run: &RunView) -> Vec<String> {
    let is_new = |fact: &Fact| !is_part_of_name(&fact.text, &run.file.name);
    context_facts(run).into_iter().filter(is_new).map(|fact| fact.text).collect()
}

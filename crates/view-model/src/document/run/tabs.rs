//! The tabs of a run besides its summary.

use fwit_analysis::run::view::{NodeRecord, RunView};
use fwit_quantities::units::format_three_significant_digits;

use super::{ShownRun, status};
use crate::charts::{self, CurveGrouping, TimelineMarks};
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::table::table_row;
use crate::document::{
    Block, ChartSync, DocumentTable, PageControl, RunFilters, Section, TAB_CHART_HEIGHT,
    chart_block, charts_block, events, hint_block, latency_groups, new_section, number_column,
    plan_json_block, request_errors, requests, text_block, text_column, traffic,
};
use crate::run::table_cells::role_and_timing_header_labels;
use crate::run::{import_source, latency_breakdown, server_metrics, simulated};
use crate::statistical_methods;

/// A connection limit of at least this value is shown as unlimited.
const UNLIMITED_CONNECTIONS: u32 = 1_000_000;

/// Without seconds, the board has the percentile curves.
pub(super) fn has_distribution(run: &RunView) -> bool {
    !run.histograms.is_empty() || !run.seconds.is_empty() && !run.cluster_curves.is_empty()
}

pub(super) fn distribution_sections(shown: &ShownRun) -> Vec<Section> {
    let ShownRun { whole, selected, measure, .. } = *shown;
    let mut plots = vec![charts::latency_histogram(selected)];
    plots.extend(
        (!whole.seconds.is_empty())
            .then(|| charts::run_percentile_chart(selected, measure, CurveGrouping::Operation)),
    );
    let heat_map =
        charts_block(TAB_CHART_HEIGHT, ChartSync::Time, vec![charts::latency_heatmap(whole)]);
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

pub(super) fn node_sections(shown: &ShownRun) -> Vec<Section> {
    let ShownRun { whole, selected, selection, measure, style, .. } = shown;
    let styles = std::slice::from_ref(style);
    let mut by_node = requests::by_node_blocks(whole, *measure);
    by_node.extend((whole.file.nodes.len() > 1).then(|| {
        chart_block(
            TAB_CHART_HEIGHT,
            charts::run_percentile_chart(whole, *measure, CurveGrouping::Node),
        )
    }));
    vec![
        new_section(
            Main,
            "traffic",
            "Traffic",
            traffic::traffic_blocks(&[selected], &[whole], styles, selection),
        ),
        new_section(
            Main,
            "entities",
            "Clients",
            vec![traffic::clients_block(&[whole], styles, selection)],
        ),
        new_section(
            Main,
            "struggling-clients",
            super::clients::HEADING,
            super::clients::struggling_client_blocks(whole),
        )
        .in_text_if(true)
        .ignoring_selection(),
        new_section(Main, "vitals", "Reported by the nodes", vec![server_metrics_block(whole)]),
        new_section(Folded, "node-states", "Nodes", status::node_status_blocks(whole, false))
            .in_text_if(true)
            .ignoring_selection(),
        new_section(Folded, "nodes-asked", "Latency by node", by_node).ignoring_selection(),
        new_section(Folded, "camps", "Latency groups", latency_groups::run_group_blocks(whole))
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
        new_section(Folded, "nodes", "Addresses and connections", vec![connections_table(whole)]),
    ]
}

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
    let operations = requests::by_operation_blocks(run, filters);
    let has_errors = !run.file.errors.is_empty();
    let errors_layout = if has_errors { Titled } else { Folded };
    let errors = request_errors::error_blocks(run, filters);
    let slowest = requests::slowest_request_blocks(run, filters);
    let events_heading = if run.file.plan.has_leader() { "Leader and events" } else { "Events" };
    vec![
        new_section(Folded, "operations", "By operation", operations).in_text_if(true),
        new_section(Folded, "correctness", "Correctness", events::correctness_blocks(run))
            .in_text_if(true),
        new_section(errors_layout, "errors", "Errors", errors).in_text_if(has_errors),
        new_section(Folded, "slowest", "Slowest requests", slowest)
            .in_text_if(true)
            .ignoring_selection(),
        new_section(Folded, "events", events_heading, events::cluster_event_blocks(run))
            .in_text_if(!run.event_impacts.is_empty()),
        new_section(Folded, "checks", "Checks and timing", check_blocks(run)).in_text_if(true),
    ]
}

/// What was measured besides latencies and errors.
fn measurement_sections(shown: &ShownRun) -> Vec<Section> {
    let run = shown.whole;
    let parts = latency_breakdown_blocks(shown.selected);
    let bytes = requests::bytes_transferred_blocks(run);
    vec![
        new_section(Folded, "parts", "Where the time goes", parts),
        new_section(Folded, "bytes", "Bytes sent and received", bytes).ignoring_selection(),
        new_section(Folded, "time", "Concurrency", vec![concurrency_block(run)])
            .ignoring_selection(),
        new_section(Folded, "subscribers", "Subscribers", events::subscriber_blocks(run)),
        new_section(Folded, "browsers", "Browsers", events::browser_blocks(run)),
    ]
}

/// Where the run comes from.
fn origin_sections(run: &RunView) -> Vec<Section> {
    let missing = import_source::unavailable_views(run).into_iter();
    let missing = Block::Facts(missing.map(|(view, reason)| (view.into(), reason)).collect());
    vec![
        new_section(Folded, "source", "About this file", import_source_blocks(run))
            .in_text_if(true),
        new_section(Folded, "missing", "What this file can't show", vec![missing]),
        new_section(Folded, "environment", "Environment", vec![environment_block(run)]),
        new_section(Folded, "plan", "Plan", plan_blocks(run)),
    ]
}

fn check_blocks(run: &RunView) -> Vec<Block> {
    let health = run.file.source.is_none().then(|| status::health_note(run));
    status::checks_summary_note(&run.file.checks).into_iter().chain(health).collect()
}

fn environment_block(run: &RunView) -> Block {
    let RunView { file, .. } = run;
    let mut facts = vec![("id".into(), file.id.clone())];
    facts.extend(
        import_source::has_start_time(&file.started_at)
            .then(|| ("started".into(), file.started_at.clone())),
    );
    let is_of_browser = file.source.is_none() && !run.is_simulated() && !run.is_native();
    facts.extend(is_of_browser.then(|| {
        let text = "A browser sends GETs with “Cache-Control: no-cache”, which may bypass a server's cache.";
        ("caching".to_string(), text.to_string())
    }));
    facts.extend(simulated::relevant_health_facts(run).into_iter().chain(file.environment.clone()));
    Block::Facts(facts)
}

fn concurrency_block(run: &RunView) -> Block {
    let seconds = charts::without_partial_last_second(run);
    // A link may keep it only for seconds without a success.
    let is_known = seconds
        .iter()
        .any(|s| s.in_flight > 0.0 && (s.successes > 0 || run.file.left_out.is_empty()));
    let chart = is_known.then(|| charts::concurrency_chart(seconds, TimelineMarks::from_run(run)));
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

fn connections_table(run: &RunView) -> Block {
    let heads = ["node", "address", "role", "HTTP version", "timing header"].map(text_column);
    let more =
        [number_column("in flight"), number_column("connections"), text_column("extra addresses")];
    let node = |node: &NodeRecord| {
        let (role, timing) = role_and_timing_header_labels(node);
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

fn server_metrics_block(run: &RunView) -> Block {
    let charts = server_metrics::ServerMetric::ALL.into_iter().map(|vital| {
        server_metrics::server_metric_chart(
            run.file.vitals.as_ref(),
            TimelineMarks::from_run(run),
            vital,
        )
    });
    charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts.collect())
}

fn import_source_blocks(run: &RunView) -> Vec<Block> {
    let Some(file) = &run.file.source else { return Vec::new() };
    let facts = import_source::source_badges(file)
        .into_iter()
        .map(|badge| (badge.text, badge.explanation.into()));
    vec![
        text_block(import_source::describe_latency_definition(file)),
        Block::Facts(facts.collect()),
    ]
}

fn plan_blocks(run: &RunView) -> Vec<Block> {
    if run.file.source.is_some() {
        return Vec::new();
    }
    vec![plan_json_block(&run.file.plan)]
}

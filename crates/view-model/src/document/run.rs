//! Builds the document of a run, which may be an fwit run, an imported run or a capacity search.

use fwit_analysis::run::view::{Measure, NodeRecord, RunView};
use fwit_plan::plan::validate_plan;
use fwit_quantities::units::format_three_significant_digits;

use super::RunFilters;
use super::table::table_row;
use super::{
    Block, ChartSync, Document, DocumentTable, PageControl, TextStyle, chart_block, charts_block,
    combined_note_block, events, hint_block, latency_groups, lead, new_section, number_column,
    plan_json_block, requests, text_block, text_column,
};
use super::{MAIN_CHART_HEIGHT, annotated_charts_block};
use crate::charts::distributions::comparison_client_chart;
use crate::charts::over_time::{ChartedRun, latency_over_time, throughput_over_time};
use crate::charts::{self, CurveGrouping, TimelineMarks};
use crate::comparison::compared_runs::RunStyle;
use crate::document::Selector;
use crate::page::view_state::ResultTab;
use crate::run::selection::{NODES_IGNORED_NOTE, selection_label};
use crate::run::table_cells::role_and_timing_header_labels;
use crate::run::verdict::run_verdict;
use crate::run::{
    capacity, checks, contradiction, import_source, latency_breakdown, messages, rolling,
    server_metrics, simulated,
};
use crate::statistical_methods;
use crate::tone::ColorTone;
use fwit_analysis::run::view::Percentile;

/// A connection limit of at least this value is shown as unlimited.
const UNLIMITED_CONNECTIONS: u32 = 1_000_000;

pub fn run_document(run: &RunView, filters: RunFilters) -> Document {
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    let part = filters.selection.map_or(run, |part| &part.run);
    let facts =
        simulated::relevant_health_facts(run).into_iter().chain(run.file.environment.clone());
    let facts =
        Block::Facts([("id".into(), run.file.id.clone())].into_iter().chain(facts).collect());
    let missing = import_source::unavailable_views(run)
        .into_iter()
        .map(|(view, reason)| (view.into(), reason));
    let omitted = (!run.file.left_out.is_empty()).then(|| {
        ("Link".into(), crate::page::share_link_messages::omitted_data_message(&run.file.left_out))
    });
    let missing = Block::Facts(missing.chain(omitted).collect());
    let sections = vec![
        new_section(
            ResultTab::Operations,
            "correctness",
            "Correctness",
            events::correctness_blocks(run),
        )
        .with_shown_in_text_reports(true),
        new_section(
            ResultTab::Operations,
            "operations",
            "By operation",
            requests::by_operation_blocks(run, filters),
        )
        .with_shown_in_text_reports(true),
        new_section(
            ResultTab::Operations,
            "slowest",
            "Slowest requests",
            requests::slowest_request_blocks(run, filters),
        )
        .with_shown_in_text_reports(true)
        .ignoring_selection(),
        new_section(
            ResultTab::Operations,
            "parts",
            "Where the time goes",
            latency_breakdown_blocks(part),
        ),
        new_section(
            ResultTab::Operations,
            "bytes",
            "Bytes sent and received",
            requests::bytes_transferred_blocks(run),
        )
        .ignoring_selection(),
        new_section(
            ResultTab::Nodes,
            "nodes-asked",
            "By node",
            [lead::node_status_blocks(run, false), requests::by_node_blocks(run, measure)].concat(),
        )
        .ignoring_selection(),
        new_section(
            ResultTab::Nodes,
            "nodes",
            "Addresses and connections",
            vec![connections_table(run)],
        ),
        new_section(
            ResultTab::Nodes,
            "vitals",
            "Reported by the nodes",
            vec![server_metrics_block(run)],
        ),
        new_section(
            ResultTab::Clients,
            "camps",
            "Latency groups",
            latency_groups::run_group_blocks(run),
        )
        .with_method(statistical_methods::GROUPS)
        .ignoring_selection(),
        new_section(ResultTab::Clients, "entities", "Clients", client_blocks(run))
            .ignoring_selection(),
        new_section(ResultTab::Errors, "errors", "Errors", requests::error_blocks(run, filters))
            .with_shown_in_text_reports(!run.file.errors.is_empty()),
        new_section(
            ResultTab::Events,
            "events",
            if run.file.plan.has_leader() { "Leader and events" } else { "Events" },
            events::cluster_event_blocks(run),
        )
        .with_shown_in_text_reports(!run.event_impacts.is_empty()),
        new_section(
            ResultTab::Events,
            "subscribers",
            "Subscribers",
            events::subscriber_blocks(run),
        ),
        new_section(ResultTab::Events, "browsers", "Browsers", events::browser_blocks(run)),
        new_section(
            ResultTab::Charts,
            "distribution",
            "Distribution",
            distribution_blocks(part, measure),
        ),
        new_section(ResultTab::Charts, "time", "By second", vec![time_series_block(run, measure)])
            .ignoring_selection(),
        new_section(ResultTab::Details, "source", "About this file", import_source_blocks(run))
            .with_shown_in_text_reports(true),
        new_section(ResultTab::Details, "missing", "What this file can't show", vec![missing]),
        new_section(ResultTab::Details, "environment", "Environment", vec![facts]),
        new_section(ResultTab::Details, "plan", "Plan", plan_blocks(run))
            .with_shown_in_text_reports(true),
    ];
    let mut document = first_screen_document(run, filters);
    let (_, other_notes) = lead::split_warnings(lead::status_notes(run));
    let after_tiles = document
        .lead
        .iter()
        .position(|block| matches!(block, Block::Tiles(_)))
        .map_or(0, |index| index + 1);
    document.lead.insert(after_tiles, traffic_and_clients_block(run, filters));
    document.lead.extend(
        lead::node_status_blocks(run, false)
            .iter()
            .map(|block| Block::ChartText(block.to_label_value_pairs())),
    );
    document.lead.extend(other_notes);
    document.with_sections(sections)
}

/// The document up to its key metrics, without sections.
pub fn first_screen_document(run: &RunView, filters: RunFilters) -> Document {
    let lead = first_screen_blocks(run, filters);
    let mut facts = messages::run_setup_facts(run);
    facts.extend(
        filters.selection.map(|part| format!("filter: {}", selection_label(&part.selection))),
    );
    Document::new(&run.file.name, facts, &run.file.started_at, lead)
        .with_time_range(filters.selection.and_then(|part| part.selection.seconds))
}

/// The first sentence of the document.
pub fn run_headline(run: &RunView) -> String {
    failed_check_headline(run).unwrap_or_else(|| run_verdict(run).headline)
}

/// The verdict of a rolling fault names the failed check itself.
fn failed_check_headline(run: &RunView) -> Option<String> {
    checks::failed_check_headline(&run.file.checks)
        .filter(|_| rolling::describe_rolling_fault(run).is_none())
}

fn first_screen_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    let selection = filters.selection;
    let verdict = run_verdict(run);
    let checked = run.file.verification.as_ref();
    let problem = failed_check_headline(run);
    let has_no_problem = problem.is_none();
    let (first, second) = match problem {
        Some(problem_text) => {
            let first =
                checked.and_then(|checked| checked.linearizable.as_ref()?.contradictions.first());
            (
                problem_text,
                Some(first.map_or(verdict.headline, contradiction::describe_contradiction)),
            )
        }
        None => (verdict.headline, verdict.cause),
    };
    let mut blocks = lead::browser_limit_blocks(&[run]);
    blocks.push(Block::Text(TextStyle::Verdict, first));
    blocks.extend(second.map(|text| Block::Text(TextStyle::Lead, text)));
    blocks.extend(rolling::rolling_table(run));
    let mut notes = lead::status_notes(run);
    let import_warnings = run.file.source.iter().flat_map(|source| &source.warnings);
    notes.extend(combined_note_block(
        ColorTone::Warn,
        &import_warnings.chain(&run.warnings).cloned().collect::<Vec<_>>(),
    ));
    blocks.extend(lead::split_warnings(notes).0);
    blocks.push(Block::Control(PageControl::ImporterChoice));
    blocks.extend(
        run.file
            .capacity
            .as_ref()
            .map(|found| chart_block(300.0, capacity::latency_by_rate_chart(found))),
    );
    blocks.push(Block::Control(PageControl::Filter));
    let selected = selection.map_or(run, |selection| &selection.run);
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    if run.seconds.is_empty() {
        let chart = charts::run_percentile_chart(selected, measure, CurveGrouping::Operation);
        blocks.push(chart_block(MAIN_CHART_HEIGHT, chart));
    } else {
        let runs = [ChartedRun { whole: run, selected, style: None, origin_s: 0 }];
        let latency =
            latency_over_time(&runs, measure, filters.percentile.unwrap_or(Percentile::P50));
        let charts = vec![latency, throughput_over_time(&runs)];
        blocks.push(annotated_charts_block(MAIN_CHART_HEIGHT, ChartSync::Time, charts));
    }
    let at_capacity = run
        .file
        .capacity
        .as_ref()
        .filter(|_| selection.is_none())
        .and_then(lead::capacity_metric_tiles);
    blocks.push(at_capacity.unwrap_or_else(|| lead::key_metric_tiles(selected)));
    let ignores_nodes =
        selection.is_some_and(|s| s.selection.seconds.is_some() && !s.selection.nodes.is_empty());
    blocks.extend(ignores_nodes.then(|| hint_block(NODES_IGNORED_NOTE)));
    blocks.push(Block::Control(PageControl::SlowestAtCursor));
    blocks.extend(
        (verdict.suggests_near_reads && has_no_problem)
            .then_some(Block::Control(PageControl::NearReads)),
    );
    blocks
}

pub(super) fn latency_breakdown_blocks(run: &RunView) -> Vec<Block> {
    match &run.total.parts {
        _ if run.file.source.is_some() || run.total.successes() == 0 => Vec::new(),
        None => vec![hint_block("The file does not have the parts of these response times.")],
        Some(total) => vec![
            text_block(
                latency_breakdown::describe_largest_overhead(total, run.is_browser_run())
                    .unwrap_or_default(),
            ),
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
    let known = run.file.vitals.iter().flat_map(server_metrics::reported_server_metrics);
    let charts = known.map(|vital| {
        server_metrics::server_metric_chart(
            run.file.vitals.as_ref(),
            TimelineMarks::from_run(run),
            vital,
        )
    });
    charts_block(200.0, ChartSync::Time, charts.collect())
}

fn client_blocks(run: &RunView) -> Vec<Block> {
    if run.clients.is_empty() {
        return Vec::new();
    }
    let color = if run.latency_groups.has_multiple_groups() { "latency group" } else { "node" };
    vec![
        hint_block(format!(
            "A dot is one client’s mean for an operation. Its colour shows its {color}."
        )),
        charts_block(480.0, ChartSync::None, vec![charts::client_strip_chart(run)]),
    ]
}

fn distribution_blocks(run: &RunView, measure: Measure) -> Vec<Block> {
    let mut curves = vec![charts::run_percentile_chart(run, measure, CurveGrouping::Operation)];
    curves.extend(
        (run.file.nodes.len() > 1)
            .then(|| charts::run_percentile_chart(run, measure, CurveGrouping::Node)),
    );
    let histogram = |op: Option<&str>| {
        (
            op.unwrap_or("all operations").into(),
            vec![chart_block(260.0, charts::latency_histogram(run, op))],
        )
    };
    let histograms = run.histograms.iter().map(|h| histogram(h.op.as_deref())).collect();
    vec![
        charts_block(320.0, ChartSync::None, curves),
        Block::Alternatives(Selector::Menu("Operation"), histograms),
    ]
}

fn time_series_block(run: &RunView, measure: Measure) -> Block {
    let (seconds, marks) = (charts::without_partial_last_second(run), TimelineMarks::from_run(run));
    let mut list = vec![charts::latency_heatmap(run), charts::p50_by_operation_chart(run, measure)];
    let is_fixed_rate = run.file.plan.load.is_open();
    list.extend(is_fixed_rate.then(|| charts::planned_rate_chart(seconds, marks)));
    // A link may keep it only for seconds without a success.
    let has_concurrency = seconds
        .iter()
        .any(|s| s.in_flight > 0.0 && (s.successes > 0 || run.file.left_out.is_empty()));
    list.extend(has_concurrency.then(|| charts::concurrency_chart(seconds, marks)));
    list.push(charts::littles_law_chart(seconds, marks));
    charts_block(260.0, ChartSync::Time, list)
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
    let description = validate_plan(&run.file.plan).map(|plan| messages::describe_plan(&plan));
    vec![text_block(description.unwrap_or_default()), plan_json_block(&run.file.plan)]
}

fn traffic_and_clients_block(run: &RunView, filters: RunFilters) -> Block {
    let (part, selection) = filters
        .selection
        .map_or((run, Default::default()), |part| (&part.run, part.selection.clone()));
    let mut block = super::traffic::traffic_block(&[part], &[run], &[], &selection);
    if let Block::Charts(panels) = &mut block
        && let Some(first) = panels.first().cloned()
    {
        let (chart, rows) = comparison_client_chart(
            &[run],
            &[RunStyle { name: "clients".into(), ..RunStyle::default_for_index(0) }],
            &selection,
        );
        panels.extend((rows > 0).then(|| super::ChartPanel {
            chart: chart.map_err(|error| error.to_string()),
            ..first
        }));
    }
    block
}

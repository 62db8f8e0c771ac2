//! The tab Details of a run.

use fwit_analysis::run::view::RunView;

use super::health::health_note;
use super::origin::origin_sections;
use super::{ShownRun, status};
use crate::charts::concurrency::concurrency_chart;
use crate::charts::time_series::without_partial_last_second;
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::by_operation::by_operation_blocks;
use crate::document::bytes::bytes_transferred_blocks;
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::correctness::correctness_blocks;
use crate::document::event_delivery::subscriber_blocks;
use crate::document::load_generators::browser_blocks;
use crate::document::section::new_section;
use crate::document::slowest::slowest_request_blocks;
use crate::document::{
    Block, ChartSync, PageControl, RunFilters, Section, charts_block, events, hint_block,
    request_errors,
};
use crate::run::latency_breakdown;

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
    let errors = request_errors::error_blocks(run, filters);
    let slowest = slowest_request_blocks(run, filters);
    let events_heading = if run.file.plan.has_leader() { "Leader and events" } else { "Events" };
    vec![
        new_section(Folded, "operations", "By operation", operations).in_text_if(true),
        new_section(Folded, "correctness", "Correctness", correctness_blocks(run)).in_text_if(true),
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
    let concurrency = concurrency_block(run, shown.timeline_marks());
    let bytes = bytes_transferred_blocks(run);
    vec![
        new_section(Folded, "parts", "Where the time goes", parts),
        new_section(Folded, "bytes", "Bytes sent and received", bytes).ignoring_selection(),
        new_section(Folded, "time", "Concurrency", vec![concurrency]).ignoring_selection(),
        new_section(Folded, "subscribers", "Subscribers", subscriber_blocks(run)),
        new_section(Folded, "browsers", "Browsers", browser_blocks(run)),
    ]
}

fn check_blocks(run: &RunView) -> Vec<Block> {
    let health = run.file.source.is_none().then(|| health_note(run));
    status::checks_summary_note(&run.file.checks).into_iter().chain(health).collect()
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

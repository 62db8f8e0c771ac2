//! The tabs of a run in progress besides its summary.

use fwit_analysis::run::view::{LiveSnapshot, Measure};

use super::LiveInput;
use crate::charts::concurrency::concurrency_chart;
use crate::charts::errors::errors_by_kind_chart;
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::error_messages::error_messages_table;
use crate::document::run::details_tab::latency_breakdown_blocks;
use crate::document::run::node_strip::node_status_blocks;
use crate::document::run::status;
use crate::document::section::new_section;
use crate::document::stats_table::latency_table;
use crate::document::{Block, ChartSync, Section, charts_block, hint_block, text_block, traffic};
use crate::number_format::{format_count_with_noun, format_elapsed};
use crate::run::leadership::describe_leadership;

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;

pub(super) fn node_sections(LiveInput { live, previous, style, .. }: LiveInput) -> Vec<Section> {
    let is_starting = (live.elapsed_us as f64) < 1e3 * live.view.file.plan.load.timeout_ms;
    let mut nodes = node_status_blocks(&live.view, is_starting);
    nodes.push(
        latency_table(&live.view, &["node"], &live.view.by_node, Measure::Cluster).into_block(),
    );
    vec![
        new_section(
            Main,
            "traffic",
            "Traffic",
            Vec::from_iter(traffic::live_traffic_block(live, previous, style)),
        ),
        new_section(
            if live.view.file.nodes.len() > 1 { Folded } else { Main },
            "nodes",
            "Latency by node",
            nodes,
        ),
    ]
}

pub(super) fn detail_sections(LiveInput { live, seconds, .. }: LiveInput) -> Vec<Section> {
    let run = &live.view;
    let marks = TimelineMarks::from_live_run(&live.view);
    let list = [concurrency_chart, errors_by_kind_chart];
    let charts = charts_block(
        TAB_CHART_HEIGHT,
        ChartSync::Time,
        list.map(|chart| chart(seconds, marks)).into(),
    );
    let events_heading = if run.file.plan.has_leader() { "Leader and events" } else { "Events" };
    vec![
        new_section(
            Titled,
            "errors",
            "Errors",
            vec![error_messages_table(&Vec::from_iter(&run.file.errors), 0)],
        ),
        new_section(Titled, "events", events_heading, timeline_and_subscriber_blocks(live)),
        new_section(
            Titled,
            "checks",
            "Checks so far",
            Vec::from_iter(status::checks_summary_note(&run.file.checks)),
        ),
        new_section(Main, "time", "By second", vec![charts]),
        new_section(Folded, "parts", "Where the time goes", latency_breakdown_blocks(run)),
    ]
}

fn timeline_and_subscriber_blocks(live: &LiveSnapshot) -> Vec<Block> {
    let leaders = live.view.file.leadership.iter().flat_map(describe_leadership).map(text_block);
    let latest = live.view.file.timeline.iter().rev().take(MAX_LISTED_EVENTS);
    let latest = latest.map(|event| (format_elapsed(event.at_s), event.description.clone()));
    let received =
        format!("Subscribers received {}.", format_count_with_noun(live.events_received, "event"));
    let received = (live.events_received > 0).then(|| hint_block(received));
    leaders.chain([Block::Facts(latest.collect())]).chain(received).collect()
}

//! Builds the document of a run in progress.

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, Measure, PerSecondView};

use super::{
    Block, ChartSync, Document, PageControl, TextStyle, charts_block, hint_block, lead,
    new_section, note_block, requests, run, text_block,
};
use crate::charts::{self, TimelineMarks};
use crate::number_format::format_count_with_noun;
use crate::page::view_state::ResultTab;
use crate::run::{capacity, event_descriptions, request_errors};
use crate::tone::ColorTone;

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;
/// At this average throughput or more, a second without a successful request counts as an outage.
const OUTAGE_MIN_RATE_PER_S: f64 = 10.0;

/// `seconds` contains every second so far, and `total_s` is the planned duration including the
/// warm-up. Charts are built only for the open tab, because drawing takes CPU time away from the
/// load generator.
pub fn live_document(
    live: &LiveSnapshot,
    seconds: &[PerSecondView],
    total_s: f64,
    open_tab: ResultTab,
) -> Document {
    let marks = TimelineMarks::from_run(&live.view);
    let search = live
        .view
        .file
        .capacity
        .as_ref()
        .map(|found| capacity::capacity_search_progress_message(found, live.target_load));
    // The chart comes before blocks that may appear later, so that it never moves.
    let mut blocks = vec![
        Block::Text(TextStyle::Verdict, search.unwrap_or_default()),
        live_metric_tiles(live, seconds.last()),
        charts_block(
            320.0,
            ChartSync::Time,
            vec![charts::live_latency_chart(seconds, marks, total_s)],
        ),
        Block::Control(PageControl::Load),
    ];
    if matches!(live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        blocks.extend(lead::status_notes(&live.view));
    } else {
        blocks.extend(
            live.view.headlines.iter().map(|line| note_block(ColorTone::Bad, line, Vec::new())),
        );
        blocks.push(note_block(
            ColorTone::Plain,
            "The warm-up is not part of the result.",
            Vec::new(),
        ));
    }
    blocks.extend(lead::node_status_blocks(
        &live.view,
        (live.elapsed_us as f64) < 1e3 * live.view.file.plan.load.timeout_ms,
    ));
    let table =
        |by, rows| requests::latency_table(&live.view, &[by], rows, Measure::Cluster).into_block();
    let mut nodes = vec![table("node", &live.view.by_node)];
    let sticky_clients =
        live.clients_by_sticky_node.iter().filter(|(_, n)| *n > 0 && live.view.is_sticky());
    nodes.extend(
        sticky_clients.map(|(node, n)| hint_block(format!("Clients that stick to {node}: {n}."))),
    );
    let errors = match live.view.file.errors.iter().collect::<Vec<_>>() {
        groups if groups.is_empty() => hint_block("None so far."),
        groups => requests::error_messages_table(&groups),
    };
    let mut charts = vec![hint_block("One point per second.")];
    if matches!(open_tab, ResultTab::Charts | ResultTab::All) {
        let list = [
            charts::throughput_chart,
            charts::concurrency_chart,
            request_errors::errors_by_kind_chart,
        ];
        charts.push(charts_block(
            220.0,
            ChartSync::Time,
            list.map(|chart| chart(seconds, marks)).into(),
        ));
    }
    Document::new(&live.view.file.name, Vec::new(), "", blocks).with_sections(vec![
        new_section(
            ResultTab::Operations,
            "operations",
            "Operations",
            vec![table("operation", &live.view.by_op)],
        ),
        new_section(
            ResultTab::Operations,
            "parts",
            "Where the time goes",
            run::latency_breakdown_blocks(&live.view),
        ),
        new_section(ResultTab::Nodes, "nodes", "Nodes", nodes),
        new_section(ResultTab::Errors, "errors", "Errors", vec![errors]),
        new_section(
            ResultTab::Events,
            "events",
            "Leader and events",
            timeline_and_subscriber_blocks(live),
        ),
        new_section(ResultTab::Charts, "time", "By second", charts),
    ])
}

/// The key metrics cover the whole run so far, so the last second is added to show an outage
/// immediately.
fn live_metric_tiles(live: &LiveSnapshot, last: Option<&PerSecondView>) -> Block {
    let mut block = lead::key_metric_tiles(&live.view);
    if let (Block::Tiles(tiles), Some(last)) =
        (&mut block, last.filter(|_| live.phase != LiveRunPhase::Draining))
        && let Some(throughput) = tiles.first_mut()
    {
        let pending = u64::from(live.in_flight + live.waiting);
        if last.successes == 0 && pending > 0 && live.view.total.rate_per_s >= OUTAGE_MIN_RATE_PER_S
        {
            throughput.note =
                format!("now none: {} open", format_count_with_noun(pending, "request"));
            throughput.tone = ColorTone::Bad;
        } else {
            throughput.note += &format!(", now {}/s", last.successes);
        }
    }
    block
}

fn timeline_and_subscriber_blocks(live: &LiveSnapshot) -> Vec<Block> {
    let leaders = live
        .view
        .file
        .leadership
        .iter()
        .flat_map(event_descriptions::describe_leadership)
        .map(text_block);
    let latest = live.view.file.timeline.iter().rev().take(MAX_LISTED_EVENTS);
    let latest = latest
        .map(|event| (event_descriptions::format_elapsed(event.at_s), event.description.clone()));
    let received =
        format!("Subscribers received {}.", format_count_with_noun(live.events_received, "event"));
    leaders.chain([Block::Facts(latest.collect()), hint_block(received)]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shows_outage_in_its_first_second() {
        let view = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        let live = LiveSnapshot {
            view,
            phase: LiveRunPhase::Measuring,
            in_flight: 6,
            waiting: 44,
            ..LiveSnapshot::default()
        };
        let throughput = |successes| {
            live_metric_tiles(&live, Some(&PerSecondView { successes, ..PerSecondView::default() }))
                .to_label_value_pairs()[0]
                .1
                .clone()
        };
        assert!(throughput(90).ends_with("now 90/s)"), "{}", throughput(90));
        assert!(throughput(0).ends_with("(now none: 50 requests open)"), "{}", throughput(0));
    }
}

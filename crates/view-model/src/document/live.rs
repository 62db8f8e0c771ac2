//! Builds the document of a run in progress.

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, Measure, PerSecondView};

use super::{
    Block, ChartSync, Document, PageControl, TextStyle, charts_block, hint_block, lead,
    new_section, note_block, requests, run, text_block,
};
use super::{MAIN_CHART_HEIGHT, MetricTile};
use crate::charts::{self, TimelineMarks};
use crate::number_format::format_count_with_noun;
use crate::number_format::{format_integer, format_ms, percentile_cell};
use crate::page::view_state::ResultTab;
use crate::run::table_cells::format_non_error_outcomes;
use crate::run::{capacity, event_descriptions, request_errors};
use crate::tone::ColorTone;
use fwit_analysis::run::view::Percentile;
use fwit_quantities::units::format_three_significant_digits;

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;
/// Seconds without a success are shown as an outage once this many requests are missing, judging by
/// the [`USUAL_RATE_SECONDS`] before them.
const MIN_MISSING_REQUESTS: f64 = 10.0;
const USUAL_RATE_SECONDS: usize = 10;

/// `seconds` contains every second so far, and `total_s` is the planned duration including the
/// warm-up. Charts are built only for the open tab, because drawing takes CPU time away from the
/// load generator.
pub fn live_document(
    live: &LiveSnapshot,
    previous: &LiveSnapshot,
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
    let none = [PerSecondView::default()];
    let drawn = if seconds.is_empty() { &none } else { seconds };
    let main_charts = vec![
        charts::live_latency_chart(drawn, marks, total_s),
        charts::live_throughput_chart(drawn, marks, total_s),
    ];
    // The charts come before blocks that may appear later, so that they never move.
    let mut blocks = vec![
        Block::Text(TextStyle::Verdict, search.unwrap_or_default()),
        live_metric_tiles(live, seconds),
        charts_block(MAIN_CHART_HEIGHT, ChartSync::Time, main_charts),
        super::traffic::live_traffic_block(live, previous),
        Block::Control(PageControl::Load),
    ];
    if matches!(live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        let (warnings, others) = lead::split_warnings(lead::status_notes(&live.view));
        blocks.extend(warnings.into_iter().chain(others));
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
    let table =
        |by, rows| requests::latency_table(&live.view, &[by], rows, Measure::Cluster).into_block();
    let mut nodes = lead::node_status_blocks(
        &live.view,
        (live.elapsed_us as f64) < 1e3 * live.view.file.plan.load.timeout_ms,
    );
    nodes.push(table("node", &live.view.by_node));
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
    if open_tab == ResultTab::Charts {
        let list = [charts::concurrency_chart, request_errors::errors_by_kind_chart];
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
            if live.view.file.plan.has_leader() { "Leader and events" } else { "Events" },
            timeline_and_subscriber_blocks(live),
        ),
        new_section(ResultTab::Charts, "time", "By second", charts),
    ])
}

/// The last second in large type, and the whole run so far below it.
fn live_metric_tiles(live: &LiveSnapshot, seconds: &[PerSecondView]) -> Block {
    let total = &live.view.total;
    let Some(now) = seconds.last().filter(|_| live.phase != LiveRunPhase::Draining) else {
        return lead::key_metric_tiles(&live.view);
    };
    let idle_s = seconds.iter().rev().take_while(|second| second.successes == 0).count();
    let before = seconds.iter().rev().skip(idle_s).take(USUAL_RATE_SECONDS);
    let usual_per_s =
        before.clone().map(|s| f64::from(s.successes)).sum::<f64>() / before.count().max(1) as f64;
    let pending = u64::from(live.in_flight + live.waiting);
    let is_outage =
        usual_per_s * idle_s as f64 >= MIN_MISSING_REQUESTS && (pending > 0 || now.errors > 0);
    let tile = |name, value, unit, note, is_bad: bool| MetricTile {
        name,
        value,
        unit,
        note,
        tone: if is_bad { ColorTone::Bad } else { ColorTone::Plain },
    };
    let rate_note = if is_outage {
        format!("No success for {idle_s} s; {} waiting", format_count_with_noun(pending, "request"))
    } else {
        format!("average {}/s", format_three_significant_digits(total.rate_per_s))
    };
    let latency = |name, index: usize, percentile| {
        let value = now.cluster_us.map_or("–".into(), |us| format_ms(f64::from(us[index])));
        let overall = percentile_cell(&total.cluster, percentile).text;
        tile(
            name,
            value,
            "ms",
            if overall == "–" { String::new() } else { format!("overall {overall} ms") },
            is_outage,
        )
    };
    let error_note =
        format!("{} in total{}", format_integer(total.errors()), format_non_error_outcomes(total));
    Block::Tiles(vec![
        tile("Throughput now", format_integer(now.successes.into()), "/s", rate_note, is_outage),
        latency("p50 latency now", 0, Percentile::P50),
        latency("p99 latency now", 1, Percentile::P99),
        tile("Errors now", format_integer(now.errors.into()), "/s", error_note, now.errors > 0),
    ])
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
        let throughput = |successes: &[u32]| {
            let second = |n: &u32| PerSecondView { successes: *n, ..PerSecondView::default() };
            let seconds: Vec<_> = successes.iter().map(second).collect();
            live_metric_tiles(&live, &seconds).to_label_value_pairs().remove(0).1
        };
        assert_eq!(throughput(&[110, 90]), "90/s (average 100/s)");
        assert_eq!(throughput(&[110, 90, 0]), "0/s (No success for 1 s; 50 requests waiting)");
        assert_eq!(
            throughput(&[1, 0, 2, 0]),
            "0/s (average 100/s)",
            "a sparse load has idle seconds"
        );
    }
}

//! Builds the document of a run in progress. Its tiles are where those of the result will be.

use fwit_analysis::run::view::{
    LiveRunPhase, LiveSnapshot, Measure, PerSecondView, RunEndReason, RunFile, RunView,
};
use fwit_quantities::units::Micros;

use super::SectionLayout::{Folded, Main, Titled};
use super::block::{LIVE_CHART_HEIGHT, kind_heading, new_section};
use super::chart_blocks::TAB_CHART_HEIGHT;
use super::errors::error_messages_table;
use super::run::board::node_status_blocks;
use super::run::tabs::{facts_beside_name, latency_breakdown_blocks, summary_sections};
use super::run::tiles::{errors_tile, tail_tile};
use super::run::{self, ShownRun, list_caveats};
use super::stats_table::latency_table;
use super::{
    Block, BoardColumn, BuiltTabs, Cause, Caveats, ChartSync, Document, Headline, MetricTile,
    RunFilters, Section, charts_block, hint_block, text_block, traffic,
};
use crate::charts::ChartWithNote;
use crate::charts::concurrency::concurrency_chart;
use crate::charts::errors::errors_by_kind_chart;
use crate::charts::live::LiveCharts;
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::filter_names::OPERATION_KINDS;
use crate::number_format::{format_count_with_noun, format_elapsed, format_integer, format_ms};
use crate::page::view_state::ResultTab;
use crate::run::capacity;
use crate::run::faults::find_ongoing_outage_s;
use crate::run::nodes::describe_leadership;

#[derive(Clone, Copy, Debug)]
pub struct LiveInput<'a> {
    pub live: &'a LiveSnapshot,
    pub previous: &'a LiveSnapshot,
    /// Every second so far.
    pub seconds: &'a [PerSecondView],
    /// The planned duration, including the warm-up.
    pub total_s: f64,
    pub style: &'a RunStyle,
    /// What a sweep or an experiment has found so far. It takes the place of the main table.
    pub findings: &'a [Block],
}

pub fn live_document(input: LiveInput, built: BuiltTabs) -> Document {
    let run = &input.live.view;
    let mut caveats = list_caveats(run);
    // Checks are decided when the run ends.
    caveats.remove(Cause::UndecidedChecks);
    if !matches!(input.live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        caveats = Caveats::default();
    }
    let document = Document {
        keys: vec![input.style.clone()],
        headline: Headline { text: live_headline(input), reason: run.headlines.join(" ") },
        caveats,
        board: live_board(input),
        ..Document::new(&run.file.name, planned_facts(input), "")
    };
    let tabs = vec![ResultTab::Summary, ResultTab::Nodes, ResultTab::Details];
    document.with_tabs(tabs, built, &|tab| match tab {
        ResultTab::Nodes => node_sections(input),
        ResultTab::Details => detail_sections(input),
        _ if input.findings.is_empty() => {
            summary_sections(&ShownRun::new(run, RunFilters::default()), built)
        }
        _ => vec![new_section(Main, "findings", "So far", input.findings.to_vec())],
    })
}

/// The facts that the result will have.
fn planned_facts(input: LiveInput) -> Vec<String> {
    let mut planned = input.live.view.file.clone();
    planned.window.measured_s = input.total_s - planned.plan.load.warmup_s;
    planned.ended = RunEndReason::Completed;
    if planned.nodes.is_empty() { Vec::new() } else { facts_beside_name(&RunView::new(planned)) }
}

/// The headline of a run in progress.
fn live_headline(input: LiveInput) -> String {
    let live = input.live;
    let phase = match live.phase {
        LiveRunPhase::Starting => return "Starting.".into(),
        LiveRunPhase::Draining => return "Finishing.".into(),
        LiveRunPhase::Warmup => "Warming up",
        LiveRunPhase::Measuring => "Running",
    };
    if let Some(search) = &live.view.file.capacity {
        return capacity::capacity_search_progress_message(search, live.target_load);
    }
    if let Some(idle_s) = find_ongoing_outage_s(live, input.seconds) {
        return format!("{phase}: no request has succeeded for {idle_s} s.");
    }
    let Some(now) = input.seconds.last() else { return format!("{phase}.") };
    let time = |us: u32| Micros(us.into());
    match (now.kind_medians_us, now.cluster_us) {
        _ if now.errors > now.successes => format!("{phase}: most requests fail."),
        ([Some(read), Some(write)], _) => {
            format!("{phase}: reads take {}, writes {}.", time(read), time(write))
        }
        (_, Some([median, _])) => format!("{phase}: requests take {}.", time(median)),
        _ => format!("{phase}."),
    }
}

/// Medians and the rate are those of the last second, which has too few requests for a p99.
fn live_board(input: LiveInput) -> Vec<BoardColumn> {
    let total = &input.live.view.total;
    let is_split = sends_reads_and_writes(&input.live.view.file);
    let now = input.seconds.last().filter(|_| input.live.phase != LiveRunPhase::Draining);
    let median_tile = |name, us: Option<u32>| {
        MetricTile::new(name, "p50", us.map_or("–".into(), |us| format_ms(us.into())), "ms")
    };
    let (mut latency_tiles, tail_name) = if is_split {
        let medians = OPERATION_KINDS.iter().zip(now.map_or([None; 2], |now| now.kind_medians_us));
        (Vec::from_iter(medians.map(|((kind, _), us)| median_tile(kind_heading(*kind), us))), "All")
    } else {
        (
            vec![median_tile("Latency", now.and_then(|now| now.cluster_us).map(|[p50, _]| p50))],
            "Latency",
        )
    };
    latency_tiles.push(tail_tile(tail_name, &total.cluster, &total.cluster).qualified("so far"));
    let rate = now.map_or("–".into(), |now| format_integer(now.successes.into()));
    let rate_tiles =
        vec![MetricTile::new("Throughput", "", rate, "/s"), errors_tile(&input.live.view)];
    let marks = TimelineMarks::from_live_run(&input.live.view);
    let charts =
        LiveCharts { seconds: input.seconds, marks, total_s: input.total_s, style: input.style };
    let column = |tiles, chart| {
        BoardColumn::new(tiles, ChartSync::Time, ChartWithNote::without_note(chart))
            .with_height(LIVE_CHART_HEIGHT)
    };
    let latency = column(latency_tiles, charts.latency(is_split));
    vec![
        BoardColumn { is_wide: input.live.view.file.capacity.is_some(), ..latency },
        column(rate_tiles, charts.throughput()),
    ]
}

/// Whether the plan sends both reads and writes. Early in a run, its figures may lack either.
fn sends_reads_and_writes(file: &RunFile) -> bool {
    let is_sent = |name: &String| {
        let mut steps = file.flows.iter().flat_map(|flow| &flow.steps);
        file.plan.mix.get(name).is_some_and(|weight| *weight > 0)
            || steps.any(|step| step.op == *name)
    };
    OPERATION_KINDS
        .iter()
        .all(|(kind, _)| file.operations.iter().any(|op| op.kind == *kind && is_sent(&op.name)))
}

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;

fn node_sections(LiveInput { live, previous, style, .. }: LiveInput) -> Vec<Section> {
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

fn detail_sections(LiveInput { live, seconds, .. }: LiveInput) -> Vec<Section> {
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
            Vec::from_iter(run::checks_summary_note(&run.file.checks)),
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

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};

    use super::*;
    use crate::comparison::compared_runs::RunStyle;

    #[test]
    fn shows_outage_in_its_first_second() {
        let view = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        let live = &LiveSnapshot {
            view,
            phase: LiveRunPhase::Measuring,
            in_flight: 6,
            ..LiveSnapshot::default()
        };
        let headline = |successes: &[u32]| {
            let second = |n: &u32| PerSecondView {
                successes: *n,
                in_flight: 1.0,
                ..PerSecondView::default()
            };
            let seconds = &Vec::from_iter(successes.iter().map(second));
            let style = &RunStyle::default_for_index(0);
            live_headline(LiveInput {
                live,
                previous: live,
                seconds,
                total_s: 10.0,
                style,
                findings: &[],
            })
        };
        assert_eq!(headline(&[110, 90]), "Running.");
        assert_eq!(headline(&[110, 90, 0]), "Running: no request has succeeded for 1 s.");
        assert_eq!(headline(&[1, 0, 2, 0]), "Running.", "a sparse load has idle seconds");
    }
}

//! Builds the document of a run in progress. Its tiles are where those of the result will be.

use fwit_analysis::run::view::{
    LiveRunPhase, LiveSnapshot, Measure, PerSecondView, RunEndReason, RunView,
};
use fwit_quantities::units::Micros;

use super::SectionLayout::{Folded, Main, Titled};
use super::board::{LIVE_CHART_HEIGHT, kind_heading};
use super::request_errors::error_messages_table;
use super::run::{self, ShownRun, status, tail_tile};
use super::{
    Block, BoardColumn, BuiltTabs, Cause, ChartSync, Document, Headline, MetricTile, RunFilters,
    Section, TAB_CHART_HEIGHT, charts_block, hint_block, new_section, requests, text_block,
    traffic,
};
use crate::charts::{self, LiveCharts, TimelineMarks};
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::{format_count_with_noun, format_integer, format_ms};
use crate::page::view_state::{OPERATION_KINDS, ResultTab};
use crate::run::{capacity, event_descriptions, request_errors};

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;
/// Seconds without a success are shown as an outage once this many requests are missing, judging by
/// the [`USUAL_RATE_SECONDS`] before them.
const MIN_MISSING_REQUESTS: f64 = 10.0;
const USUAL_RATE_SECONDS: usize = 10;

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

impl LiveInput<'_> {
    fn is_split(&self) -> bool {
        let file = &self.live.view.file;
        let is_sent = |name: &String| {
            let mut steps = file.flows.iter().flat_map(|flow| &flow.steps);
            file.plan.mix.get(name).is_some_and(|weight| *weight > 0)
                || steps.any(|step| step.op == *name)
        };
        OPERATION_KINDS
            .iter()
            .all(|(kind, _)| file.operations.iter().any(|op| op.kind == *kind && is_sent(&op.name)))
    }

    /// The number of seconds without a success, if they are an outage.
    fn outage_s(&self) -> Option<usize> {
        let idle_s = self.seconds.iter().rev().take_while(|second| second.successes == 0).count();
        let before = self.seconds.iter().rev().skip(idle_s).take(USUAL_RATE_SECONDS);
        let usual_per_s = before.clone().map(|s| f64::from(s.successes)).sum::<f64>()
            / before.count().max(1) as f64;
        let is_trying =
            self.live.in_flight + self.live.waiting > 0 || self.seconds.last()?.errors > 0;
        (is_trying && usual_per_s * idle_s as f64 >= MIN_MISSING_REQUESTS).then_some(idle_s)
    }
}

pub fn live_document(input: LiveInput, built: BuiltTabs) -> Document {
    let run = &input.live.view;
    let mut caveats = status::list_caveats(run);
    // Checks are decided when the run ends.
    caveats.remove(Cause::UndecidedChecks);
    if !matches!(input.live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        caveats = super::Caveats::default();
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
            run::summary_tab::summary_sections(&ShownRun::new(run, RunFilters::default()), built)
        }
        _ => vec![new_section(Main, "findings", "So far", input.findings.to_vec())],
    })
}

/// The facts that the result will have.
fn planned_facts(input: LiveInput) -> Vec<String> {
    let mut planned = input.live.view.file.clone();
    planned.window.measured_s = input.total_s - planned.plan.load.warmup_s;
    planned.ended = RunEndReason::Completed;
    if planned.nodes.is_empty() {
        Vec::new()
    } else {
        run::facts_beside_name(&RunView::new(planned))
    }
}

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
    if let Some(idle_s) = input.outage_s() {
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
    let now = input.seconds.last().filter(|_| input.live.phase != LiveRunPhase::Draining);
    let median_tile = |name, us: Option<u32>| {
        MetricTile::new(name, "p50", us.map_or("–".into(), |us| format_ms(us.into())), "ms")
    };
    let (mut latency_tiles, tail_name) = if input.is_split() {
        let medians = OPERATION_KINDS.iter().zip(now.map_or([None; 2], |now| now.kind_medians_us));
        (Vec::from_iter(medians.map(|((kind, _), us)| median_tile(kind_heading(*kind), us))), "All")
    } else {
        (vec![median_tile("Latency", now.and_then(|now| Some(now.cluster_us?[0])))], "Latency")
    };
    latency_tiles.push(tail_tile(tail_name, &total.cluster, &total.cluster).qualified("so far"));
    let rate = now.map_or("–".into(), |now| format_integer(now.successes.into()));
    let rate_tiles = vec![
        MetricTile::new("Throughput", "", rate, "/s"),
        MetricTile::from_failures(
            "Errors",
            total.errors(),
            &format_integer(total.errors() + total.successes()),
        ),
    ];
    let marks = TimelineMarks::from_live_run(&input.live.view);
    let charts =
        LiveCharts { seconds: input.seconds, marks, total_s: input.total_s, style: input.style };
    let column = |tiles, chart| {
        BoardColumn::new(tiles, ChartSync::Time, (chart, String::new()))
            .with_height(LIVE_CHART_HEIGHT)
    };
    let latency = column(latency_tiles, charts.latency(input.is_split()));
    vec![
        BoardColumn { is_wide: input.live.view.file.capacity.is_some(), ..latency },
        column(rate_tiles, charts.throughput()),
    ]
}

fn node_sections(LiveInput { live, previous, style, .. }: LiveInput) -> Vec<Section> {
    let is_starting = (live.elapsed_us as f64) < 1e3 * live.view.file.plan.load.timeout_ms;
    let mut nodes = status::node_status_blocks(&live.view, is_starting);
    nodes.push(
        requests::latency_table(&live.view, &["node"], &live.view.by_node, Measure::Cluster)
            .into_block(),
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
    let list = [charts::concurrency_chart, request_errors::errors_by_kind_chart];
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
        new_section(
            Folded,
            "parts",
            "Where the time goes",
            run::tabs::latency_breakdown_blocks(run),
        ),
    ]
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
    let received = (live.events_received > 0).then(|| hint_block(received));
    leaders.chain([Block::Facts(latest.collect())]).chain(received).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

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
            let second = |n: &u32| PerSecondView { successes: *n, ..PerSecondView::default() };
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

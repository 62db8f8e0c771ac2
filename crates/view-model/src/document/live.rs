//! Builds the document of a run in progress. The previous run is behind its charts.

mod board;

use fwit_analysis::grouping::labels::distinguishing_names;
use fwit_analysis::run::view::{
    LiveRunPhase, LiveSnapshot, Measure, PerSecondView, RunEndReason, RunFile, RunView,
};
use fwit_plan::plan::serialization::PlanFile;

use super::SectionLayout::{Folded, Main, Titled};
use super::block::new_section;
use super::chart_blocks::TAB_CHART_HEIGHT;
use super::cluster::cluster_section;
use super::errors::error_messages_table;
use super::run::board::node_status_blocks;
use super::run::tabs::{
    context_facts, facts_beside_name, latency_breakdown_blocks, summary_sections,
};
use super::run::{self, ShownRun};
use super::stats_table::latency_table;
use super::{
    Block, BuiltTabs, ChartSync, Document, RunFilters, Section, charts_block, hint_block,
    text_block,
};
use crate::answer::Answer;
use crate::charts::cluster::live_cluster_chart;
use crate::charts::concurrency::concurrency_chart;
use crate::charts::errors::errors_by_kind_chart;
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::findings::{LiveRun, Results};
use crate::number_format::{format_count_with_noun, format_elapsed};
use crate::page::view_state::ResultTab;
use crate::run::facts::FactKind;
use crate::run::nodes::describe_leadership;

#[derive(Clone, Copy, Debug)]
pub struct LiveInput<'a> {
    pub live: &'a LiveSnapshot,
    /// Every second so far.
    pub seconds: &'a [PerSecondView],
    /// The planned duration, including the warm-up.
    pub total_s: f64,
    pub style: &'a RunStyle,
    /// The run that it will be compared with.
    pub baseline: Option<(&'a RunView, &'a RunStyle)>,
    /// The run that follows, and will be compared with it.
    pub next: Option<&'a RunStyle>,
    /// What a sweep or an experiment has found so far. It takes the place of the main table.
    pub findings: &'a [Block],
}

impl<'a> LiveInput<'a> {
    fn live_run(self) -> LiveRun<'a> {
        LiveRun {
            live: self.live,
            name: &self.style.name,
            last_second: self.seconds.last(),
            previous: self.baseline.map(|(run, _)| run),
        }
    }
}

pub fn live_document(input: LiveInput, built: BuiltTabs) -> Document {
    let input = LiveInput { seconds: complete_seconds(input), ..input };
    let run = &input.live.view;
    let Answer { headline, caveats, .. } = Answer::new(Results::Live(input.live_run()));
    let document = Document {
        keys: input
            .baseline
            .map(|(_, style)| style)
            .into_iter()
            .chain([input.style])
            .chain(input.next)
            .cloned()
            .collect(),
        headline,
        caveats,
        board: board::live_board(input),
        ..Document::new(&run.file.name, planned_facts(input), "")
    };
    let tabs = vec![ResultTab::Summary, ResultTab::Nodes, ResultTab::Details];
    document.with_tabs(tabs, built, &|tab| match tab {
        ResultTab::Nodes => node_sections(input),
        ResultTab::Details => detail_sections(input),
        _ if input.findings.is_empty() => {
            let mut sections = summary_sections(&ShownRun::new(run, RunFilters::default()), built);
            sections.retain(|section| !section.is_cluster());
            sections
        }
        _ => vec![new_section(Main, "findings", "So far", input.findings.to_vec())],
    })
}

/// The responses that arrive after the end of the load make a second that would look like a drop.
fn complete_seconds(LiveInput { live, seconds, total_s, .. }: LiveInput<'_>) -> &[PerSecondView] {
    let window = &live.view.file.window;
    let is_complete = |second: &PerSecondView| {
        live.phase != LiveRunPhase::Draining
            || f64::from(second.t_s) + 1.0 <= total_s.min(window.warmup_s + window.measured_s)
    };
    &seconds[..seconds.partition_point(is_complete)]
}

/// Whether the picture of the cluster is above the charts, and not in the tab of the nodes.
pub fn leads_with_cluster(plan: &PlanFile) -> bool {
    let simulated_nodes = plan.cluster.sim.as_ref().map_or(0, |cluster| cluster.nodes.len());
    plan.has_leader() && plan.cluster.nodes.len().max(simulated_nodes) > 1
}

/// The styles of two runs that follow each other.
pub fn style_planned_pair(plans: [PlanFile; 2]) -> Vec<RunStyle> {
    let runs =
        plans.map(|plan| RunView::new(RunFile { name: plan.name.clone(), ..RunFile::new(plan) }));
    RunStyle::for_names(&distinguishing_names(&runs.each_ref()))
}

/// The styles of the previous run, and of the one that executes `plan`.
pub fn style_rerun(previous: &RunView, plan: PlanFile) -> Vec<RunStyle> {
    let names = if previous.file.name == plan.name {
        vec!["previous run".into(), "this run".into()]
    } else {
        distinguishing_names(&[
            previous,
            &RunView::new(RunFile { name: plan.name.clone(), plan, ..previous.file.clone() }),
        ])
    };
    RunStyle::for_names(&names)
}

/// The facts that the result will have.
fn planned_facts(input: LiveInput) -> Vec<String> {
    let mut planned = input.live.view.file.clone();
    planned.window.measured_s = input.total_s - planned.plan.load.warmup_s;
    planned.ended = RunEndReason::Completed;
    match RunView::new(planned) {
        run if run.file.nodes.is_empty() => Vec::new(),
        // The names of two runs say only how they differ.
        run if input.baseline.is_some() || input.next.is_some() => {
            let facts = context_facts(&run).into_iter();
            facts.filter(|fact| fact.kind != FactKind::Routing).map(|fact| fact.text).collect()
        }
        run => facts_beside_name(&run),
    }
}

/// The most recent events are listed first.
const MAX_LISTED_EVENTS: usize = 20;

fn node_sections(LiveInput { live, style, .. }: LiveInput) -> Vec<Section> {
    let is_starting = (live.elapsed_us as f64) < 1e3 * live.view.file.plan.load.timeout_ms;
    let mut nodes = node_status_blocks(&live.view, is_starting);
    nodes.push(
        latency_table(&live.view, &["node"], &live.view.by_node, Measure::Cluster).into_block(),
    );
    let is_above_charts = leads_with_cluster(&live.view.file.plan);
    let picture = if is_above_charts { None } else { live_cluster_chart(live, style) };
    let nodes_layout = if picture.is_some() { Folded } else { Main };
    vec![
        cluster_section(Main, Vec::from_iter(picture)),
        new_section(nodes_layout, "nodes", "Latency by node", nodes),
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
    use fwit_analysis::run::view::{Outage, OutageScope};

    use super::*;

    #[test]
    fn the_headline_names_an_ongoing_outage() {
        let headline = |is_ongoing| {
            let mut view = fwit_analysis::run::sample::sample_run_view("a", 1.0);
            let scope = OutageScope::All;
            view.outages = vec![Outage {
                from_s: 2.0,
                until_s: 3.0,
                scope,
                is_exact: false,
                is_ongoing,
                uncertainty_s: None,
            }];
            let live =
                &LiveSnapshot { view, phase: LiveRunPhase::Measuring, ..LiveSnapshot::default() };
            let last_second = Some(&PerSecondView::default());
            let run = LiveRun { live, name: "a", last_second, previous: None };
            Answer::new(Results::Live(run)).headline.text
        };
        assert_eq!(headline(false), "So far, requests take 4.00 ms.");
        assert_eq!(headline(true), "Running: no request has succeeded for 1 s.");
    }
}

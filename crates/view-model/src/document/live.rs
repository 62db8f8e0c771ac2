//! Builds the document of a run in progress. The previous run is behind its charts.

mod board;

use fwit_analysis::grouping::labels::distinguishing_names;
use fwit_analysis::judgement::{Scope, Subject};
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::client_groups::{Requests, format_medians_ms};
use fwit_analysis::run::view::{
    ErrorGroup, LiveRunPhase, LiveSnapshot, Measure, OperationKind, Outage, PerSecondView,
    Percentile, RunEndReason, RunFile, RunView,
};
use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::text_format::join_sentences;

use super::SectionLayout::{Folded, Main, Titled};
use super::block::new_section;
use super::chart_blocks::TAB_CHART_HEIGHT;
use super::cluster::cluster_section;
use super::errors::error_messages_table;
use super::run::board::node_status_blocks;
use super::run::tabs::{
    context_facts, facts_beside_name, latency_breakdown_blocks, summary_sections,
};
use super::run::{self, ShownRun, list_caveats};
use super::stats_table::latency_table;
use super::{
    Block, BuiltTabs, Cause, Caveats, ChartSync, Document, RunFilters, Section, charts_block,
    hint_block, text_block,
};
use crate::charts::cluster::live_cluster_chart;
use crate::charts::concurrency::concurrency_chart;
use crate::charts::errors::errors_by_kind_chart;
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::filter_names::OPERATION_KINDS;
use crate::number_format::{format_count_with_noun, format_elapsed, format_ms, format_percent};
use crate::page::view_state::ResultTab;
use crate::run::capacity;
use crate::run::facts::FactKind;
use crate::run::nodes::describe_leadership;
use crate::run::routing::describe_routing;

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

pub fn live_document(input: LiveInput, built: BuiltTabs) -> Document {
    let input = LiveInput { seconds: complete_seconds(input), ..input };
    let run = &input.live.view;
    let mut caveats = list_caveats(run);
    // Checks are decided when the run ends.
    caveats.remove(Cause::UndecidedChecks);
    if !matches!(input.live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        caveats = Caveats::default();
    }
    let document = Document {
        keys: input
            .baseline
            .map(|(_, style)| style)
            .into_iter()
            .chain([input.style])
            .chain(input.next)
            .cloned()
            .collect(),
        headline: [live_headline(input)].into_iter().chain(live_reason(input)).collect(),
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
            facts.filter(|fact| fact.kind != FactKind::Stickiness).map(|fact| fact.text).collect()
        }
        run => facts_beside_name(&run),
    }
}

/// The headline of a run in progress.
fn live_headline(input: LiveInput) -> String {
    let live = input.live;
    let phase = match live.phase {
        LiveRunPhase::Starting => return format!("Starting: {}.", input.style.name),
        LiveRunPhase::Draining => return "Finishing.".into(),
        LiveRunPhase::Warmup => "Warming up",
        LiveRunPhase::Measuring => "Running",
    };
    if let Some(search) = &live.view.file.capacity {
        return capacity::capacity_search_progress_message(search, live.target_load);
    }
    let length_s = |outage: &Outage| outage.duration().as_secs() as u64;
    if let Some(outage) = live.view.outages.iter().find(|it| it.is_ongoing && length_s(it) > 0) {
        let noun = outage.scope.noun();
        return format!("{phase}: no {noun} has succeeded for {} s.", length_s(outage));
    }
    let Some(now) = input.seconds.last() else { return format!("{phase}.") };
    if now.errors > now.successes {
        return format!("{phase}: most requests fail.");
    }
    match describe_reads_of_groups(&live.view)
        .or_else(|| describe_subject(&live.view, input, "take"))
    {
        Some(figures) if live.phase == LiveRunPhase::Measuring => format!("So far, {figures}."),
        Some(figures) => format!("{phase}: so far, {figures}."),
        None => format!("{phase}."),
    }
}

/// `reads take 66 ms on followers and 300 ms on the leader`. `None` unless there are two groups.
fn describe_reads_of_groups(run: &RunView) -> Option<String> {
    let clients = &run.client_groups;
    let [fast, slow] = clients.groups_of(Requests::READS) else { return None };
    let describe = |group| {
        let median_us = clients.sample_of(group, Requests::READS).quantile_us(0.5)?;
        Some(format!("{} ms on {}", format_ms(median_us), group.place))
    };
    let text = format!("reads take {} and {}", describe(fast)?, describe(slow)?);
    (Subject::of_live_run(run) == Subject::ClientGroups).then_some(text)
}

/// The figures of `run` on the subject of the run in progress. `verb` is “take” or “took”.
fn describe_subject(run: &RunView, input: LiveInput, verb: &str) -> Option<String> {
    match Subject::of_live_run(&input.live.view) {
        Subject::Outage => {
            Some(format!("the outage lasted {}", longest_outage(run)?.describe_duration()))
        }
        Subject::Passes(flow) => {
            let passes = run.row(Some(&flow))?;
            if passes.errors() > 0 {
                return Some(format!(
                    "{} of the passes failed",
                    format_percent(passes.error_share())
                ));
            }
            let median_us = passes.cluster.percentile_us_if_enough_samples(Percentile::P50)?;
            Some(format!("passes {verb} {} ms", format_ms(median_us as f64)))
        }
        Subject::ClientGroups | Subject::Operations => {
            describe_medians(run, &charted_kinds(input), verb)
        }
    }
}

fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}

fn live_reason(input: LiveInput) -> Option<String> {
    let run = &input.live.view;
    if let Some(problems) = join_sentences(run.problems.iter().map(ToString::to_string)) {
        return Some(problems);
    }
    if let Some(error) =
        ErrorGroup::most_frequent(&run.file.errors).filter(|_| run.total.errors() > 0)
    {
        let requests = format_count_with_noun(run.total.errors(), "request");
        return Some(format!(
            "{requests} failed so far, most often with {}.",
            error.text_and_node()
        ));
    }
    if let Some(routing) = describe_routing(run) {
        return Some(routing);
    }
    let earlier = input.baseline.and_then(|(run, _)| describe_subject(run, input, "took"));
    earlier.map(|figures| format!("In the previous run, {figures}."))
}

/// Reads and writes, or `None` for all requests.
fn charted_kinds(input: LiveInput) -> Vec<Option<OperationKind>> {
    // Before the first snapshot, only the previous run shows what will be sent.
    let is_unknown = input.live.view.file.operations.is_empty();
    let run = input.baseline.filter(|_| is_unknown).map_or(&input.live.view, |(run, _)| run);
    if is_api(run) || !sends_reads_and_writes(&run.file) {
        return vec![None];
    }
    OPERATION_KINDS.map(|(kind, _)| Some(kind)).into()
}

/// `127`, or `45.0 or 95.0` for groups of clients.
fn format_median_ms(run: &RunView, kind: Option<OperationKind>) -> Option<String> {
    let of_groups = run.client_groups.medians_us(kind.map_or(Scope::All, Scope::Kind).requests());
    if of_groups.len() > 1 {
        return Some(format_medians_ms(&of_groups));
    }
    let summary = kind.map_or(Some(&run.total.cluster), |kind| run.summary_of_kind(kind))?;
    summary.percentile_us_if_enough_samples(Percentile::P50).map(|us| format_ms(us as f64))
}

fn describe_medians(run: &RunView, kinds: &[Option<OperationKind>], verb: &str) -> Option<String> {
    if let [reads, writes] = kinds
        && let Some((reads, writes)) =
            format_median_ms(run, *reads).zip(format_median_ms(run, *writes))
    {
        return Some(format!("reads {verb} {reads} ms, writes {writes} ms"));
    }
    format_median_ms(run, None).map(|all| format!("requests {verb} {all} ms"))
}

/// Whether the plan sends both reads and writes. Early in a run, its figures may lack either.
fn sends_reads_and_writes(file: &RunFile) -> bool {
    OPERATION_KINDS.iter().all(|(kind, _)| {
        file.operations.iter().any(|op| op.kind == *kind && file.plan.sends(&op.name))
    })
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
    use fwit_analysis::run::view::OutageScope;

    use super::*;
    use crate::comparison::compared_runs::RunStyle;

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
            live_headline(LiveInput {
                live,
                next: None,
                seconds: &[PerSecondView::default()],
                total_s: 10.0,
                style: &RunStyle::default_for_index(0),
                baseline: None,
                findings: &[],
            })
        };
        assert_eq!(headline(false), "So far, requests take 4.00 ms.");
        assert_eq!(headline(true), "Running: no request has succeeded for 1 s.");
    }
}

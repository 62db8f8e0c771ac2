//! The tabs of a comparison.

use fwit_analysis::grouping::settings::is_generated_field;
use fwit_analysis::judgement::{Metric, Scope, Statistic, Subject};
use fwit_analysis::run::api::is_api;
use fwit_analysis::run::compare::{PlanDifference, diff_run_plans};
use fwit_analysis::run::view::{Measure, OperationKind, Percentile, RunView};
use fwit_plan::plan::fields::{field_label, format_field_value_with_unit};

use super::all_metrics::AllMetrics;
use super::brief::runs_apart_blocks;
use super::client_groups::client_groups_table;
use super::main_table::{main_table, metrics_table};
use super::metrics::{board_metrics, tails_of};
use super::stage_tables::stage_blocks;
use super::steps_table::{has_only_one_flow, steps_table};
use super::subject::{errors_by_kind_section, fault_table};
use super::winners_table::winners_table;
use super::{Compared, ComparisonInput, Shape, StyledRuns, chart_pages, run_metadata_table};
use crate::charts::ChartWithNote;
use crate::charts::distributions::{
    comparison_histogram, comparison_percentile_chart, distribution_kinds,
};
use crate::charts::explorer::TimeExplorer;
use crate::charts::groups::ChartedGroups;
use crate::charts::over_time::TimeCharts;
use crate::comparison::changes::list_differences;
use crate::comparison::compared_runs::{MAX_COMPARED_RUNS, MAX_NAMED_GROUPS};
use crate::document::SectionLayout::{self, Folded, Main, Titled};
use crate::document::block::new_section;
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, annotated_charts_block};
use crate::document::client_dots::clients_block;
use crate::document::errors::error_messages_table;
use crate::document::request_groups::{changed_headers_table, changes_table, dots_of_runs};
use crate::document::stats_table::{nodes_of_runs_table, time_parts_section};
use crate::document::{
    Block, ChartSync, DocumentTable, PageControl, Section, TableCell, TextStyle, charts_block,
    cluster, hint_block, latency_groups, node_costs, text_block, text_column, trend,
};
use crate::library::trend::RunTrend;
use crate::page::view_state::ResultTab;
use crate::run::routing::differ_in_routing;
use crate::run::time_origin::time_origin_s;
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;

pub(super) fn list_tabs(compared: &Compared) -> Vec<ResultTab> {
    let is_of_capacities = compared.figures.table.is_of_capacities();
    let can_chart_runs = !is_of_capacities && compared.figures.styles.len() <= MAX_COMPARED_RUNS;
    let any_run = |has_data: fn(&RunView) -> bool| {
        can_chart_runs && compared.input.whole_runs.iter().any(|run| has_data(run))
    };
    let has_distribution =
        any_run(|run| !run.histograms.is_empty() || !run.cluster_curves.is_empty());

    let mut tabs = vec![ResultTab::Summary];
    match if compared.is_side_by_side() { Shape::Pair } else { compared.shape } {
        Shape::Pair => {
            if has_distribution {
                tabs.push(ResultTab::Requests);
            }
            if any_run(|run| run.file.nodes.len() > 1 || !run.clients.is_empty()) {
                tabs.push(ResultTab::Nodes);
            }
        }
        Shape::Ranking => {
            if any_run(|run| !run.seconds.is_empty()) {
                tabs.push(ResultTab::OverTime);
            }
            if has_distribution {
                tabs.push(ResultTab::Requests);
            }
        }
        Shape::Sweep => {
            if operation_metrics(compared).next().is_some() {
                tabs.push(ResultTab::Operations);
            }
            if !is_of_capacities && compared.grouping().rows[0].position.is_some() {
                tabs.push(ResultTab::Curves);
            }
        }
    }
    tabs.push(ResultTab::Details);
    tabs
}

/// `series` takes the place of the main table.
pub(super) fn sections_of(
    compared: &Compared,
    series: Option<&RunTrend>,
    tab: ResultTab,
) -> Vec<Section> {
    match tab {
        ResultTab::Summary => summary_sections(compared, series),
        ResultTab::Requests => distribution_sections(compared),
        ResultTab::Nodes => node_sections(compared),
        ResultTab::OverTime => vec![over_time_section(compared)],
        ResultTab::Operations => {
            vec![new_section(Main, "operations", "By operation", vec![operation_tables(compared)])]
        }
        ResultTab::Curves => {
            vec![new_section(Main, "curves", "Curves", vec![further_curves(compared)])]
        }
        ResultTab::Statistics | ResultTab::Details => detail_sections(compared),
    }
}

fn summary_sections(compared: &Compared, series: Option<&RunTrend>) -> Vec<Section> {
    let table = match series {
        Some(series) => trend::runs_table(series, false),
        None => winners_table(compared).unwrap_or_else(|| main_table(compared)),
    };
    let by_clients = client_groups_table(compared).filter(|_| series.is_none());
    let of_steps = steps_table(compared).filter(|_| series.is_none());
    let has_timeline = of_steps.is_some();
    // The table of groups has neither the errors nor the flows of an API.
    let is_replaced = has_timeline && has_only_one_flow(compared)
        || by_clients.is_some() && !compared.input.whole_runs.iter().all(|run| is_api(run));
    let of_subject = of_steps.or(fault_table(compared).filter(|_| series.is_none()));
    let tables = of_subject.into_iter().chain((!is_replaced).then_some(table)).chain(by_clients);
    let mut blocks = Vec::from_iter(tables.map(Block::Table));
    blocks.extend(stage_blocks(compared.input, &compared.figures));
    blocks.extend(node_costs::line_of_comparison(&compared.figures, compared.input.runs));
    blocks.push(Block::Control(PageControl::PairOperations));
    blocks.extend(runs_apart_blocks(compared.grouping(), compared.input.measure));
    let mut sections =
        Vec::from_iter(leads_with_cluster(compared).then(|| cluster_section(compared)));
    if let Some(changes) = compared.request_groups.as_ref().filter(|changes| changes.has_change()) {
        let StyledRuns { selected, styles, .. } = compared.runs_of_first_row();
        let dots = (selected.len() == 2).then(|| dots_of_runs(&selected, &styles, Some(changes)));
        let blocks = dots.into_iter().chain([changes_table(changes)]).collect();
        sections.push(new_section(Main, "groups", "Groups of requests", blocks));
    }
    sections.push(new_section(Main, "summary", "Summary", blocks));

    if compared.is_side_by_side() && !has_timeline {
        let StyledRuns { selected, styles, .. } = compared.runs_of_first_row();
        sections.extend(
            errors_by_kind_section(compared).or_else(|| time_parts_section(&selected, &styles)),
        );
    }
    sections
}

/// Whether the summary begins with the pictures of the cluster, which show what the routings change.
/// Their means would hide an outage.
fn leads_with_cluster(compared: &Compared) -> bool {
    compared.shape != Shape::Sweep
        && compared.figures.styles.len() <= MAX_NAMED_GROUPS
        && matches!(compared.subject, Subject::ClientGroups | Subject::Operations)
        && compared.input.whole_runs.iter().all(|run| run.outages.is_empty())
        && differ_in_routing(&compared.runs_of_first_row().without_repeats().whole)
}

/// Repeats have other home nodes, so each group shows its first run.
fn first_runs<'a>(compared: &'a Compared) -> StyledRuns<'a> {
    let runs = compared.runs_of_first_row();
    let mut firsts = runs.without_repeats();
    if firsts.whole.len() < runs.whole.len() {
        firsts.styles.iter_mut().for_each(|style| style.name += ", first run");
    }
    firsts
}

fn cluster_section(compared: &Compared) -> Section {
    let StyledRuns { whole, styles, .. } = first_runs(compared);
    cluster::section_of_runs(&whole, &styles)
}

/// The latency by node, and what the nodes report about themselves.
fn node_tables(compared: &Compared, layout: SectionLayout) -> Vec<Section> {
    let StyledRuns { whole, styles, .. } = first_runs(compared);
    let is_of_one_load = compared.shape != Shape::Sweep && styles.len() <= MAX_COMPARED_RUNS;
    let by_node =
        is_of_one_load.then(|| nodes_of_runs_table(&whole, &styles, compared.input.measure));
    let reported = node_costs::table_of_comparison(&compared.figures);
    vec![
        new_section(layout, "nodes-asked", "Latency by node", Vec::from_iter(by_node))
            .ignoring_selection(),
        new_section(layout, "vitals", "Reported by the nodes", vec![reported]),
    ]
}

fn distribution_sections(compared: &Compared) -> Vec<Section> {
    let runs = compared.runs_of_first_row();
    let charts = distribution_charts(compared, &runs);
    let mut sections = vec![new_section(Main, "percentiles", "Distribution", vec![charts])];
    if runs.selected.len() == 2 {
        let dots = dots_of_runs(&runs.selected, &runs.styles, compared.request_groups.as_ref());
        let blocks = [dots].into_iter().chain(changed_headers_table(&runs.selected, &runs.styles));
        sections.insert(0, new_section(Main, "requests", "Requests", blocks.collect()));
    }
    if !compared.is_side_by_side() {
        sections.push(clients_section(compared, &runs));
    }
    sections
}

fn node_sections(compared: &Compared) -> Vec<Section> {
    let runs = compared.runs_of_first_row();
    let means =
        new_section(Main, "means", "Selected nodes", vec![node_means_block(compared, &runs)]);
    let pictures = (!leads_with_cluster(compared)).then(|| cluster_section(compared));
    let tables = node_tables(compared, Titled).into_iter();
    tables.chain([means]).chain(pictures).chain([clients_section(compared, &runs)]).collect()
}

fn clients_section(compared: &Compared, runs: &StyledRuns) -> Section {
    let chart = clients_block(&runs.whole, &runs.styles, compared.input.selection);
    new_section(Main, "entities", "Clients", vec![chart])
}

fn over_time_section(compared: &Compared) -> Section {
    let runs = compared.runs_of_first_row();
    let metrics = board_metrics(compared.input, compared.figures.table, compared.shape);
    let charts = time_charts(&compared.input.time_charts(&runs), &metrics);
    let charts = annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts);
    new_section(Main, "time", "Over time", vec![node_means_block(compared, &runs), charts])
}

/// The mean latency over time. Empty unless nodes are selected, which have no percentiles.
fn node_means_block(compared: &Compared, runs: &StyledRuns) -> Block {
    let over_time = compared.input.time_charts(runs);
    let mut charts = Vec::new();
    if over_time.has_only_means() {
        charts.push(over_time.latency(None, compared.input.percentile));
    }
    annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts)
}

/// Latency against throughput, and the curves that the board has no room for.
fn further_curves(compared: &Compared) -> Block {
    let grouping = compared.grouping();
    let pages = chart_pages(&compared.figures);
    let tail = tails_of(compared.figures.table).next_back();
    let option = |page: &ChartedGroups| {
        let rate = Metric::new(Statistic::Throughput, Scope::All);
        let latencies =
            compared.board_metrics.iter().filter(|metric| metric.is_latency()).chain(tail);
        let against = latencies.map(|metric| page.against_throughput(metric, &rate));
        let across = compared.board_metrics.iter().filter(|_| pages.len() > 1).chain(tail);
        let across = across.map(|metric| page.across_number(metric));
        let names = match page.groups[..] {
            [_, first, .., last] if grouping.names.len() > MAX_COMPARED_RUNS => {
                format!("{} to {}", grouping.names[first], grouping.names[last])
            }
            _ => String::new(),
        };
        let label = format!("{} {names}", grouping.rows[page.rows[0]].facet).trim().to_owned();
        (
            label,
            vec![charts_block(TAB_CHART_HEIGHT, ChartSync::None, against.chain(across).collect())],
        )
    };
    Block::Alternatives("Groups in the charts", pages.iter().map(option).collect())
}

/// The tab Details of a comparison.
fn detail_sections(compared: &Compared) -> Vec<Section> {
    let input = compared.input;
    let is_by_single_run = compared.grouping().is_by_single_run;
    let fields = if is_by_single_run { plan_difference_blocks(input) } else { Vec::new() };
    let differences = vec![
        Block::Facts(list_differences(input.whole_runs)),
        Block::Collapsible("All fields of the plans".into(), fields),
    ];
    let mut sections = vec![
        new_section(Titled, "errors", "Errors", error_blocks(input)).ignoring_selection(),
        new_section(Titled, "checks", "Checks that did not pass", open_check_blocks(input))
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
        new_section(Folded, "plans", "Changed settings", differences)
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    ];

    if is_by_single_run {
        sections.extend(single_run_sections(compared));
    } else if compared.shape == Shape::Ranking {
        let tables = vec![operation_tables(compared)];
        sections.push(new_section(Folded, "operations", "By operation", tables));
    }

    if !list_tabs(compared).contains(&ResultTab::Nodes) {
        sections.extend(node_tables(compared, Folded));
    }

    let runs = run_metadata_table(input.whole_runs, &input.names());
    sections.push(
        new_section(Folded, "runs", "Runs", vec![runs])
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    sections
}

/// A heading and a table for each run with errors.
fn error_blocks(input: ComparisonInput) -> Vec<Block> {
    let counts_from_warmup_end = time_origin_s(input.whole_runs) > 0;
    let mut blocks = Vec::new();
    for (name, run) in input.names().into_iter().zip(input.whole_runs) {
        if run.file.errors.is_empty() {
            continue;
        }
        let origin_s = if counts_from_warmup_end { time_origin_s(&[run]) } else { 0 };
        let mut table = error_messages_table(&Vec::from_iter(&run.file.errors), origin_s);
        if let Block::Table(table) = &mut table {
            table.label = format!("Errors of {name}");
        }
        blocks.extend([Block::Text(TextStyle::Heading, name), table]);
    }
    blocks
}

/// The checks that failed or were not made.
fn open_check_blocks(input: ComparisonInput) -> Vec<Block> {
    let mut blocks = Vec::new();
    for (name, run) in input.names().iter().zip(input.whole_runs) {
        for check in run.file.checks.iter().filter(|check| check.is_failed_or_unchecked()) {
            let text = format!("“{name}”: {}", checks::describe_check(check));
            blocks.push(Block::Check(check.status, text));
        }
    }
    blocks
}

/// The prefix of the paths of a simulation's parameters in a plan.
const SIMULATION_FIELDS: &str = "cluster.sim.";

/// The tables of the fields in which the compared plans differ.
fn plan_difference_blocks(input: ComparisonInput) -> Vec<Block> {
    let table = |name: &str, differences: Vec<PlanDifference>| {
        let heads = [text_column("setting")]
            .into_iter()
            .chain(input.styles.iter().map(|style| text_column(&style.name)));
        let rows = differences.into_iter().filter(|d| !is_generated_field(&d.field)).map(|d| {
            let values = d.values.iter().map(|value| format_field_value_with_unit(&d.field, value));
            [field_label(&d.field)].into_iter().chain(values).map(TableCell::from).collect()
        });
        DocumentTable::new(name, heads.collect(), rows.collect()).into_block()
    };
    let (parameters, settings) = collapsed_and_visible_differences(input.runs);
    let name = "Parameters of the simulation";
    vec![
        table("Settings", settings),
        Block::Collapsible(name.into(), vec![table(name, parameters)]),
    ]
}

/// The differences between plans: first those that are collapsed, then those that are shown. If
/// simulated runs are compared with real ones, the parameters of the simulation are collapsed,
/// because real runs have none.
fn collapsed_and_visible_differences(
    runs: &[&RunView],
) -> (Vec<PlanDifference>, Vec<PlanDifference>) {
    let both =
        runs.iter().any(|run| run.is_simulated()) && runs.iter().any(|run| !run.is_simulated());
    diff_run_plans(runs).into_iter().partition(|d| both && d.field.starts_with(SIMULATION_FIELDS))
}

/// The details that have a column or a bar for each run.
fn single_run_sections(compared: &Compared) -> Vec<Section> {
    let input @ ComparisonInput { runs, whole_runs, .. } = compared.input;
    let names = input.names();
    let metrics = AllMetrics::new(input, &compared.figures);
    let [of_all, of_each] = [metrics.of_all_operations(), metrics.of_each_operation()];
    let named_runs = names.iter().cloned().zip(runs.iter().copied());
    let bars = Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(named_runs));
    let note = hint_block(if bars.is_empty() { "" } else { latency_breakdown::TOTAL_NOTE });
    let mut groups = Vec::new();
    for (name, run) in names.iter().zip(whole_runs) {
        groups.extend(latency_groups::group_blocks_with_heading(name, run));
    }
    vec![
        new_section(Folded, "says", "Confidence intervals", interval_blocks(input, &metrics))
            .with_method(statistical_methods::SECTIONS),
        new_section(Folded, "numbers", "All metrics", vec![of_all])
            .with_method(statistical_methods::PERCENTILES),
        new_section(Folded, "operations", "All metrics by operation", vec![of_each]),
        new_section(Folded, "parts", "Where the time goes", vec![bars, note]),
        new_section(Folded, "camps", "Latency groups", groups)
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
    ]
}

fn interval_blocks(input: ComparisonInput, metrics: &AllMetrics) -> Vec<Block> {
    let ComparisonInput { intervals, control, measure, selection, .. } = input;
    if !selection.nodes.is_empty() {
        return vec![text_block(
            "There are none for single nodes, because files have no distribution by node and second.",
        )];
    }
    let mut blocks = vec![metrics.with_intervals()];
    if let Some(intervals) = intervals {
        let names = input.names();
        let of_control = control.and_then(|it| intervals.describe_control(it, measure, &names));
        blocks.extend(
            intervals.describe_problems(&names).into_iter().chain(of_control).map(text_block),
        );
    }
    blocks
}

fn operation_metrics<'a>(compared: &'a Compared) -> impl Iterator<Item = &'a Metric> {
    compared.figures.table.metrics.iter().filter(|metric| metric.operation().is_some())
}

fn operation_tables(compared: &Compared) -> Block {
    let option = |metric: &Metric| {
        let table = metrics_table(compared, &metric.name, std::slice::from_ref(metric));
        (metric.name.clone(), vec![table.into_block()])
    };
    Block::Alternatives("Operation", operation_metrics(compared).map(option).collect())
}

/// More histograms hide each other.
const MAX_OVERLAID_HISTOGRAMS: usize = 3;

/// Histograms of repeats are added up. Their percentile curves can't be merged.
fn distribution_charts(compared: &Compared, runs: &StyledRuns) -> Block {
    let ComparisonInput { measure, intervals, .. } = compared.input;
    let StyledRuns { selected, whole, styles } = runs;
    let has_repeats = selected.len() > compared.figures.styles.len();
    let mut list = Vec::new();
    let kinds = distribution_kinds(selected);
    if has_repeats || selected.len() <= MAX_OVERLAID_HISTOGRAMS {
        let note = histogram_note(whole, measure, has_repeats);
        for kind in &kinds {
            list.push(ChartWithNote::new(comparison_histogram(selected, styles, *kind), &note));
        }
    }
    if !has_repeats {
        let intervals = intervals.filter(|_| compared.grouping().is_by_single_run);
        // Only cluster latencies are known by kind.
        let kinds = if measure == Measure::Cluster { kinds } else { vec![None] };
        for kind in kinds {
            let curves = comparison_percentile_chart(selected, styles, measure, intervals, kind);
            list.push(ChartWithNote::without_note(curves));
        }
    }
    annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::None, list)
}

fn histogram_note(whole_runs: &[&RunView], measure: Measure, has_repeats: bool) -> String {
    let mut sentences = Vec::new();
    if has_repeats {
        sentences.push("All repeats together.".to_owned());
    }
    if measure != Measure::Cluster {
        sentences.push("This chart shows the cluster latency.".to_owned());
    }
    let lacking = whole_runs
        .iter()
        .filter(|run| run.histograms.is_empty() && run.total.successes() > 0)
        .count();
    if lacking > 0 {
        sentences.push(format!("There is no distribution for {lacking} of the runs."));
    }
    sentences.join(" ")
}

fn kind_of(metric: &Metric) -> Option<OperationKind> {
    if let Scope::Kind(kind) = metric.scope { Some(kind) } else { None }
}

/// A metric of one operation must be that of the runs' flow.
pub(super) fn time_chart(charts: &TimeCharts, metric: &Metric) -> ChartWithNote {
    match metric.statistic {
        _ if metric.operation().is_some() => charts.passes_of_each_run(metric),
        Statistic::Throughput | Statistic::Fault(_) => charts.throughput(),
        Statistic::Share(_) => charts.errors(),
        Statistic::Percentile(quantile) => charts.latency(
            kind_of(metric),
            Percentile::from_quantile(quantile).unwrap_or(Percentile::P50),
        ),
        _ => charts.latency(kind_of(metric), Percentile::P50),
    }
}

pub(super) fn explorer_of(charts: &TimeCharts, metric: &Metric) -> Option<TimeExplorer> {
    match metric.statistic {
        _ if metric.operation().is_some() => None,
        Statistic::Throughput | Statistic::Fault(_) => charts.explore_throughput(),
        Statistic::Share(_) => charts.explore_errors(),
        _ => charts.explore_latency(kind_of(metric)),
    }
}

/// One chart for each of the board's metrics.
pub(super) fn time_charts(charts: &TimeCharts, metrics: &[Metric]) -> Vec<ChartWithNote> {
    metrics.iter().map(|metric| time_chart(charts, metric)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn collapses_simulation_parameters_only_next_to_real_runs() {
        use fwit_analysis::run::sample::sample_run_view;
        let simulated = |name: &str| {
            let mut run = sample_run_view(name, 1.0);
            run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
            run.file.plan = fwit_plan::plan::serialization::to_plan_file(
                &fwit_plan::plan::preset_plan(name).unwrap(),
            );
            run
        };
        let real = sample_run_view("a", 1.0);
        let sim = simulated("three regions");
        let other = simulated("busy leader");
        let (hidden, visible) = collapsed_and_visible_differences(&[&real, &sim]);
        assert!(hidden.len() > 50 && visible.iter().any(|d| d.field == "cluster.protocol"));
        assert!(visible.iter().all(|d| !d.field.starts_with("cluster.sim.")), "{visible:?}");
        assert_eq!(collapsed_and_visible_differences(&[&sim, &other]).0, []);
    }
}

//! The tabs of a comparison.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::compare::MetricAcrossRuns;
use fwit_analysis::run::view::{Measure, RunView};

use super::board::{chart_pages, time_charts};
use super::list::runs_apart_blocks;
use super::main_table::{main_table, metrics_table};
use super::metrics::tails_of;
use super::{Compared, ComparisonInput, Shape, StyledRuns, tables};
use crate::charts;
use crate::charts::distributions::comparison_histogram;
use crate::charts::groups::ChartedGroups;
use crate::comparison::compared_runs::MAX_COMPARED_RUNS;
use crate::comparison::differences::list_differences;
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::time_parts::time_parts_section;
use crate::document::{
    Block, ChartSync, PageControl, Section, TAB_CHART_HEIGHT, TextStyle, annotated_charts_block,
    charts_block, hint_block, latency_groups, new_section, request_errors, text_block, traffic,
    trend,
};
use crate::library::trend::RunTrend;
use crate::page::view_state::ResultTab;
use crate::run::selection::time_origin_s;
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;

/// More histograms hide each other.
const MAX_OVERLAID_HISTOGRAMS: usize = 3;

pub(super) fn list_tabs(compared: &Compared) -> Vec<ResultTab> {
    let is_of_capacities = compared.figures.table.is_of_capacities();
    let can_chart_runs = !is_of_capacities && compared.figures.styles.len() <= MAX_COMPARED_RUNS;
    let any_run = |has_data: fn(&RunView) -> bool| {
        can_chart_runs && compared.input.whole_runs.iter().any(|run| has_data(run))
    };
    let has_distribution =
        any_run(|run| !run.histograms.is_empty() || !run.cluster_curves.is_empty());

    let mut tabs = vec![ResultTab::Summary];
    match compared.shape {
        Shape::Pair => {
            if has_distribution {
                tabs.push(ResultTab::Distribution);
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
                tabs.push(ResultTab::Distribution);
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
        ResultTab::Distribution => distribution_sections(compared),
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
        None => main_table(compared),
    };
    let mut blocks = vec![table.into_block(), Block::Control(PageControl::PairOperations)];
    blocks.extend(runs_apart_blocks(compared.grouping(), compared.input.comparison.measure));
    let mut sections = vec![new_section(Main, "summary", "Summary", blocks).in_text_if(true)];

    if compared.shape == Shape::Pair {
        let StyledRuns { selected, styles, .. } = compared.runs_of_first_row();
        let aside = time_parts_section(&selected, &styles).unwrap_or_else(|| {
            traffic::served_section(&selected, &styles, compared.input.selection)
        });
        sections.push(aside);
    }
    sections
}

fn distribution_sections(compared: &Compared) -> Vec<Section> {
    let runs = compared.runs_of_first_row();
    let charts = distribution_charts(compared, &runs);
    let mut sections = vec![new_section(Main, "percentiles", "Distribution", vec![charts])];
    if compared.shape == Shape::Ranking {
        sections.push(clients_section(compared, &runs));
    }
    sections
}

fn node_sections(compared: &Compared) -> Vec<Section> {
    let runs = compared.runs_of_first_row();
    let StyledRuns { selected, whole, styles } = runs.without_repeats();
    let diagrams = traffic::traffic_blocks(&selected, &whole, &styles, compared.input.selection);
    vec![
        new_section(Main, "means", "Selected nodes", vec![node_means_block(compared, &runs)]),
        new_section(Main, "traffic", "Traffic", diagrams),
        clients_section(compared, &runs),
    ]
}

fn clients_section(compared: &Compared, runs: &StyledRuns) -> Section {
    let chart = traffic::clients_block(&runs.whole, &runs.styles, compared.input.selection);
    new_section(Main, "entities", "Clients", vec![chart])
}

fn over_time_section(compared: &Compared) -> Section {
    let runs = compared.runs_of_first_row();
    let charts = time_charts(&compared.input.time_charts(&runs), &compared.board_metrics);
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

/// Histograms of repeats are added up. Their percentile curves can't be merged.
fn distribution_charts(compared: &Compared, runs: &StyledRuns) -> Block {
    let ComparisonInput { comparison, intervals, .. } = compared.input;
    let StyledRuns { selected, whole, styles } = runs;
    let has_repeats = selected.len() > compared.figures.styles.len();
    let mut list = Vec::new();
    if has_repeats || selected.len() <= MAX_OVERLAID_HISTOGRAMS {
        let note = histogram_note(whole, comparison.measure, has_repeats);
        list.push((comparison_histogram(selected, styles), note));
    }
    if !has_repeats {
        let intervals = intervals.filter(|_| compared.grouping().is_by_single_run);
        let curves =
            charts::comparison_percentile_chart(selected, styles, comparison.measure, intervals);
        list.push((curves, String::new()));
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

fn detail_sections(compared: &Compared) -> Vec<Section> {
    let input = compared.input;
    let is_by_single_run = compared.grouping().is_by_single_run;
    let fields = if is_by_single_run {
        tables::plan_difference_blocks(input.comparison)
    } else {
        Vec::new()
    };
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
        sections.extend(single_run_sections(input));
    } else if compared.shape == Shape::Ranking {
        let tables = vec![operation_tables(compared)];
        sections.push(new_section(Folded, "operations", "By operation", tables));
    }

    let runs = tables::run_metadata_table(input.whole_runs, &input.names());
    sections.push(
        new_section(Folded, "runs", "Runs", vec![runs])
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    sections
}

/// The details that have a column or a bar for each run.
fn single_run_sections(input: ComparisonInput) -> Vec<Section> {
    let ComparisonInput { comparison, runs, whole_runs, .. } = input;
    let names = input.names();
    let of_all = tables::metrics_table(comparison, "All operations", |metric| metric.op.is_none());
    let of_each = tables::metrics_table(comparison, "Each operation", |metric| metric.op.is_some());
    let named_runs = names.iter().cloned().zip(runs.iter().copied());
    let bars = Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(named_runs));
    let note = hint_block(if bars.is_empty() { "" } else { latency_breakdown::TOTAL_NOTE });
    let mut groups = Vec::new();
    for (name, run) in names.iter().zip(whole_runs) {
        groups.extend(latency_groups::group_blocks_with_heading(name, run));
    }
    vec![
        new_section(Folded, "says", "Confidence intervals", findings_blocks(input))
            .with_method(statistical_methods::SECTIONS)
            .in_text_if(true),
        new_section(Folded, "numbers", "All metrics", vec![of_all])
            .with_method(statistical_methods::PERCENTILES),
        new_section(Folded, "operations", "All metrics by operation", vec![of_each]),
        new_section(Folded, "parts", "Where the time goes", vec![bars, note]),
        new_section(Folded, "camps", "Latency groups", groups)
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
    ]
}

fn findings_blocks(
    ComparisonInput { comparison: c, selection, .. }: ComparisonInput,
) -> Vec<Block> {
    if !selection.nodes.is_empty() {
        return vec![text_block(
            "There are none for single nodes, because files have no distribution by node and second.",
        )];
    }
    let is_main = |metric: &MetricAcrossRuns| {
        metric.op.is_none()
            && ["throughput", "p50", "p99"].contains(&metric.id.as_str())
            && metric.changes.iter().flatten().any(|change| change.interval.is_some())
    };
    let table = tables::metrics_table(c, "Changes with 95 % confidence intervals", is_main);
    let lines = c.interval_problems.iter().chain(&c.control_findings).map(text_block);
    [table].into_iter().chain(lines).collect()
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
        let mut table =
            request_errors::error_messages_table(&Vec::from_iter(&run.file.errors), origin_s);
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

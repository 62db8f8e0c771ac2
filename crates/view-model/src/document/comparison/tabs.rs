//! The tabs of a comparison.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::compare::MetricAcrossRuns;
use fwit_analysis::run::view::{Measure, RunView};

use super::board::{chart_pages, time_charts};
use super::main_table::{main_table, metrics_table, tails_of};
use super::{Compared, ComparisonInput, Shape, tables};
use crate::charts;
use crate::charts::distributions::comparison_histogram;
use crate::charts::groups::ChartedGroups;
use crate::comparison::compared_runs::MAX_COMPARED_RUNS;
use crate::comparison::differences::list_differences;
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::time_parts::time_parts_section;
use crate::document::{
    Block, ChartSync, PageControl, Section, TAB_CHART_HEIGHT, TextStyle, annotated_charts_block,
    charts_block, hint_block, latency_groups, new_section, requests, text_block, traffic, trend,
};
use crate::library::trend::RunTrend;
use crate::page::view_state::ResultTab;
use crate::run::selection::time_origin_s;
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;

/// More histograms hide each other.
const MAX_OVERLAID_HISTOGRAMS: usize = 3;

pub(super) fn list_tabs(compared: &Compared) -> Vec<ResultTab> {
    let runs = compared.input.whole_runs;
    let table = compared.figures.table;
    let any = |has: fn(&RunView) -> bool| {
        !table.is_of_capacities()
            && compared.figures.styles.len() <= MAX_COMPARED_RUNS
            && runs.iter().any(|run| has(run))
    };
    let distribution = any(|run| !run.histograms.is_empty() || !run.cluster_curves.is_empty())
        .then_some(ResultTab::Distribution);
    let middle = match compared.shape {
        Shape::Pair => [
            distribution,
            any(|run| run.file.nodes.len() > 1 || !run.clients.is_empty())
                .then_some(ResultTab::Nodes),
        ],
        Shape::Ranking => {
            [any(|run| !run.seconds.is_empty()).then_some(ResultTab::OverTime), distribution]
        }
        Shape::Sweep => {
            let has_curves =
                !table.is_of_capacities() && compared.grouping().rows[0].position.is_some();
            [
                operation_metrics(compared).next().map(|_| ResultTab::Operations),
                has_curves.then_some(ResultTab::Curves),
            ]
        }
    };
    [ResultTab::Summary]
        .into_iter()
        .chain(middle.into_iter().flatten())
        .chain([ResultTab::Details])
        .collect()
}

/// `series` takes the place of the main table.
pub(super) fn sections_of(
    compared: &Compared,
    series: Option<&RunTrend>,
    tab: ResultTab,
) -> Vec<Section> {
    let input = compared.input;
    let (runs, whole_runs, styles) = compared.runs_of_first_row();
    let over_time = input.time_charts(&runs, &whole_runs, &styles);
    let time_block = |charts| annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::Time, charts);
    let means = || {
        time_block(if over_time.has_only_means() {
            vec![over_time.latency(None, input.percentile)]
        } else {
            Vec::new()
        })
    };
    let clients = || {
        new_section(
            Main,
            "entities",
            "Clients",
            vec![traffic::clients_block(&whole_runs, &styles, input.selection)],
        )
    };
    match tab {
        ResultTab::Summary => {
            let table = series
                .map_or_else(|| main_table(compared), |series| trend::runs_table(series, false));
            let mut blocks = vec![table.into_block(), Block::Control(PageControl::PairOperations)];
            blocks.extend(super::list::runs_apart_blocks(
                compared.grouping(),
                input.comparison.measure,
            ));
            let served = (compared.shape == Shape::Pair).then(|| {
                time_parts_section(&runs, &styles)
                    .unwrap_or_else(|| traffic::served_section(&runs, &styles, input.selection))
            });
            [new_section(Main, "summary", "Summary", blocks).in_text_if(true)]
                .into_iter()
                .chain(served)
                .collect()
        }
        ResultTab::Distribution => {
            let distribution = new_section(
                Main,
                "percentiles",
                "Distribution",
                vec![distribution_charts(compared)],
            );
            [distribution]
                .into_iter()
                .chain((compared.shape == Shape::Ranking).then(clients))
                .collect()
        }
        ResultTab::Nodes => {
            // The diagram is that of each group's first run.
            let is_first = |index: &usize| *index == 0 || styles[*index] != styles[index - 1];
            let firsts = (0..runs.len())
                .filter(is_first)
                .map(|index| (runs[index], whole_runs[index], styles[index].clone()));
            let (first_runs, first_whole_runs, first_styles): (Vec<_>, Vec<_>, Vec<_>) =
                firsts.collect();
            let diagrams = traffic::traffic_blocks(
                &first_runs,
                &first_whole_runs,
                &first_styles,
                input.selection,
            );
            vec![
                new_section(Main, "means", "Selected nodes", vec![means()]),
                new_section(Main, "traffic", "Traffic", diagrams),
                clients(),
            ]
        }
        ResultTab::OverTime => {
            let charts = time_block(time_charts(&over_time, &compared.board_metrics));
            vec![new_section(Main, "time", "Over time", vec![means(), charts])]
        }
        ResultTab::Operations => {
            vec![new_section(Main, "operations", "By operation", vec![operation_tables(compared)])]
        }
        ResultTab::Curves => {
            vec![new_section(Main, "curves", "Curves", vec![further_curves(compared)])]
        }
        ResultTab::Statistics | ResultTab::Details => detail_sections(compared),
    }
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
fn distribution_charts(compared: &Compared) -> Block {
    let (runs, whole_runs, styles) = compared.runs_of_first_row();
    let ComparisonInput { comparison, intervals, .. } = compared.input;
    let has_repeats = runs.len() > compared.figures.styles.len();
    let lacking = whole_runs
        .iter()
        .filter(|run| run.histograms.is_empty() && run.total.successes() > 0)
        .count();
    let notes = [
        has_repeats.then(|| "All repeats together.".into()),
        (comparison.measure != Measure::Cluster)
            .then(|| "This chart shows the cluster latency.".into()),
        (lacking > 0).then(|| format!("There is no distribution for {lacking} of the runs.")),
    ];
    let mut list = Vec::new();
    if has_repeats || runs.len() <= MAX_OVERLAID_HISTOGRAMS {
        list.push((
            comparison_histogram(&runs, &styles),
            Vec::<String>::from_iter(notes.into_iter().flatten()).join(" "),
        ));
    }
    if !has_repeats {
        let intervals = intervals.filter(|_| compared.grouping().is_by_single_run);
        list.push((
            charts::comparison_percentile_chart(&runs, &styles, comparison.measure, intervals),
            String::new(),
        ));
    }
    annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::None, list)
}

fn detail_sections(compared: &Compared) -> Vec<Section> {
    let input @ ComparisonInput { comparison, runs, whole_runs, .. } = compared.input;
    let names = input.names();
    let is_by_single_run = compared.grouping().is_by_single_run;
    let mut sections = Vec::from(
        problem_sections(input)
            .map(|section| section.clone().in_text_if(section.is_brief && is_by_single_run)),
    );
    let fields =
        if is_by_single_run { tables::plan_difference_blocks(comparison) } else { Vec::new() };
    let differences = vec![
        Block::Facts(list_differences(whole_runs)),
        Block::Collapsible("All fields of the plans".into(), fields),
    ];
    sections.push(
        new_section(Folded, "plans", "Changed settings", differences)
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    if is_by_single_run {
        let bars = Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(
            names.iter().cloned().zip(runs.iter().copied()),
        ));
        let note = hint_block(if bars.is_empty() { "" } else { latency_breakdown::TOTAL_NOTE });
        let groups = names
            .iter()
            .zip(whole_runs)
            .flat_map(|(name, run)| latency_groups::group_blocks_with_heading(name, run));
        sections.extend([
            new_section(Folded, "says", "Confidence intervals", findings_blocks(input))
                .with_method(statistical_methods::SECTIONS)
                .in_text_if(true),
            new_section(
                Folded,
                "numbers",
                "All metrics",
                vec![tables::metrics_table(comparison, "All operations", |metric| {
                    metric.op.is_none()
                })],
            )
            .with_method(statistical_methods::PERCENTILES),
            new_section(
                Folded,
                "operations",
                "All metrics by operation",
                vec![tables::metrics_table(comparison, "Each operation", |metric| {
                    metric.op.is_some()
                })],
            ),
            new_section(Folded, "parts", "Where the time goes", vec![bars, note]),
            new_section(Folded, "camps", "Latency groups", groups.collect())
                .with_method(statistical_methods::GROUPS)
                .ignoring_selection(),
        ]);
    } else if compared.shape == Shape::Ranking {
        sections.push(new_section(
            Folded,
            "operations",
            "By operation",
            vec![operation_tables(compared)],
        ));
    }
    sections.push(
        new_section(Folded, "runs", "Runs", vec![tables::run_metadata_table(whole_runs, &names)])
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    sections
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

fn problem_sections(input: ComparisonInput) -> [Section; 2] {
    let names = input.names();
    let whole_runs = input.whole_runs;
    let errors = names
        .iter()
        .zip(whole_runs)
        .filter(|(_, run)| !run.file.errors.is_empty())
        .flat_map(|(name, run)| {
            let origin_s = if time_origin_s(whole_runs) > 0 { time_origin_s(&[run]) } else { 0 };
            let mut table =
                requests::error_messages_table(&Vec::from_iter(&run.file.errors), origin_s);
            if let Block::Table(table) = &mut table {
                table.label = format!("Errors of {name}");
            }
            [Block::Text(TextStyle::Heading, name.clone()), table]
        });
    let problems = names.iter().zip(whole_runs).flat_map(|(name, run)| {
        let problems = run.file.checks.iter().filter(|check| check.is_failed_or_unchecked());
        problems.map(move |check| {
            Block::Check(check.status, format!("“{name}”: {}", checks::describe_check(check)))
        })
    });
    [
        new_section(Titled, "errors", "Errors", errors.collect()).ignoring_selection(),
        new_section(Titled, "checks", "Checks that did not pass", problems.collect())
            .in_text_if(true)
            .ignoring_selection(),
    ]
}

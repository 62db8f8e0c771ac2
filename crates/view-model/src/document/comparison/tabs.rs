//! The tabs of a comparison.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::RunView;

use super::by_operation::{operation_metrics, operation_tables};
use super::details_tab::detail_sections;
use super::distribution_tab::distribution_charts;
use super::list::runs_apart_blocks;
use super::main_table::main_table;
use super::metrics::tails_of;
use super::over_time::time_charts;
use super::pages::chart_pages;
use super::styled_runs::StyledRuns;
use super::{Compared, Shape};
use crate::charts::groups::ChartedGroups;
use crate::comparison::compared_runs::MAX_COMPARED_RUNS;
use crate::document::SectionLayout::Main;
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, annotated_charts_block};
use crate::document::client_dots::clients_block;
use crate::document::section::new_section;
use crate::document::served::served_section;
use crate::document::time_parts::time_parts_section;
use crate::document::{Block, ChartSync, PageControl, Section, charts_block, traffic, trend};
use crate::library::trend::RunTrend;
use crate::page::view_state::ResultTab;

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
        let aside = time_parts_section(&selected, &styles)
            .unwrap_or_else(|| served_section(&selected, &styles, compared.input.selection));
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
    let chart = clients_block(&runs.whole, &runs.styles, compared.input.selection);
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

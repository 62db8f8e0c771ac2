//! The document of repeats and sweeps.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::{Conclusion, Metric};
use fwit_analysis::run::view::{Percentile, RunView};

use super::group_tables::{main_table, operations_table};
use super::{
    ComparisonInput, answer_blocks, distribution_charts, problem_sections, tables,
    time_charts_block,
};
use crate::charts::groups::ChartedGroups;
use crate::comparison::caveats::side_effects;
use crate::comparison::change::CERTAINTY_LEGEND;
use crate::comparison::compared_runs::{MAX_COMPARED_RUNS, RunStyle};
use crate::comparison::differences::{RunDifference, describe_leaders, join_values, list_problems};
use crate::document::{
    Block, ChartSync, Document, MAIN_CHART_HEIGHT, PageControl, Selector, charts_block, hint_block,
    new_section,
};
use crate::page::view_state::ResultTab;
use crate::tone::ColorTone;

const MAX_LISTED_DIFFERENCES: usize = 4;
const DOT_ROW_HEIGHT: f64 = 32.0;

pub(super) fn groups_document(input: ComparisonInput, grouping: &Grouping) -> Document {
    let ComparisonInput { comparison, whole_runs, selection, .. } = input;
    let is_of_capacities = whole_runs.iter().all(|run| run.file.capacity.is_some());
    let runs = if is_of_capacities { whole_runs } else { input.runs };
    let has_percentile = runs.iter().any(|run| {
        let latency = run.total.latency(comparison.measure);
        latency.percentile_us_if_enough_samples(input.percentile).is_some()
    });
    let missing =
        Some(input.percentile).filter(|chosen| !has_percentile && *chosen != Percentile::P50);
    let input = ComparisonInput {
        percentile: missing.map_or(input.percentile, |_| Percentile::P50),
        ..input
    };
    let table = GroupTable::new(grouping, runs, comparison.measure, input.percentile, None);
    let differences = list_differences(input, grouping);
    let (mut lead, findings) =
        answer_blocks(ComparisonInput { runs, ..input }, &table, differences, missing);
    lead.extend((!is_of_capacities).then_some(Block::Control(PageControl::Filter)));
    let mut charts = dashboard_charts(input, &table);
    charts.insert(charts.len().min(1), group_charts_block(&table, runs));
    charts.retain(|block| !block.is_empty());
    let mut charts = charts.into_iter();
    lead.extend(charts.next());
    let legend = format!(
        "Typical value ± largest deviation of a repeat; change with its 95 % confidence interval. \
         Corrected for all rows and metrics: {CERTAINTY_LEGEND}"
    );
    lead.extend([
        main_table(&table, &findings),
        hint_block(input.ignored_nodes_note()),
        hint_block(if grouping.names.len() > 1 { &legend } else { "" }),
    ]);
    lead.extend(charts.chain([Block::Control(PageControl::PairOperations)]));
    let mut sections = vec![new_section(
        ResultTab::Operations,
        "operations",
        "By operation",
        vec![operations_table(&table)],
    )];
    sections
        .extend(problem_sections(input).map(|section| section.with_shown_in_text_reports(false)));
    sections.push(
        new_section(
            ResultTab::Details,
            "runs",
            "Runs",
            vec![tables::run_metadata_table(whole_runs, &input.names())],
        )
        .ignoring_selection(),
    );
    let title = match grouping.names.len() {
        1 => grouping
            .across
            .as_ref()
            .map_or("Repeats".into(), |across| format!("Sweep across {across}")),
        2..=4 => grouping.names.join(" vs. "),
        count => format!("{count} groups"),
    };
    Document::new(
        &title,
        vec![grouping.describe(), format!("{} latency", comparison.measure.name())],
        "",
        lead,
    )
    .with_time_range(selection.seconds)
    .with_sections(sections)
}

/// The charts over time and the distributions, if the table has one row.
fn dashboard_charts(input: ComparisonInput, table: &GroupTable) -> Vec<Block> {
    let [row] = table.grouping.rows.as_slice() else { return Vec::new() };
    if row.runs.len() > MAX_COMPARED_RUNS || table.is_of_capacities() {
        return Vec::new();
    }
    let styles = Vec::from_iter(
        row.runs
            .iter()
            .zip(RunStyle::for_names(&table.grouping.names))
            .flat_map(|(group, style)| vec![style; group.len()]),
    );
    let [runs, whole_runs] = &[input.runs, input.whole_runs]
        .map(|all| Vec::from_iter(row.runs.iter().flatten().map(|run| all[*run])));
    let mut distributions = distribution_charts(
        ComparisonInput { runs, whole_runs, styles: &styles, intervals: None, ..input },
        true,
    );
    if let Block::Charts(panels) = &mut distributions {
        panels.iter_mut().for_each(|panel| panel.note.insert_str(0, "All repeats together. "));
    }
    vec![
        time_charts_block(runs, whole_runs, &styles, input.comparison.measure, input.percentile),
        distributions,
    ]
}

/// Latency and throughput of all groups. Further dimensions, and groups beyond the number of
/// colours, get a selector.
pub fn group_charts_block(table: &GroupTable, runs: &[&RunView]) -> Block {
    let Grouping { rows, names, .. } = table.grouping;
    let mut options = Vec::new();
    for facet in Vec::from_iter(0..rows.len()).chunk_by(|a, b| rows[*a].facet == rows[*b].facet) {
        for first in (1..names.len().max(2)).step_by(MAX_COMPARED_RUNS - 1) {
            let groups = Vec::from_iter(
                [0].into_iter().chain((first..names.len()).take(MAX_COMPARED_RUNS - 1)),
            );
            let range = if names.len() > MAX_COMPARED_RUNS {
                format!("{} to {}", names[first], names[groups[groups.len() - 1]])
            } else {
                String::new()
            };
            options.push((
                format!("{} {range}", rows[facet[0]].facet).trim().to_string(),
                vec![facet_charts(ChartedGroups { table, rows: facet, groups: &groups }, runs)],
            ));
        }
    }
    Block::Alternatives(Selector::Menu("Groups in the charts"), options)
}

fn facet_charts(charted: ChartedGroups, runs: &[&RunView]) -> Block {
    let ChartedGroups { table, rows, groups } = charted;
    let find = |matches: &dyn Fn(&Metric) -> bool| {
        let is_match = |metric: &Metric| metric.operation().is_none() && matches(metric);
        Vec::from_iter((0..table.metrics.len()).filter(|metric| is_match(&table.metrics[*metric])))
    };
    let chosen = table.metrics[0].statistic;
    let latency = &find(&|metric| metric.is_latency() && metric.statistic == chosen);
    let rate = &find(&|metric| !metric.is_latency());
    // Of two tails, the last one has enough samples for a verdict.
    let tails = find(&|metric| metric.is_latency() && metric.statistic != chosen);
    let tail = &Vec::from_iter(tails.last().copied());
    let has_tail_finding = (1..table.grouping.names.len()).any(|group| {
        let mut findings = Conclusion::new(&table.judgements_of(group)).findings();
        findings
            .any(|finding| tail.iter().any(|tail| table.metrics[*tail] == finding.estimate.metric))
    });
    let (main, block) = (
        [latency, rate]
            .into_iter()
            .chain(has_tail_finding.then_some(tail))
            .filter(|metrics| !metrics.is_empty()),
        |charts| charts_block(MAIN_CHART_HEIGHT, ChartSync::None, charts),
    );
    if table.is_of_capacities() && rows.len() == 1 {
        return block(vec![charted.capacity_curves(runs), charted.dot_plot(rate)]);
    }
    if table.grouping.rows[rows[0]].position.is_none() {
        let lines =
            latency.len().max(1) * if table.cells.len() > 1 { rows.len() } else { groups.len() };
        return charts_block(
            90.0 + DOT_ROW_HEIGHT * lines as f64,
            ChartSync::None,
            main.map(|metrics| charted.dot_plot(metrics)).collect(),
        );
    }
    let against = [latency, tail]
        .into_iter()
        .filter(|metrics| !metrics.is_empty())
        .map(|metrics| charted.against_throughput(metrics, rate[0]));
    let mut views = vec![(
        format!("By {}", table.grouping.across.as_deref().unwrap_or_default()),
        vec![block(main.map(|metrics| charted.across_number(metrics)).collect())],
    )];
    views.extend(
        (!latency.is_empty())
            .then(|| ("Latency against throughput".into(), vec![block(against.collect())])),
    );
    Block::Alternatives(Selector::Buttons("Kind of chart"), views)
}

/// The side effects, and what went wrong in single runs.
fn list_differences(input: ComparisonInput, grouping: &Grouping) -> Vec<RunDifference> {
    let settings = Vec::from_iter(side_effects(grouping).map(|(label, text)| RunDifference {
        label: label.into(),
        text,
        tone: ColorTone::Plain,
    }));
    let mut problems = list_problems(input.whole_runs, &input.names());
    problems.retain(|_| input.whole_runs.iter().any(|run| run.file.capacity.is_none()));
    let leaders = Vec::from_iter(input.whole_runs.iter().map(|run| describe_leaders(run)));
    problems.extend(leaders.iter().any(|leader| *leader != leaders[0]).then(|| RunDifference {
        label: "Leader".into(),
        text: join_values(&leaders),
        tone: ColorTone::Warn,
    }));
    let shorten = |(mut list, label): (Vec<RunDifference>, &str)| {
        if let more @ 2.. = list.len().saturating_sub(MAX_LISTED_DIFFERENCES - 1) {
            list.splice(
                MAX_LISTED_DIFFERENCES - 1..,
                [RunDifference {
                    label: label.into(),
                    text: more.to_string(),
                    tone: ColorTone::Plain,
                }],
            );
        }
        list
    };
    [(settings, "Other changed settings"), (problems, "Other problems")].map(shorten).concat()
}

//! The document of repeats and sweeps.

use fwit_analysis::run::view::{Percentile, RunEndReason, RunView};
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::group_tables::{main_table, operations_table};
use super::{
    ComparisonInput, distribution_charts, list_warnings, problem_sections, tables,
    time_charts_block,
};
use crate::charts::groups::ChartedGroups;
use crate::comparison::compared_runs::{MAX_COMPARED_RUNS, RunStyle};
use crate::comparison::differences::{RunDifference, describe_leaders, join_values, list_problems};
use crate::comparison::groups::{GroupTable, MetricKind, groups_headline, list_findings};
use crate::document::Selector;
use crate::document::{
    Block, ChartSync, CheckStatus, Document, MAIN_CHART_HEIGHT, PageControl, TextStyle,
    charts_block, hint_block, new_section, note_block,
};
use crate::number_format::format_count_with_noun;
use crate::page::view_state::{ResultTab, percentile_label};
use crate::run::selection::selection_label;
use crate::tone::ColorTone;
use fwit_analysis::grouping::{Dimension, Grouping};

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
    let table = GroupTable::new(grouping, runs, comparison.measure, input.percentile);
    let mut headline = groups_headline(&table);
    for RunDifference { label, text, tone } in list_side_effects(grouping) {
        if tone == ColorTone::Warn {
            headline +=
                &format!(" The groups also differ in {label} ({text}), which affects the results.");
        }
    }
    if let Some(missing) = missing {
        headline += &format!(" These runs have no {}.", percentile_label(missing));
    }
    if !selection.is_whole_run() && !is_of_capacities {
        headline += &format!(" ({})", selection_label(selection));
    }
    if let count @ 1.. = whole_runs
        .iter()
        .filter(|run| run.file.checks.iter().any(|check| check.status == CheckStatus::Failed))
        .count()
    {
        headline += &format!(" A check failed in {}.", format_count_with_noun(count as u64, "run"));
    }
    let mut lead = vec![
        Block::Text(TextStyle::Verdict, headline),
        Block::Differences(list_differences(input, grouping)),
    ];
    lead.extend(caveats_note(input, &table));
    lead.push(Block::Control(PageControl::Grouping));
    lead.extend((!is_of_capacities).then_some(Block::Control(PageControl::Filter)));
    let mut charts = dashboard_charts(input, &table);
    charts.insert(charts.len().min(1), group_charts_block(&table, runs));
    charts.retain(|block| !block.is_empty());
    let mut charts = charts.into_iter();
    lead.extend(charts.next());
    let legend = match is_of_capacities {
true => "Capacities are estimates. ● beyond noise · ◐ ○ not proven · no mark: not known. Changes have their 95 % confidence interval.".into(),
false => format!("Typical value ± largest deviation of a repeat; change with its 95 % confidence interval. ● beyond the noise between runs, corrected for the rows and metrics of this view · ◐ possible, but not proven after that correction · ○ within noise · no mark: fewer than {MIN_REPEATS_FOR_INTERVAL} repeats · – no run, or too few requests") };
    lead.extend([
        main_table(&table),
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
    let find = |matches: fn(&MetricKind) -> bool| {
        Vec::from_iter(
            (0..table.metrics.len()).filter(|metric| matches(&table.metrics[*metric].kind)),
        )
    };
    let [latency, tail, rate] = &[
        find(|kind| matches!(kind, MetricKind::Latency | MetricKind::LatencyOfKind(_))),
        find(|kind| *kind == MetricKind::TailLatency),
        find(|kind| matches!(kind, MetricKind::Throughput | MetricKind::Capacity)),
    ];
    let has_tail_finding =
        list_findings(table).iter().any(|finding| table.concerns_only_tail(finding));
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

/// What else differs between the compared groups.
fn list_side_effects(grouping: &Grouping) -> Vec<RunDifference> {
    const MAX_VALUES_CHARS: usize = 70;
    let groups = Vec::from_iter(
        grouping
            .rows
            .iter()
            .map(|row| Vec::from_iter(row.runs.iter().filter_map(|group| group.first()))),
    );
    let side_effect = |dimension: &Dimension| {
        let values = groups
            .iter()
            .map(|runs| Vec::from_iter(runs.iter().map(|run| dimension.values[**run].clone())))
            .find(|values| values.iter().any(|value| *value != values[0]))?;
        let text = Some(join_values(&values))
            .filter(|text| text.len() <= MAX_VALUES_CHARS)
            .unwrap_or("differs".into());
        Some(RunDifference {
            label: dimension.name.clone(),
            text,
            tone: if ["clients", "rate", "tool", "path"].contains(&dimension.name.as_str()) {
                ColorTone::Warn
            } else {
                ColorTone::Plain
            },
        })
    };
    Vec::from_iter(
        grouping
            .dimensions
            .iter()
            .flat_map(Dimension::members)
            .filter(|dimension| dimension.name != grouping.by)
            .filter_map(side_effect),
    )
}

/// The side effects, and what went wrong in single runs.
fn list_differences(input: ComparisonInput, grouping: &Grouping) -> Vec<RunDifference> {
    let settings = list_side_effects(grouping);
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

fn caveats_note(input: ComparisonInput, table: &GroupTable) -> Option<Block> {
    let mut caveats = list_warnings(input);
    caveats.extend(table.describe_disturbed_cells().take(MAX_LISTED_DIFFERENCES));
    if let copies @ 1.. = table.grouping.copies {
        caveats
            .push(format!("{} left out", format_count_with_noun(copies as u64, "duplicate run")));
    }
    let is_behind = |RunView { file, total, .. }: &RunView| {
        let sent = total.rate_per_s / (1.0 - total.error_share());
        file.capacity.is_none()
            && file.plan.load.stages.is_empty()
            && file
                .plan
                .load
                .rate_per_s
                .is_some_and(|rate| sent < 0.8 * rate && rate * file.window.measured_s > 200.0)
    };
    caveats.extend(
        input.quoted_names_where(is_behind).map(|names| format!("{names} fell behind the rate")),
    );
    caveats.extend(
        input
            .quoted_names_where(|run| {
                run.file.ended != RunEndReason::Completed && run.file.capacity.is_none()
            })
            .map(|names| format!("{names} ended early")),
    );
    caveats.extend(
        input
            .quoted_names_where(|run| run.inconclusive_reason.is_some())
            .map(|names| format!("nearly all responses to an operation were useless in {names}")),
    );
    let lengths = || {
        input
            .whole_runs
            .iter()
            .filter(|run| run.file.source.is_some())
            .map(|run| run.file.window.measured_s)
    };
    let (shortest, longest) = (lengths().fold(f64::MAX, f64::min), lengths().fold(0.0, f64::max));
    let tone = if caveats.is_empty() { ColorTone::Plain } else { ColorTone::Warn };
    caveats.extend(
        (longest > 1.5 * shortest)
            .then(|| format!("the runs last from {shortest:.1} to {longest:.1} s")),
    );
    caveats.extend(
        input
            .whole_runs
            .iter()
            .all(|run| run.is_simulated())
            .then(|| "the runs are simulated".into()),
    );
    caveats.extend(input.whole_runs.iter().find(|run| !run.file.left_out.is_empty()).map(|run| {
        if run.seconds.is_empty() {
            "the link leaves out the details per second"
        } else {
            "the link has less detail than the files"
        }
        .into()
    }));
    (!caveats.is_empty())
        .then(|| note_block(tone, format!("Caveats: {}.", caveats.join("; ")), Vec::new()))
}

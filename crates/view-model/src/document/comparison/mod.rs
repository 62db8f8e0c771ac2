//! Builds the document that compares separate runs: a dashboard, followed by tabs with details.

mod group_tables;
mod groups;
mod tables;
#[cfg(test)]
mod tests;
pub(super) mod tiles;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::JudgedMetric;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::compare::{MetricAcrossRuns, RunComparison};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use super::{
    Block, ChartSync, Document, MAIN_CHART_HEIGHT, PageControl, Section, TextStyle,
    annotated_charts_block, caveats_block, chart_block, headline_blocks, hint_block,
    latency_groups, new_section, text_block,
};
use crate::charts::distributions::{comparison_client_chart, comparison_histogram};
use crate::charts::over_time::{ChartedRun, latency_over_time, throughput_over_time};
use crate::charts::{self, shift};
use crate::comparison::caveats::list_caveats;
use crate::comparison::change::CERTAINTY_LEGEND;
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::differences::{RunDifference, list_differences};
use crate::comparison::headline::{HeadlineInput, comparison_answer};
use crate::page::view_state::{ResultTab, percentile_label};
use crate::run::selection::{NODES_IGNORED_NOTE, selection_label};
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;

pub use self::groups::group_charts_block;

const UNPAIRED_OPERATIONS_HINT: &str = "Operations are compared by name. Pair those with different \
    names in the page, or with `fwit compare --pair`.";

/// The lists have one entry per run, the baseline first.
#[derive(Clone, Copy, Debug)]
pub struct ComparisonInput<'a> {
    /// Computed from `runs`.
    pub comparison: &'a RunComparison,
    /// The selected part of each of `whole_runs`. Their time buckets must have the same width.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub styles: &'a [RunStyle],
    pub intervals: Option<&'a ComparisonIntervals>,
    /// Its seconds are on the runs' [`CommonTimeAxis`].
    pub selection: &'a RunSelection,
    pub percentile: Percentile,
    /// `None` compares each run with the first.
    pub grouping: Option<&'a Grouping>,
}

impl ComparisonInput<'_> {
    fn names(&self) -> Vec<String> {
        self.styles.iter().map(|style| style.name.clone()).collect()
    }

    /// Says so if the tables and distributions can't follow the node filter.
    fn ignored_nodes_note(&self) -> &'static str {
        let is_ignored = self.selection.seconds.is_some() && !self.selection.nodes.is_empty();
        if is_ignored { NODES_IGNORED_NOTE } else { "" }
    }
}

/// Latency and throughput over time. The lists are those of [`ComparisonInput`].
pub fn time_charts_block(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    styles: &[RunStyle],
    measure: Measure,
    percentile: Percentile,
) -> Block {
    let axis = CommonTimeAxis::new(whole_runs.iter().map(|run| &run.file));
    let charted = whole_runs.iter().zip(runs).zip(styles);
    let charted: Vec<ChartedRun> = charted
        .map(|((whole, selected), style)| ChartedRun {
            whole,
            selected,
            style: Some(style),
            origin_s: axis.origin_s(&whole.file),
        })
        .collect();
    let charts =
        vec![latency_over_time(&charted, measure, percentile), throughput_over_time(&charted)];
    annotated_charts_block(MAIN_CHART_HEIGHT, ChartSync::Time, charts)
}

pub fn comparison_document(input: ComparisonInput) -> Document {
    match input.grouping.filter(|grouping| !grouping.is_by_single_run) {
        Some(grouping) => groups::groups_document(input, grouping),
        None => single_runs_document(input),
    }
}

/// The blocks above the filters, and the findings that the headline names. `missing` is a
/// percentile that was chosen, and that no run has.
fn answer_blocks(
    input: ComparisonInput,
    table: &GroupTable,
    differences: Vec<RunDifference>,
    missing: Option<Percentile>,
) -> (Vec<Block>, Vec<JudgedMetric>) {
    let ComparisonInput { runs, whole_runs, selection, .. } = input;
    let measure = input.comparison.measure;
    let headline_input = HeadlineInput { table, runs, whole_runs, names: &input.names(), measure };
    let mut caveats = list_caveats(headline_input);
    let line = missing.map(|missing| format!("These runs have no {}.", percentile_label(missing)));
    caveats.add(Cause::MissingValues, line);
    let lighter_load =
        caveats.line(Cause::Browser).map(|_| Block::Control(PageControl::LighterLoad));
    let mut answer = comparison_answer(headline_input, &mut caveats);
    // People quote headlines, so they name the filter.
    if !selection.is_whole_run() && !table.is_of_capacities() {
        answer.headline.text.pop();
        answer.headline.text += &format!(" ({}).", selection_label(selection));
    }
    let tiled = match &table.cells[..] {
        _ if answer.is_of_step => answer.findings.iter().collect(),
        [cells] if cells.len() == 2 && !table.is_of_capacities() => {
            let judgement = &cells[1].judgement;
            Vec::from_iter(judgement.metrics.iter().chain(&judgement.responses).filter(|judged| {
                tiles::is_key_metric(judged, input.percentile.quantile())
                    || answer.findings.contains(judged)
            }))
        }
        _ => Vec::new(),
    };
    let tiles = tiled.into_iter().map(tiles::change_tile).chain(tiles::leader_share_tile(input));
    let mut blocks = headline_blocks(answer.headline);
    blocks.extend([Block::Tiles(tiles.collect()), Block::Differences(differences)]);
    blocks.extend(caveats_block(&caveats).into_iter().chain(lighter_load));
    blocks.push(Block::Control(PageControl::Grouping));
    (blocks, answer.findings)
}

fn single_runs_document(input: ComparisonInput) -> Document {
    let ComparisonInput { comparison, runs, whole_runs, styles, percentile, .. } = input;
    let names = input.names();
    let grouping = Grouping::of_single_runs(names.clone());
    let table = GroupTable::new(&grouping, runs, comparison.measure, percentile, Some(comparison));
    let (mut lead, _) = answer_blocks(input, &table, list_differences(whole_runs, &names), None);
    let charts = time_charts_block(runs, whole_runs, styles, comparison.measure, percentile);
    lead.extend([
        Block::Control(PageControl::Filter),
        if charts.is_empty() { hint_block("These files have no data over time.") } else { charts },
    ]);
    let statistic = table.metrics[0].column().unwrap_or(StatColumn::Rate);
    let facts = [
        format!("baseline: {}", names.first().map_or("", String::as_str)),
        format!("{} {} latency", statistic.id(), comparison.measure.name()),
        selection_label(input.selection),
    ];
    let facts = facts.into_iter().filter(|fact| !fact.is_empty()).collect();
    let mut document = Document::new(&names.join(" vs. "), facts, "", lead)
        .with_time_range(input.selection.seconds);
    let has_many_runs = input.runs.len() > 2;
    let ops: Vec<_> = input.runs.iter().map(|run| run.op_names()).collect();
    let has_unpaired = !unmatched_operations(&ops).is_empty();
    document.lead.push(if has_many_runs {
        tables::runs_table(input, &table)
    } else {
        super::traffic::traffic_block(input.runs, input.whole_runs, input.styles, input.selection)
    });
    document.lead.extend([
        distribution_charts(input, false),
        tables::operations_table(input, statistic),
        hint_block(input.ignored_nodes_note()),
        hint_block(CERTAINTY_LEGEND),
        hint_block(if has_unpaired { UNPAIRED_OPERATIONS_HINT } else { "" }),
        Block::Control(PageControl::PairOperations),
    ]);
    document.with_sections(detail_sections(input))
}

/// The distribution of requests, next to that of clients or, without clients, the percentiles.
fn distribution_charts(input: ComparisonInput, has_repeats: bool) -> Block {
    const MAX_OVERLAID_HISTOGRAMS: usize = 3;
    const CLIENT_ROW_HEIGHT: f64 = 44.0;
    let ComparisonInput { comparison, runs, whole_runs, styles, selection, .. } = input;
    let mut notes = vec![input.ignored_nodes_note().to_string()];
    notes.extend(
        (comparison.measure != Measure::Cluster)
            .then(|| "This chart shows the cluster latency.".into()),
    );
    let lacking =
        whole_runs.iter().filter(|run| run.histograms.is_empty() && run.total.successes() > 0);
    if let count @ 1.. = lacking.count() {
        notes.push(format!("There is no distribution for {count} of the runs."));
    }
    let histogram = (comparison_histogram(runs, styles), notes.join(" ").trim().to_string());
    let percentiles = || {
        // Percentile curves can't be merged.
        if has_repeats {
            return (Ok(None), String::new());
        }
        let chart =
            charts::comparison_percentile_chart(runs, styles, comparison.measure, input.intervals);
        (chart, input.ignored_nodes_note().to_string())
    };
    let (clients, rows) = comparison_client_chart(whole_runs, styles, selection);
    let first = if runs.len() > MAX_OVERLAID_HISTOGRAMS && rows > 0 && !has_repeats {
        percentiles()
    } else {
        histogram
    };
    let second = if rows == 0 {
        percentiles()
    } else if selection.seconds.is_some() {
        (clients, "The whole run is shown: files have no data over time for single clients.".into())
    } else {
        (clients, String::new())
    };
    let height = f64::max(240.0, 40.0 + CLIENT_ROW_HEIGHT * rows as f64);
    annotated_charts_block(height, ChartSync::None, vec![first, second])
}

fn detail_sections(input: ComparisonInput) -> Vec<Section> {
    let ComparisonInput { comparison: c, runs, whole_runs, styles, .. } = input;
    let names = input.names();
    let named = || names.iter().cloned().zip(runs.iter().copied());
    let with_note = |blocks: Vec<Block>| {
        blocks.into_iter().chain([hint_block(input.ignored_nodes_note())]).collect()
    };
    let percentiles = charts::comparison_percentile_chart(runs, styles, c.measure, input.intervals);
    let shifts: Vec<_> = styles.iter().cloned().zip(c.shift.iter().cloned()).collect();
    let shifts = shift::comparison_shift_chart(names.first().map_or("", String::as_str), &shifts);
    let is_total = |metric: &MetricAcrossRuns| metric.op.is_none();
    let bars = Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(named()));
    let bars = if bars.is_empty() {
        Vec::new()
    } else {
        vec![bars, hint_block(latency_breakdown::TOTAL_NOTE)]
    };
    let groups = names
        .iter()
        .zip(whole_runs)
        .flat_map(|(name, run)| latency_groups::group_blocks_with_heading(name, run));
    let [errors, checks] = problem_sections(input);
    vec![
        new_section(
            ResultTab::Charts,
            "percentiles",
            "Percentiles",
            with_note(vec![chart_block(320.0, percentiles)]),
        ),
        new_section(ResultTab::Operations, "parts", "Where the time goes", bars),
        new_section(
            ResultTab::Operations,
            "numbers",
            "All metrics",
            with_note(vec![tables::metrics_table(c, "All operations", is_total)]),
        )
        .with_method(statistical_methods::PERCENTILES),
        new_section(
            ResultTab::Operations,
            "operations",
            "All metrics by operation",
            vec![Block::Collapsible(
                "Show the table".into(),
                with_note(vec![tables::metrics_table(c, "Each operation", |metric| {
                    !is_total(metric)
                })]),
            )],
        ),
        new_section(ResultTab::Clients, "camps", "Latency groups", groups.collect())
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
        errors,
        checks,
        new_section(ResultTab::Statistics, "says", "Confidence intervals", findings_blocks(input))
            .with_method(statistical_methods::SECTIONS)
            .with_shown_in_text_reports(true),
        new_section(
            ResultTab::Statistics,
            "distribution",
            "Shift function",
            vec![chart_block(300.0, shifts)],
        )
        .with_method(statistical_methods::SHIFT),
        new_section(
            ResultTab::Details,
            "runs",
            "Runs",
            vec![tables::run_metadata_table(whole_runs, &names)],
        )
        .with_shown_in_text_reports(true)
        .ignoring_selection(),
        new_section(
            ResultTab::Details,
            "plans",
            "What differs between the plans",
            tables::plan_difference_blocks(c),
        )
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

fn problem_sections(input: ComparisonInput) -> [Section; 2] {
    let (names, whole_runs) = (input.names(), input.whole_runs);
    let errors =
        names.iter().zip(whole_runs).filter(|(_, run)| !run.file.errors.is_empty()).flat_map(
            |(name, run)| {
                let mut table =
                    super::requests::error_messages_table(&Vec::from_iter(&run.file.errors));
                if let Block::Table(table) = &mut table {
                    table.label = format!("Errors of {name}");
                }
                [Block::Text(TextStyle::Heading, name.clone()), table]
            },
        );
    let problems = names.iter().zip(whole_runs).flat_map(|(name, run)| {
        let problems = run.file.checks.iter().filter(|check| check.is_failed_or_unchecked());
        problems.map(move |check| {
            Block::Check(check.status, format!("“{name}”: {}", checks::describe_check(check)))
        })
    });
    [
        new_section(ResultTab::Errors, "errors", "Errors", errors.collect()).ignoring_selection(),
        new_section(ResultTab::Errors, "checks", "Checks that did not pass", problems.collect())
            .with_shown_in_text_reports(true)
            .ignoring_selection(),
    ]
}

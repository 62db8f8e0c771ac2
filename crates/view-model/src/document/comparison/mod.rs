//! Builds the document that compares separate runs: a dashboard, followed by tabs with details.

mod group_tables;
mod groups;
mod tables;
#[cfg(test)]
mod tests;
mod tiles;

use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::compare::{
    MetricAcrossRuns, RealOrSimulated, RunComparison, have_different_clocks,
};
use fwit_analysis::run::intervals::{
    ComparisonIntervals, MIN_SECONDS_FOR_INTERVAL, have_same_settings,
};
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::{HealthVerdict, Measure, Percentile, RunView};

use super::{
    Block, ChartSync, Document, MAIN_CHART_HEIGHT, PageControl, Section, TextStyle,
    annotated_charts_block, chart_block, hint_block, latency_groups, new_section, note_block,
    text_block,
};
use crate::charts::distributions::{comparison_client_chart, comparison_histogram};
use crate::charts::over_time::{ChartedRun, latency_over_time, throughput_over_time};
use crate::charts::{self, shift};
use crate::comparison::change::CERTAINTY_LEGEND;
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::differences::list_differences;
use crate::comparison::headline::comparison_headline;
use crate::comparison::headline::latency_groups_headline;
use crate::page::share_link_messages::omitted_data_message;
use crate::page::view_state::{ResultTab, percentile_label};
use crate::run::selection::{NODES_IGNORED_NOTE, selection_label};
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;
use crate::tone::ColorTone;
use fwit_analysis::grouping::Grouping;
use fwit_run_file::import_source::{ASSUMED_DURATION, LATENCY_STEP_US, UNCOUNTED_FAILURES};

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

    /// The names of the whole runs that match, in quotes; `None` if there are none.
    fn quoted_names_where(&self, matches: impl Fn(&RunView) -> bool) -> Option<String> {
        let matching = self.whole_runs.iter().zip(self.styles).filter(|(run, _)| matches(run));
        let names: Vec<String> = matching.map(|(_, style)| format!("“{}”", style.name)).collect();
        match names.len() {
            0 => None,
            count @ 3.. if count == self.styles.len() => Some(format!("all {count} runs")),
            count @ 5.. => Some(format!("{count} of {} runs", self.styles.len())),
            _ => Some(names.join(", ")),
        }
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

/// The document up to its charts over time, without sections.
fn comparison_first_screen(input: ComparisonInput) -> Document {
    let ComparisonInput { comparison, runs, whole_runs, styles, percentile, .. } = input;
    let names = input.names();
    let charts = time_charts_block(runs, whole_runs, styles, comparison.measure, percentile);
    let is_unfiltered = input.selection.is_whole_run()
        && percentile == Percentile::P50
        && (comparison.measure == Measure::Cluster || have_different_clocks(runs));
    let (headline, cause) = latency_groups_headline(comparison, whole_runs)
        .filter(|_| is_unfiltered)
        .unwrap_or_else(|| {
            (
                comparison_headline(comparison, runs, whole_runs, input.selection, percentile),
                String::new(),
            )
        });
    let lead = vec![
        Block::Text(TextStyle::Verdict, headline),
        Block::Text(TextStyle::Lead, cause),
        tiles::before_and_after_tiles(input),
        Block::Differences(list_differences(whole_runs, &names)),
        caveats_note(input),
        Block::Control(PageControl::Grouping),
        Block::Control(PageControl::Filter),
        if charts.is_empty() { hint_block("These files have no data over time.") } else { charts },
    ];
    let facts = [
        format!("baseline: {}", names.first().map_or("", String::as_str)),
        format!(
            "{} {} latency",
            crate::comparison::claims::latency_metric(comparison, None, percentile)
                .filter(|metric| metric.id == StatColumn::Mean.id())
                .map_or(percentile_label(percentile), |_| "mean".into()),
            comparison.measure.name()
        ),
        selection_label(input.selection),
    ];
    let facts = facts.into_iter().filter(|fact| !fact.is_empty()).collect();
    Document::new(&names.join(" vs. "), facts, "", lead).with_time_range(input.selection.seconds)
}

pub fn comparison_document(input: ComparisonInput) -> Document {
    let mut document = match input.grouping.filter(|grouping| !grouping.is_by_single_run) {
        Some(grouping) => groups::groups_document(input, grouping),
        None => single_runs_document(input),
    };
    document.lead.splice(..0, super::lead::browser_limit_blocks(input.whole_runs));
    document.lead.splice(..0, unplanned_load_note(input));
    document
}

/// The first run whose load was not sent or went elsewhere. Its figures answer another question.
fn unplanned_load_note(input: ComparisonInput) -> Option<Block> {
    let names = input.names();
    let mut lines = names.iter().zip(input.whole_runs).filter_map(|(name, run)| {
        let unsent = run
            .file
            .describe_unsent_load()
            .map(|unsent| format!("In “{name}”, {unsent}: {}.", run.file.traffic.unsent_cause));
        unsent.or_else(|| fwit_run_file::traffic::describe_redirects(name, &[&run.file]))
    });
    Some(super::note_block(
        super::ColorTone::Warn,
        lines.next()?,
        lines.map(super::text_block).collect(),
    ))
}

fn single_runs_document(input: ComparisonInput) -> Document {
    let mut document = comparison_first_screen(input);
    let has_many_runs = input.runs.len() > 2;
    let ops: Vec<_> = input.runs.iter().map(|run| run.op_names()).collect();
    let has_unpaired = !unmatched_operations(&ops).is_empty();
    document.lead.push(if has_many_runs {
        tables::runs_table(input)
    } else {
        super::traffic::traffic_block(input.runs, input.whole_runs, input.styles, input.selection)
    });
    document.lead.extend([
        distribution_charts(input, false),
        tables::operations_table(input),
        hint_block(input.ignored_nodes_note()),
        hint_block(CERTAINTY_LEGEND),
        hint_block(if has_unpaired { UNPAIRED_OPERATIONS_HINT } else { "" }),
        Block::Control(PageControl::PairOperations),
    ]);
    document.with_sections(detail_sections(input))
}

fn list_warnings(input: ComparisonInput) -> Vec<String> {
    let ComparisonInput { comparison, whole_runs, .. } = input;
    let is_overloaded = |run: &RunView| {
        !run.is_simulated()
            && matches!(
                run.file.health.verdict,
                HealthVerdict::Doubtful | HealthVerdict::ClientLimited
            )
    };
    let tool = |run: &RunView| run.file.source.as_ref().map(|source| source.tool.clone());
    let has_other_tool = whole_runs.windows(2).any(|pair| tool(pair[0]) != tool(pair[1]));
    let test = |run: &usize| whole_runs[*run].file.environment.get("test");
    let has_two_tests = |runs: Vec<usize>| {
        !Vec::from_iter(runs.iter().filter_map(test)).is_sorted_by(|a, b| a == b)
    };
    let has_other_test = match input.grouping.filter(|grouping| !grouping.is_by_single_run) {
        Some(grouping) => grouping.rows.iter().any(|row| has_two_tests(row.runs.concat())),
        None => has_two_tests((0..whole_runs.len()).collect()),
    };
    let kinds = comparison.real_or_simulated();
    let warnings = [
        (kinds == RealOrSimulated::Both)
            .then(|| "simulated runs are compared with real ones".to_string()),
        have_different_clocks(input.runs).then(|| {
            "the browser timed the runs differently, so the changes are those of response times"
                .into()
        }),
        has_other_tool.then(|| "different tools made these runs".into()),
        has_other_test.then(|| "different tests are compared, which do different work".into()),
        input
            .quoted_names_where(is_overloaded)
            .map(|names| format!("timing may be inaccurate in {names}")),
        input
            .quoted_names_where(RunView::latencies_include_failures)
            .map(|names| format!("latencies include failed requests in {names}")),
        input
            .quoted_names_where(|run| run.file.environment.contains_key(ASSUMED_DURATION))
            .map(|names| format!("the count and the duration are assumed in {names}")),
        input
            .quoted_names_where(|run| run.file.environment.contains_key(LATENCY_STEP_US))
            .map(|names| format!("latencies are coarsely rounded in {names}")),
    ];
    let uncounted_kinds = std::collections::BTreeSet::from_iter(
        whole_runs.iter().filter_map(|run| run.file.environment.get(UNCOUNTED_FAILURES)),
    );
    let uncounted = uncounted_kinds.into_iter().filter_map(|kind| {
        let names = input
            .quoted_names_where(|run| run.file.environment.get(UNCOUNTED_FAILURES) == Some(kind))?;
        Some(format!("{kind} are not counted as errors in {names}"))
    });
    warnings.into_iter().flatten().chain(uncounted).collect()
}

/// All caveats on one line, which names the most important one.
fn caveats_note(input: ComparisonInput) -> Block {
    let ComparisonInput { comparison, whole_runs, .. } = input;
    let (warnings, kinds) = (list_warnings(input), comparison.real_or_simulated());
    let is_short =
        |run: &RunView| run.file.window.measured_s + 0.5 < MIN_SECONDS_FOR_INTERVAL as f64;
    let is_repeated = |(i, run): (usize, &&RunView)| {
        whole_runs[..i].iter().any(|other| have_same_settings(&other.file.plan, &run.file.plan))
    };
    let has_repeat = whole_runs.iter().enumerate().any(is_repeated);
    let remarks = [
        Some(match kinds {
            RealOrSimulated::Simulated => "the runs are simulated".to_string(),
            _ if has_repeat => "a change is real only if it exceeds that between repeats".into(),
            _ => "one run each, so repeat to confirm".into(),
        }),
        whole_runs
            .iter()
            .any(|run| is_short(run))
            .then(|| format!("confidence intervals need runs of {MIN_SECONDS_FOR_INTERVAL} s")),
        whole_runs
            .iter()
            .any(|run| !run.file.left_out.is_empty())
            .then(|| "the link has less detail than the files".into()),
    ];
    let tone = if warnings.is_empty() { ColorTone::Plain } else { ColorTone::Warn };
    let caveats: Vec<String> = warnings.into_iter().chain(remarks.into_iter().flatten()).collect();
    let mut reasons: Vec<Block> = comparison.notes.iter().map(text_block).collect();
    for (run, style) in
        whole_runs.iter().zip(input.styles).filter(|(run, _)| !run.file.left_out.is_empty())
    {
        reasons.push(hint_block(format!(
            "“{}” is from a link. {}",
            style.name,
            omitted_data_message(&run.file.left_out)
        )));
    }
    note_block(tone, format!("Caveats: {}.", caveats.join("; ")), reasons)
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
    let lacks_histogram = |run: &RunView| run.histograms.is_empty() && run.total.successes() > 0;
    notes.extend(
        input
            .quoted_names_where(lacks_histogram)
            .map(|names| format!("There is no distribution for {names}.")),
    );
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
    // A run of another tool can't be repeated.
    let repeat = c.runs.first().filter(|run| !run.foreign && c.control.is_none()).map(|run| {
        let again = if run.simulated { "with another seed" } else { "once more" };
        hint_block(format!(
            "To see how much results vary without a change, run the plan of “{}” {again}.",
            run.label
        ))
    });
    c.findings.iter().chain(&c.control_findings).map(text_block).chain(repeat).collect()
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

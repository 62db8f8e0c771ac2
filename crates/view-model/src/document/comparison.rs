//! Builds the document that compares runs: a pair, repeats, a ranking, a sweep or a series.

mod all_metrics;
mod board;
mod brief;
mod client_groups;
mod listed_figures;
mod main_table;
mod metrics;
mod stage_tables;
mod steps_table;
pub(super) mod subject;
mod tabs;
mod winners_table;

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{Metric, Scope, Statistic, Subject};
use fwit_analysis::run::compare::{ControlRun, compared_measure};
use fwit_analysis::run::explain::group_changes::GroupChanges;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_plan::secret::redact_path;
use fwit_quantities::units::Micros;
use fwit_run_file::import_source::UNCOUNTED_FAILURES;

use self::brief::brief_blocks;
use self::metrics::{
    board_metrics, detail_metrics, only_kind_of, pair_latencies, with_named_operation,
};
use self::tabs::time_charts;
use super::block::new_section;
use super::chart_blocks::TAB_CHART_HEIGHT;
use super::filters::name_filter;
use super::run::tabs::context_facts;
use super::table::table_row;
use super::text_layout::VERSUS;
use super::{
    Block, BoardColumn, BuiltTabs, Cause, ChartSync, Document, DocumentTable, Legend, MetricTile,
    SectionLayout, charts_block, hint_block, text_column, trend,
};
use crate::answer::Answer;
use crate::charts::client_groups::{DottedRuns, client_groups_chart};
use crate::charts::groups::ChartedGroups;
use crate::charts::over_time::TimeCharts;
use crate::comparison::compared_runs::{MAX_COMPARED_RUNS, MAX_NAMED_GROUPS, RunStyle};
use crate::comparison::figures::{Figures, error_metric};
use crate::comparison::focus::Focus;
use crate::comparison::input::{HeadlineInput, ShownFigures};
use crate::findings::Results;
use crate::library::trend::RunTrend;
use crate::number_format::format_count_with_noun;
use crate::page::filter_options::MAIN_PERCENTILES;
use crate::page::view_state::{ResultTab, ResultViewState};
use crate::run::endpoints::EndpointLabels;
use crate::run::facts::{Fact, FactKind};
use crate::run::read_routing::has_only_fresh_routed_reads;
use crate::run::{checks, import_source, messages};

/// The index of the baseline among the groups.
const BASELINE: usize = 0;
/// The index of the other group of a pair.
const CANDIDATE: usize = 1;
/// The index of the row of a table that is no sweep.
const ONLY_ROW: usize = 0;

/// The lists have one entry per run, the baseline first.
#[derive(Clone, Copy, Debug)]
pub struct ComparisonInput<'a> {
    /// The latency that the reader has chosen.
    pub measure: Measure,
    /// The selected part of each of `whole_runs`. Their time buckets must have the same width.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub styles: &'a [RunStyle],
    /// Of `runs`, followed by the `control` if that is another run.
    pub intervals: Option<&'a ComparisonIntervals>,
    pub control: Option<&'a ControlRun>,
    /// Its seconds are on the runs' [`CommonTimeAxis`].
    pub selection: &'a RunSelection,
    pub percentile: Percentile,
    /// `None` compares each run with the first.
    pub grouping: Option<&'a Grouping>,
    pub tabs: BuiltTabs,
}

impl ComparisonInput<'_> {
    /// The charts over time of these runs, with the reader's filters.
    fn time_charts<'a>(&self, runs: &'a StyledRuns<'a>) -> TimeCharts<'a> {
        let StyledRuns { selected, whole, styles } = runs;
        let measure = self.measure;
        TimeCharts::new(selected, whole, styles, self.selection, measure, self.percentile)
    }

    /// Capacity searches are compared as a whole, whatever is selected.
    fn are_capacity_searches(&self) -> bool {
        self.whole_runs.iter().all(|run| run.file.capacity.is_some())
    }

    /// `None` if each run stands for itself.
    fn groups(&self) -> Option<&Grouping> {
        self.grouping.filter(|grouping| !grouping.is_by_single_run)
    }

    fn names(&self) -> Vec<String> {
        self.styles.iter().map(|style| style.name.clone()).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    /// One or two groups, each a run or its repeats.
    Pair,
    Ranking,
    Sweep,
}

impl Shape {
    fn from_table(table: &Comparison) -> Shape {
        if table.cells.len() > 1 {
            Shape::Sweep
        } else if table.grouping.names.len() > 2 {
            Shape::Ranking
        } else {
            Shape::Pair
        }
    }
}

/// What all parts of the document are drawn from.
struct Compared<'a> {
    input: ComparisonInput<'a>,
    figures: Figures<'a>,
    focus: Focus,
    request_groups: Option<GroupChanges>,
    subject: Subject,
    shape: Shape,
    /// Whether a third run tries a routing of reads.
    has_added_routing: bool,
    /// One for each column of the board. The whole runs decide their number, so that a filter moves none.
    board_metrics: Vec<Metric>,
    labels: EndpointLabels,
}

impl Compared<'_> {
    fn grouping(&self) -> &Grouping {
        self.figures.table.grouping
    }

    /// Whether each group has a column in tables and a line in charts, and the last is the candidate.
    fn is_side_by_side(&self) -> bool {
        self.shape == Shape::Pair || self.has_added_routing
    }

    /// Group by group.
    fn runs_of_first_row(&self) -> StyledRuns<'_> {
        let mut runs = StyledRuns::default();
        for (group, style) in self.grouping().rows[0].runs.iter().zip(&self.figures.styles) {
            for run in group {
                runs.push(self.input.runs[*run], self.input.whole_runs[*run], style);
            }
        }
        runs
    }

    /// The figures that the headline names.
    fn named_metrics(&self) -> impl Iterator<Item = &Metric> {
        self.focus.figures.iter().map(|finding| &finding.estimate.metric)
    }
}

pub fn comparison_document(input: ComparisonInput) -> Document {
    let Some(grouping) = input.grouping else { return build_document(input) };
    build_document(ComparisonInput {
        runs: &grouping.select(input.runs),
        whole_runs: &grouping.select(input.whole_runs),
        styles: &grouping.select(input.styles),
        ..input
    })
}

fn build_document(mut input: ComparisonInput) -> Document {
    input.measure = compared_measure(input.runs, input.measure);
    if let Some(grouping) = input.grouping.filter(|grouping| grouping.list.is_some())
        && input.tabs != BuiltTabs::Figures
    {
        return list_document(input, grouping);
    }
    if input.are_capacity_searches() {
        input.runs = input.whole_runs;
    }

    let names = input.names();
    let measure = input.measure;
    let single_runs = input
        .grouping
        .unwrap_or(&Grouping::of_single_runs(Vec::new()))
        .with_run_names(names.clone());
    let grouping = input.groups().unwrap_or(&single_runs);
    let table = Comparison::new(grouping, input.runs, measure, input.percentile, input.intervals);
    if input.tabs == BuiltTabs::Figures {
        let figures = figures_of(input, &table, Shape::from_table(&table));
        return listed_figures::document_of_figures(input, figures, measure);
    }

    let headline_input = HeadlineInput {
        table: &table,
        runs: input.runs,
        whole_runs: input.whole_runs,
        names: &names,
        measure,
    };
    let is_of_one_node = input.selection.nodes.len() == 1;
    let shown = ShownFigures { percentile: input.percentile, is_of_one_node };
    let is_for_page = matches!(input.tabs, BuiltTabs::Only(_));
    let Answer { mut headline, mut caveats, of_selection, focus, .. } =
        Answer::build(Results::Comparison(headline_input, shown), is_for_page);
    if !input.are_capacity_searches() && of_selection.is_some() {
        name_filter(&mut headline.text, input.selection, input.whole_runs);
    }
    // The facts say so.
    caveats.remove(Cause::Simulated);

    let shape = Shape::from_table(&table);
    let subject = Subject::of(input.runs);
    let figures = figures_of(input, &table, shape);
    let compared = Compared {
        input,
        board_metrics: subject::board_metrics(&subject, input.runs, &figures, &focus.figures)
            .unwrap_or_else(|| {
                with_named_operation(board_metrics(input, &table, shape), &focus.figures)
            }),
        figures,
        subject,
        focus,
        request_groups: headline_input.request_groups(),
        shape,
        has_added_routing: headline_input.added_routing().is_some(),
        labels: EndpointLabels::new(input.whole_runs),
    };
    let series = series_of(&compared);
    let mut document = Document { headline, caveats, ..first_screen(&compared, series.as_ref()) };
    if !input.are_capacity_searches() {
        let is_in_headline = of_selection.is_some();
        document = document.with_selection(input.selection, input.whole_runs, is_in_headline);
    }
    document.with_tabs(tabs::list_tabs(&compared), input.tabs, &|tab| {
        tabs::sections_of(&compared, series.as_ref(), tab)
    })
}

fn figures_of<'a>(
    input: ComparisonInput<'a>,
    table: &'a Comparison<'a>,
    shape: Shape,
) -> Figures<'a> {
    let grouping = table.grouping;
    let measure = input.measure;
    let mut details = Vec::new();
    if !input.are_capacity_searches() {
        for metrics in detail_metrics(input, table, shape) {
            details.push(Comparison::with_metrics(
                grouping,
                input.runs,
                measure,
                metrics,
                input.intervals,
            ));
        }
    }
    let styles = match input.groups() {
        Some(groups) => RunStyle::for_names(&groups.names),
        None => input.styles.to_vec(),
    };
    Figures { table, details, only_kind: only_kind_of(input.runs), styles }
}

/// The runs as a trend, if the headline is about a step and a trend has the selected figures.
fn series_of(Compared { input, focus, .. }: &Compared) -> Option<RunTrend> {
    let has_series = focus.is_of_step
        && input.measure == Measure::Cluster
        && MAIN_PERCENTILES.contains(&input.percentile);
    has_series.then(|| RunTrend::from_compared_runs(input.runs, &input.names()))
}

fn list_document(input: ComparisonInput, grouping: &Grouping) -> Document {
    let title = format_count_with_noun(input.runs.len() as u64, "run");
    let (runs, names) = (input.whole_runs, &grouping.run_names(input.whole_runs));
    let Answer { headline, caveats, .. } = Answer::new(Results::List { grouping, runs, names });
    let document =
        Document { headline, caveats, ..Document::new(&title, facts_of(input, None), "") };
    let summary = |_| {
        let table = brief::list_table(grouping, input.runs, input.measure).into_block();
        vec![new_section(SectionLayout::Main, "summary", "Summary", vec![table])]
    };
    document.with_selection(input.selection, input.whole_runs, false).with_tabs(
        vec![ResultTab::Summary],
        input.tabs,
        &summary,
    )
}

/// The lists have one entry per run.
#[derive(Default)]
struct StyledRuns<'a> {
    selected: Vec<&'a RunView>,
    whole: Vec<&'a RunView>,
    /// Repeats have the same style, and follow each other.
    styles: Vec<RunStyle>,
}

impl<'a> StyledRuns<'a> {
    fn push(&mut self, selected: &'a RunView, whole: &'a RunView, style: &RunStyle) {
        self.selected.push(selected);
        self.whole.push(whole);
        self.styles.push(style.clone());
    }

    /// The first run of each group.
    fn without_repeats(&self) -> StyledRuns<'a> {
        let mut firsts = StyledRuns::default();
        for (index, style) in self.styles.iter().enumerate() {
            if firsts.styles.last() != Some(style) {
                firsts.push(self.selected[index], self.whole[index], style);
            }
        }
        firsts
    }
}

const UNPAIRED_OPERATIONS_HINT: &str = "Operations are compared by name. Pair those with different \
                                        names with `fwit compare --pair`.";

/// The document without its answer and its tabs.
fn first_screen(compared: &Compared, series: Option<&RunTrend>) -> Document {
    let input = compared.input;
    let table = compared.figures.table;
    let mut cells = table.cells.iter().flatten();
    let mut document = Document {
        is_limited_by_browser: cells.any(|cell| cell.judgement.work.browser_limit.is_some()),
        ..Document::new(&title_of(table.grouping), facts_of(input, input.groups()), "")
    };
    let operations = Vec::from_iter(input.runs.iter().map(|run| run.op_names()));
    if !unmatched_operations(&operations).is_empty() {
        document.notes.push(hint_block(UNPAIRED_OPERATIONS_HINT));
    }

    if let Some(series) = series {
        document.title = format_count_with_noun(input.styles.len() as u64, "run");
        document.board = trend::trend_board(series, input.percentile);
        return document;
    }
    document.keys.clone_from(&compared.figures.styles);
    document.board = board::comparison_board(compared);
    document.spare_columns = board::spare_columns(compared);
    document.legend = legend_of(table);
    if input.tabs == BuiltTabs::All {
        document.brief = brief_blocks(compared);
    }
    document
}

fn legend_of(table: &Comparison) -> Legend {
    let mut cells = table.cells.iter().flatten();
    if table.grouping.names.len() <= 1 {
        Legend::None
    } else if cells.any(|cell| cell.judgement.masked().next().is_some()) {
        Legend::NoiseOrDelay
    } else {
        Legend::Noise
    }
}

fn title_of(grouping: &Grouping) -> String {
    match grouping.names.len() {
        1 => grouping
            .across
            .as_ref()
            .map_or("Repeats".into(), |across| format!("Sweep across {across}")),
        2..=MAX_NAMED_GROUPS => grouping.names.join(VERSUS),
        count => format!("{count} groups"),
    }
}

/// The facts above the headline of a comparison.
fn facts_of(input: ComparisonInput, groups: Option<&Grouping>) -> Vec<String> {
    let runs = input.whole_runs;
    let facts_by_run = Vec::from_iter(runs.iter().map(|run| facts_of_run(run)));
    let mut facts = describe_common_setup(runs, common_facts(&facts_by_run));
    if let [before, after] = &facts_by_run[..] {
        facts.extend(describe_difference(before, after, &input.names()));
    }

    facts.extend(groups.and_then(Grouping::describe));
    if input.measure != Measure::Cluster {
        facts.push(format!("{} time", input.measure.label()));
    }
    if runs.iter().all(|run| is_free_of_errors(run)) {
        facts.push("no errors".into());
    }
    if runs.iter().all(|run| has_kept_writes(run)) {
        facts.push("no lost writes".into());
    }
    if runs.iter().all(|run| checks::are_thresholds_met(&run.file.checks)) {
        facts.push("thresholds met".into());
    }
    if has_only_fresh_routed_reads(runs) {
        facts.push("no stale reads".into());
    }
    facts
}

/// Without the file and the stickiness, which the names of the runs already have.
fn facts_of_run(run: &RunView) -> Vec<Fact> {
    let mut facts = context_facts(run);
    facts.retain(|fact| !matches!(fact.kind, FactKind::SourceFile | FactKind::Routing));
    facts
}

/// The `common` facts, after the tool or the request of all runs.
fn describe_common_setup(runs: &[&RunView], mut common: Vec<Fact>) -> Vec<String> {
    if let Some(Request { method, address }) = common_request(runs) {
        common.retain(|fact| match fact.kind {
            FactKind::Host => !address.starts_with(fact.text.as_str()),
            kind => kind != FactKind::SingleNode,
        });
        common.insert(0, Fact::other(format!("{method} {address}")));
    }
    // The fact with the tool's name has its version, which not every output prints.
    let names_tool = common.iter().any(|fact| fact.kind == FactKind::Tool);
    if !names_tool && let Some(tool) = common_tool_of_many(runs) {
        common.insert(0, Fact::new(FactKind::Tool, tool));
    }
    common.into_iter().map(|fact| fact.text).collect()
}

fn common_facts(facts_by_run: &[Vec<Fact>]) -> Vec<Fact> {
    let mut common = facts_by_run.first().cloned().unwrap_or_default();
    common.retain(|fact| facts_by_run.iter().all(|facts| facts.contains(fact)));
    common
}

#[derive(PartialEq)]
struct Request {
    method: &'static str,
    /// Without its scheme and its secrets.
    address: String,
}

/// `None` unless all runs have sent the same single request to one node, as `fwit run URL` does.
fn common_request(runs: &[&RunView]) -> Option<Request> {
    const MAX_ADDRESS_CHARS: usize = 90;
    let request_of = |run: &&RunView| {
        let cluster = &run.file.plan.cluster;
        let protocol = cluster.custom.as_ref().filter(|_| run.file.source.is_none())?;
        let ([node], [op]) = (&cluster.nodes[..], &protocol.operations[..]) else { return None };
        let (_, host) = node.url.split_once("://")?;
        let address = format!("{}{}", host.trim_end_matches('/'), redact_path(&op.request.path));
        let address = address.chars().take(MAX_ADDRESS_CHARS).collect();
        Some(Request { method: op.request.method.name(), address })
    };
    let first = request_of(runs.first()?)?;
    runs.iter().all(|run| request_of(run).as_ref() == Some(&first)).then_some(first)
}

/// The tool that has made all runs, if there are more than two.
fn common_tool_of_many<'a>(runs: &[&'a RunView]) -> Option<&'a str> {
    let first: &'a RunView = runs.first().copied()?;
    let tool = &first.file.source.as_ref()?.tool;
    let has_tool =
        |run: &&RunView| run.file.source.as_ref().is_some_and(|source| source.tool == *tool);
    (runs.len() > 2 && runs.iter().all(has_tool)).then_some(tool.as_str())
}

/// `20 clients → 5 clients`. `None` unless both runs have a fact of their own besides `names`.
fn describe_difference(before: &[Fact], after: &[Fact], names: &[String]) -> Option<String> {
    let own_facts = |facts: &[Fact], others: &[Fact]| {
        let own = facts.iter().filter(|fact| !others.contains(fact) && !names.contains(&fact.text));
        Vec::from_iter(own.map(|fact| fact.text.as_str())).join(", ")
    };
    let own_before = own_facts(before, after);
    let own_after = own_facts(after, before);
    (!own_before.is_empty() && !own_after.is_empty()).then(|| format!("{own_before} → {own_after}"))
}

fn is_free_of_errors(run: &RunView) -> bool {
    let counts_failures = !run.file.environment.contains_key(UNCOUNTED_FAILURES);
    run.total.error_count().is_zero() && run.total.issued > 0 && counts_failures
}

fn has_kept_writes(run: &RunView) -> bool {
    let mut checks = run.file.checks.iter();
    checks.any(|check| check.kind == CheckKind::WritesKept && check.status == CheckStatus::Passed)
}

/// The board of a pair before it is judged. `runs` have the time buckets of the selection.
pub fn preview_board(
    runs: &[&RunView],
    styles: &[RunStyle],
    state: &ResultViewState,
) -> Vec<BoardColumn> {
    let statistic = Statistic::Percentile(state.percentile.quantile());
    let mut metrics = pair_latencies(runs, runs, state.measure, statistic);
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    metrics.extend(runs.iter().any(|run| run.total.errors() > 0).then(error_metric));
    let charts =
        TimeCharts::new(runs, runs, styles, &state.selection, state.measure, state.percentile);
    let sides = Vec::from_iter(runs.iter().zip(styles).map(|(run, style)| DottedRuns {
        style,
        groups: &run.client_groups,
        whole_runs: vec![run],
    }));
    let has_groups = state.selection.seconds.is_none()
        && state.selection.nodes.is_empty()
        && state.measure == Measure::Cluster;
    let column = |(metric, over_time): (&Metric, _)| {
        let dots = (has_groups && metric.is_median_of_all_clients())
            .then(|| client_groups_chart(&sides, metric.scope.requests(), &state.selection));
        BoardColumn::new(
            vec![MetricTile::from_metric(metric)],
            ChartSync::Time,
            dots.flatten().unwrap_or(over_time),
        )
    };
    metrics.iter().zip(time_charts(&charts, &metrics)).map(column).collect()
}

/// The curves of a sweep in progress.
pub fn sweep_charts_block(table: &Comparison) -> Block {
    let figures = Figures {
        table,
        details: Vec::new(),
        only_kind: None,
        styles: RunStyle::for_names(&table.grouping.names),
    };
    let is_main = |metric: &&Metric| metric.operation().is_none() && !metric.is_tail();
    let metrics = Vec::from_iter(table.metrics.iter().filter(is_main).cloned());
    let Some(charted) = chart_pages(&figures).into_iter().next() else {
        return Block::Charts(Vec::new());
    };
    charts_block(
        TAB_CHART_HEIGHT,
        ChartSync::None,
        metrics.iter().map(|metric| charted.across_number(metric)).collect(),
    )
}

/// Each further dimension has its own charts, and so have groups beyond the number of colours.
fn chart_pages<'a>(figures: &'a Figures) -> Vec<ChartedGroups<'a>> {
    let rows = &figures.table.grouping.rows;
    let group_count = figures.styles.len();
    let mut pages = Vec::new();
    for facet in Vec::from_iter(0..rows.len()).chunk_by(|a, b| rows[*a].facet == rows[*b].facet) {
        for first in (1..group_count.max(2)).step_by(MAX_COMPARED_RUNS - 1) {
            let groups = [0].into_iter().chain((first..group_count).take(MAX_COMPARED_RUNS - 1));
            pages.push(ChartedGroups { figures, rows: facet.to_vec(), groups: groups.collect() });
        }
    }
    pages
}

/// The page with the cell that the headline is about.
fn focused_groups<'a>(Compared { figures, focus, .. }: &'a Compared) -> ChartedGroups<'a> {
    let has_focus =
        |page: &ChartedGroups| page.rows.contains(&focus.row) && page.groups.contains(&focus.group);
    chart_pages(figures).into_iter().find(has_focus).unwrap_or(ChartedGroups {
        figures,
        rows: vec![0],
        groups: vec![0],
    })
}

/// The table that identifies the compared runs.
fn run_metadata_table(runs: &[&RunView], names: &[String]) -> Block {
    let rows = runs.iter().zip(names).map(|(RunView { file, .. }, name)| {
        let length = messages::format_planned_duration(Micros::from_secs(file.window.measured_s));
        let start =
            if import_source::has_start_time(&file.started_at) { &file.started_at } else { "–" };
        table_row![name, &file.name, &file.id, length, start]
    });
    let mut heads =
        vec![text_column("run"), text_column("name"), text_column("id").with_hide_priority(1)];
    heads.extend(["duration", "started"].map(|name| text_column(name).with_hide_priority(2)));
    DocumentTable::new("The runs", heads, rows.collect()).into_block()
}

#[cfg(test)]
pub(crate) mod tests;

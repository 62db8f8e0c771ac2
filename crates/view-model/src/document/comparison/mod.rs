//! Builds the document that compares runs: a pair, repeats, a ranking, a sweep or a series.

mod board;
mod brief;
mod list;
mod main_table;
mod tables;
mod tabs;
#[cfg(test)]
pub(crate) mod tests;

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::compare::RunComparison;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, OperationKind, Percentile, RunView};
use fwit_quantities::sides::Sides;
use fwit_run_file::import_source::UNCOUNTED_FAILURES;

pub use self::board::{preview_board, sweep_charts_block};
use super::run::{best_tail, context_facts, has_reads_and_writes};
use super::{
    Block, BuiltTabs, Cause, Caveats, Document, Legend, SectionLayout, hint_block, name_filter,
    new_section, trend,
};
use crate::charts::over_time::TimeCharts;
use crate::comparison::caveats::{caveats_of_list, list_caveats};
use crate::comparison::changes::{ChangedSide, describe_changes};
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::differences::describe_other_leaders;
use crate::comparison::figures::{Figures, error_metric};
use crate::comparison::headline::{ComparisonAnswer, comparison_answer, list_headline};
use crate::comparison::input::HeadlineInput;
use crate::library::trend::RunTrend;
use crate::number_format::format_count_with_noun;
use crate::page::filter_options::MAIN_PERCENTILES;
use crate::page::view_state::{OPERATION_KINDS, ResultTab, percentile_label};
use crate::run::endpoints::{EndpointLabels, is_api};
use crate::run::selection::NODES_IGNORED_NOTE;

const UNPAIRED_OPERATIONS_HINT: &str = "Operations are compared by name. Pair those with different \
                                        names with `fwit compare --pair`.";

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
    pub tabs: BuiltTabs,
}

impl ComparisonInput<'_> {
    /// The charts over time of these runs, with the reader's filters.
    fn time_charts<'a>(
        &self,
        runs: &[&'a RunView],
        whole_runs: &[&'a RunView],
        styles: &'a [RunStyle],
    ) -> TimeCharts<'a> {
        let measure = self.comparison.measure;
        TimeCharts::new(runs, whole_runs, styles, self.selection, measure, self.percentile)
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

/// What all parts of the document are drawn from.
struct Compared<'a> {
    input: ComparisonInput<'a>,
    figures: Figures<'a>,
    answer: ComparisonAnswer,
    shape: Shape,
    /// One for each column of the board. The whole runs decide them, so that a filter moves none.
    board_metrics: Vec<Metric>,
    labels: EndpointLabels,
}

impl Compared<'_> {
    fn grouping(&self) -> &Grouping {
        self.figures.table.grouping
    }

    /// The selected parts, the whole runs and the styles of the first row, group by group.
    fn runs_of_first_row(&self) -> (Vec<&RunView>, Vec<&RunView>, Vec<RunStyle>) {
        let groups = self.grouping().rows[0].runs.iter().zip(&self.figures.styles);
        let members = groups.flat_map(|(group, style)| group.iter().map(move |run| (*run, style)));
        members
            .map(|(run, style)| (self.input.runs[run], self.input.whole_runs[run], style.clone()))
            .collect()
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

fn build_document(input: ComparisonInput) -> Document {
    let names = input.names();
    let measure = input.comparison.measure;
    if let Some(grouping) = input.grouping.filter(|grouping| grouping.list.is_some()) {
        return list_document(input, grouping);
    }
    let single_runs = input
        .grouping
        .unwrap_or(&Grouping::of_single_runs(Vec::new()))
        .with_run_names(names.clone());
    let groups = input.grouping.filter(|grouping| !grouping.is_by_single_run);
    let grouping = groups.unwrap_or(&single_runs);
    let is_of_capacities = input.whole_runs.iter().all(|run| run.file.capacity.is_some());
    let input = ComparisonInput {
        runs: if is_of_capacities { input.whole_runs } else { input.runs },
        ..input
    };
    let table =
        GroupTable::new(grouping, input.runs, measure, input.percentile, Some(input.comparison));

    let headline_input = HeadlineInput {
        table: &table,
        runs: input.runs,
        whole_runs: input.whole_runs,
        names: &names,
        measure,
    };
    let mut caveats = list_caveats(headline_input);
    add_caveats_of_view(&mut caveats, input, &table);
    let answer = comparison_answer(headline_input, &mut caveats);
    let mut headline = answer.headline.clone();
    if !is_of_capacities {
        name_filter(&mut headline, input.selection, input.whole_runs);
    }
    let shape = match (table.cells.len(), grouping.names.len()) {
        (2.., _) => Shape::Sweep,
        (_, 3..) => Shape::Ranking,
        _ => Shape::Pair,
    };
    let labels = EndpointLabels::new(input.whole_runs);
    headline.text = labels.apply_to(&headline.text);
    headline.reason = labels.apply_to(&headline.reason);
    if shape != Shape::Sweep && !answer.is_of_step && answer.group > 0 {
        let sides = Sides::new(0, answer.group).map(|group| ChangedSide {
            name: &grouping.names[group],
            runs: grouping.rows[0].runs[group].iter().map(|run| input.whole_runs[*run]).collect(),
        });
        headline.add_reason(describe_changes(&sides));
    }
    let figures = Figures {
        table: &table,
        details: detail_metrics(input, &table, shape)
            .into_iter()
            .filter(|metrics| !is_of_capacities && !metrics.is_empty())
            .map(|metrics| {
                GroupTable::with_metrics(
                    grouping,
                    input.runs,
                    measure,
                    metrics,
                    Some(input.comparison),
                )
            })
            .collect(),
        only_kind: only_kind_of(input.runs),
        styles: if groups.is_some() {
            RunStyle::for_names(&grouping.names)
        } else {
            input.styles.to_vec()
        },
    };
    let has_series = answer.is_of_step
        && measure == Measure::Cluster
        && MAIN_PERCENTILES.contains(&input.percentile);
    let series = has_series.then(|| RunTrend::from_compared_runs(input.runs, &names));
    let has_unpaired =
        !unmatched_operations(&Vec::from_iter(input.runs.iter().map(|run| run.op_names())))
            .is_empty();
    let compared = Compared {
        input,
        figures,
        answer,
        shape,
        board_metrics: board_metrics(input, &table, shape),
        labels,
    };
    let judgements = || table.cells.iter().flatten().map(|cell| &cell.judgement);
    let document = Document {
        keys: compared.figures.styles.clone(),
        headline,
        caveats,
        board: series.as_ref().map_or_else(
            || board::comparison_board(&compared),
            |series| trend::trend_board(series, input.percentile),
        ),
        brief: Vec::from_iter(
            (input.tabs == BuiltTabs::All && !has_series)
                .then(|| brief::brief_table(&compared))
                .flatten()
                .map(|block| with_endpoint_labels(block, &compared.labels))
                .into_iter()
                .flat_map(|block| {
                    let is_short = grouping.apart.len() <= list::MAX_RUNS_APART_IN_TEXT;
                    [block].into_iter().chain(
                        list::runs_apart_blocks(grouping, measure)
                            .into_iter()
                            .filter(move |_| is_short),
                    )
                }),
        ),
        legend: match judgements().any(|judgement| judgement.masked().next().is_some()) {
            _ if grouping.names.len() <= 1 || has_series => Legend::None,
            true => Legend::NoiseOrDelay,
            false => Legend::Noise,
        },
        is_limited_by_browser: judgements().any(|judgement| judgement.work.browser_limit.is_some()),
        notes: Vec::from_iter(has_unpaired.then(|| hint_block(UNPAIRED_OPERATIONS_HINT))),
        ..Document::new(&title_of(grouping), facts_of(input, groups), "")
    };
    let document = match has_series {
        true => Document {
            keys: Vec::new(),
            title: format_count_with_noun(names.len() as u64, "run"),
            ..document
        },
        false => document,
    };
    let document = if is_of_capacities {
        document
    } else {
        document.with_selection(input.selection, input.whole_runs)
    };
    document.with_tabs(tabs::list_tabs(&compared), input.tabs, &|tab| {
        tabs::sections_of(&compared, series.as_ref(), tab)
    })
}

fn list_document(input: ComparisonInput, grouping: &Grouping) -> Document {
    let title = format_count_with_noun(input.runs.len() as u64, "run");
    let document = Document {
        headline: list_headline(grouping, input.whole_runs),
        caveats: caveats_of_list(grouping, input.whole_runs),
        ..Document::new(&title, facts_of(input, None), "")
    };
    let summary = |_| {
        let table = list::list_table(grouping, input.runs, input.comparison.measure).into_block();
        vec![new_section(SectionLayout::Main, "summary", "Summary", vec![table]).in_text_if(true)]
    };
    document.with_selection(input.selection, input.whole_runs).with_tabs(
        vec![ResultTab::Summary],
        input.tabs,
        &summary,
    )
}

/// The rows are named like the metrics in the headline.
fn with_endpoint_labels(mut block: Block, labels: &EndpointLabels) -> Block {
    if let Block::Table(table) = &mut block {
        for heading in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
            heading.text = labels.apply_to(&heading.text);
        }
    }
    block
}

fn only_kind_of(runs: &[&RunView]) -> Option<OperationKind> {
    let ops = main_table::operations_of(runs);
    let kind = ops.first()?.1;
    ops.iter().all(|(_, other)| *other == kind).then_some(kind)
}

fn title_of(grouping: &Grouping) -> String {
    match grouping.names.len() {
        1 => grouping
            .across
            .as_ref()
            .map_or("Repeats".into(), |across| format!("Sweep across {across}")),
        2..=4 => grouping.names.join(" vs. "),
        count => format!("{count} groups"),
    }
}

/// What all runs have in common, and how two of them differ.
fn facts_of(input: ComparisonInput, groups: Option<&Grouping>) -> Vec<String> {
    let runs = input.whole_runs;
    let names = input.names();
    let is_context = |fact: &String| !fact.starts_with("from “") && !fact.ends_with("sticky");
    let lists = Vec::from_iter(
        runs.iter().map(|run| Vec::from_iter(context_facts(run).into_iter().filter(is_context))),
    );
    let is_common = |fact: &&String| lists.iter().all(|list| list.contains(fact));
    let mut facts = Vec::from_iter(lists.iter().take(1).flatten().filter(is_common).cloned());
    // Runs of one URL are named after it.
    if let Some((method, url)) = runs.first().and_then(|run| run.file.name.split_once(" http"))
        && let Some((_, address)) = url.split_once("://")
        && runs.iter().all(|run| run.file.name == runs[0].file.name && run.file.source.is_none())
    {
        facts.retain(|fact| !address.starts_with(fact.as_str()) && fact != "1 node");
        facts.insert(0, format!("{method} {address}"));
    }
    // The fact with the tool's name has its version, which not every output prints.
    let tools =
        Vec::from_iter(runs.iter().map(|run| run.file.source.as_ref().map(|source| &source.tool)));
    if let [Some(tool), _, _, ..] = tools[..]
        && tools.iter().all(|other| *other == Some(tool))
        && !facts.iter().any(|fact| fact.starts_with(tool))
    {
        facts.insert(0, tool.clone());
    }
    if let [before, after] = &lists[..] {
        let own = |list: &[String]| {
            Vec::from_iter(
                list.iter().filter(|fact| !is_common(fact) && !names.contains(fact)).cloned(),
            )
            .join(", ")
        };
        let differences = [own(before), own(after)];
        facts
            .extend(differences.iter().all(|own| !own.is_empty()).then(|| differences.join(" → ")));
    }
    facts.extend(groups.and_then(Grouping::describe));
    if input.comparison.measure != Measure::Cluster {
        facts.push(format!("{} time", input.comparison.measure.label()));
    }
    let counts_failures = |run: &&RunView| !run.file.environment.contains_key(UNCOUNTED_FAILURES);
    if runs
        .iter()
        .all(|run| run.total.errors() == 0 && run.total.issued > 0 && counts_failures(run))
    {
        facts.push("no errors".into());
    }
    let has_kept_writes = |run: &&RunView| {
        run.file
            .checks
            .iter()
            .any(|check| check.kind == CheckKind::WritesKept && check.status == CheckStatus::Passed)
    };
    facts.extend(runs.iter().all(has_kept_writes).then(|| "no lost writes".into()));
    facts
}

fn add_caveats_of_view(caveats: &mut Caveats, input: ComparisonInput, table: &GroupTable) {
    let has_percentile = |run: &&RunView| {
        run.total.latency(input.comparison.measure).has_percentile(input.percentile)
    };
    if input.percentile != Percentile::P50 && !input.whole_runs.iter().any(has_percentile) {
        caveats.add(
            Cause::MissingValues,
            format!("These runs have no {}.", percentile_label(input.percentile)),
        );
    }
    if input.selection.seconds.is_some() && !input.selection.nodes.is_empty() {
        caveats.add(Cause::MissingValues, NODES_IGNORED_NOTE.to_owned());
    }
    if let count @ 1.. = table.cells.iter().flatten().map(|cell| cell.failed_runs).sum::<usize>() {
        let runs = format_count_with_noun(count as u64, "run");
        caveats.add(
            Cause::MissingValues,
            format!("Most requests failed in {runs}, of which only the errors count."),
        );
    }
    // The facts say so.
    caveats.remove(Cause::Simulated);
    caveats.add(Cause::OtherLeaders, describe_other_leaders(input.whole_runs));
}

/// Reads and writes, or all operations. If a filter leaves neither kind, all take the first column.
fn latency_scopes(runs: &[&RunView], whole_runs: &[&RunView], measure: Measure) -> Vec<Scope> {
    let has_successes = |run: &&&RunView| run.total.successes() > 0;
    let mut with_latencies = whole_runs.iter().filter(has_successes).peekable();
    let is_split = with_latencies.peek().is_some()
        && with_latencies.all(|run| has_reads_and_writes(run, measure));
    let has_kinds = runs.iter().any(|run| !run.by_kind.is_empty() || run.total.successes() == 0);
    match is_split {
        true if has_kinds => OPERATION_KINDS.map(|(kind, _)| Scope::Kind(kind)).into(),
        true => vec![Scope::All, Scope::Kind(OperationKind::Write)],
        false => vec![Scope::All],
    }
}

/// The latencies on the board of a pair. An API has its median and a tail.
fn pair_latencies(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
) -> Vec<Metric> {
    if !whole_runs.iter().all(|run| is_api(run)) {
        return latencies_by_kind(runs, whole_runs, measure, displayed);
    }
    let with_latencies = whole_runs.iter().filter(|run| run.total.successes() > 0);
    let summaries = Vec::from_iter(with_latencies.map(|run| run.total.latency(measure)));
    let other = match best_tail(&summaries).filter(|_| !summaries.is_empty()) {
        _ if matches!(displayed, Statistic::Percentile(p) if p >= 0.99) => Some(Percentile::P50),
        tail => tail,
    };
    let other = other.map(|percentile| Statistic::Percentile(percentile.quantile()));
    let mut metrics = Vec::from_iter(
        [displayed].into_iter().chain(other).map(|statistic| Metric::new(statistic, Scope::All)),
    );
    metrics.dedup();
    metrics.sort_by_key(Metric::is_tail);
    metrics
}

fn latencies_by_kind(
    runs: &[&RunView],
    whole_runs: &[&RunView],
    measure: Measure,
    displayed: Statistic,
) -> Vec<Metric> {
    latency_scopes(runs, whole_runs, measure)
        .into_iter()
        .map(|scope| Metric::new(displayed, scope))
        .collect()
}

fn board_metrics(input: ComparisonInput, table: &GroupTable, shape: Shape) -> Vec<Metric> {
    if table.is_of_capacities() {
        return table.metrics.clone();
    }
    let latencies = if shape == Shape::Pair { pair_latencies } else { latencies_by_kind };
    let mut metrics =
        latencies(input.runs, input.whole_runs, input.comparison.measure, table.displayed);
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    metrics.extend(input.whole_runs.iter().any(|run| run.total.errors() > 0).then(error_metric));
    metrics
}

/// The latencies of kinds and operations, at the chosen percentile and the tails that the table has.
/// The second list has the further percentiles of a pair. They are tested apart, so that they don't
/// make the others harder to prove.
fn detail_metrics(input: ComparisonInput, table: &GroupTable, shape: Shape) -> [Vec<Metric>; 2] {
    let mut scopes =
        vec![Scope::All, Scope::Kind(OperationKind::Read), Scope::Kind(OperationKind::Write)];
    let mut statistics = vec![table.displayed];
    if shape == Shape::Pair {
        scopes.extend(
            main_table::operations_of(input.runs).into_iter().map(|(op, _)| Scope::Operation(op)),
        );
        // The headline may name the typical latency, whichever percentile is selected.
        statistics
            .extend(Some(table.metrics[0].statistic).filter(|typical| *typical != table.displayed));
        statistics.extend(main_table::tails_of(table).map(|tail| tail.statistic));
    }
    let further = [0.5, 0.9, 0.95, 0.99].map(Statistic::Percentile).into_iter();
    let further = further
        .filter(|statistic| shape == Shape::Pair && !statistics.contains(statistic))
        .collect();
    [statistics, further].map(|statistics: Vec<Statistic>| {
        let metrics_of =
            |statistic| scopes.iter().map(move |scope| Metric::new(statistic, scope.clone()));
        statistics.into_iter().flat_map(metrics_of).collect()
    })
}

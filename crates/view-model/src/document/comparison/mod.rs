//! Builds the document that compares runs: a pair, repeats, a ranking, a sweep or a series.

mod bars;
mod board;
mod brief;
mod by_operation;
mod details_tab;
mod distribution_tab;
mod facts;
mod frame;
mod list;
mod main_table;
mod metrics;
mod over_time;
mod pages;
mod plan_differences;
mod provisional;
mod ranking;
mod run_list;
mod styled_runs;
mod tables;
mod tabs;
#[cfg(test)]
pub(crate) mod tests;
mod view_caveats;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::Metric;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::compare::RunComparison;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use self::facts::facts_of;
use self::frame::first_screen;
use self::metrics::{board_metrics, detail_metrics, only_kind_of};
pub use self::provisional::{preview_board, sweep_charts_block};
use self::styled_runs::StyledRuns;
use self::view_caveats::add_caveats_of_view;
use super::section::new_section;
use super::{BuiltTabs, Document, SectionLayout};
use crate::charts::over_time::TimeCharts;
use crate::comparison::caveats::{caveats_of_list, list_caveats};
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::figures::Figures;
use crate::comparison::headline::list::list_headline;
use crate::comparison::headline::{ComparisonAnswer, comparison_answer};
use crate::comparison::input::HeadlineInput;
use crate::library::trend::RunTrend;
use crate::number_format::format_count_with_noun;
use crate::page::filter_options::MAIN_PERCENTILES;
use crate::page::view_state::ResultTab;
use crate::run::endpoints::EndpointLabels;

/// The index of the baseline among the groups.
const BASELINE: usize = 0;
/// The index of the other group of a pair.
const CANDIDATE: usize = 1;
/// The index of the row of a table that is no sweep.
const ONLY_ROW: usize = 0;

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
    fn time_charts<'a>(&self, runs: &'a StyledRuns<'a>) -> TimeCharts<'a> {
        let StyledRuns { selected, whole, styles } = runs;
        let measure = self.comparison.measure;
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
    fn from_table(table: &GroupTable) -> Shape {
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
        self.answer.findings.iter().map(|finding| &finding.estimate.metric)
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
    if let Some(grouping) = input.grouping.filter(|grouping| grouping.list.is_some()) {
        return list_document(input, grouping);
    }
    if input.are_capacity_searches() {
        input.runs = input.whole_runs;
    }

    let names = input.names();
    let measure = input.comparison.measure;
    let single_runs = input
        .grouping
        .unwrap_or(&Grouping::of_single_runs(Vec::new()))
        .with_run_names(names.clone());
    let grouping = input.groups().unwrap_or(&single_runs);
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

    let shape = Shape::from_table(&table);
    let compared = Compared {
        input,
        figures: figures_of(input, &table, shape),
        answer,
        shape,
        board_metrics: board_metrics(input, &table, shape),
        labels: EndpointLabels::new(input.whole_runs),
    };
    let series = series_of(&compared);
    let mut document = first_screen(&compared, series.as_ref(), caveats);
    if !input.are_capacity_searches() {
        document = document.with_selection(input.selection, input.whole_runs);
    }
    document.with_tabs(tabs::list_tabs(&compared), input.tabs, &|tab| {
        tabs::sections_of(&compared, series.as_ref(), tab)
    })
}

fn figures_of<'a>(
    input: ComparisonInput<'a>,
    table: &'a GroupTable<'a>,
    shape: Shape,
) -> Figures<'a> {
    let grouping = table.grouping;
    let measure = input.comparison.measure;
    let mut details = Vec::new();
    if !input.are_capacity_searches() {
        for metrics in detail_metrics(input, table, shape) {
            details.push(GroupTable::with_metrics(
                grouping,
                input.runs,
                measure,
                metrics,
                Some(input.comparison),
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
fn series_of(Compared { input, answer, .. }: &Compared) -> Option<RunTrend> {
    let has_series = answer.is_of_step
        && input.comparison.measure == Measure::Cluster
        && MAIN_PERCENTILES.contains(&input.percentile);
    has_series.then(|| RunTrend::from_compared_runs(input.runs, &input.names()))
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

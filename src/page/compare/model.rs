//! What is computed from the compared runs: their groups, their comparison, and its document.

use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::compare::{RunComparison, build_run_comparison, have_different_clocks};
use fwit_analysis::run::intervals::add_intervals_to_comparison;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::run::table_cells::StatColumn;
use leptos::prelude::*;

use super::filtered_runs::FilteredRuns;
use super::groups::group_runs;
use crate::page::intervals::{ConfidenceIntervalComputation, OpenedComparisonRuns};
use crate::page::state::{CurrentRoute, ResultFilters};

#[derive(Clone, Copy)]
pub(super) struct ComparisonModel {
    /// The runs without the filter.
    pub whole: StoredValue<OpenedComparisonRuns>,
    pub filtered: FilteredRuns,
    /// Whether a filter is applied.
    pub is_partial: Signal<bool>,
    /// The kind of latency that is compared unless the user chooses another.
    pub default_measure: Measure,
    pub measure: Memo<Measure>,
    pub names: Memo<Vec<String>>,
    /// One per run.
    pub styles: Memo<Vec<RunStyle>>,
    pub choice: Memo<GroupingChoice>,
    pub grouping: Memo<Grouping>,
    pub intervals: ConfidenceIntervalComputation,
    /// Without the confidence intervals.
    base_comparison: Memo<RunComparison>,
    filters: ResultFilters,
    route: CurrentRoute,
}

impl ComparisonModel {
    /// `grouping` is used until the user changes its choice.
    pub fn new(
        runs: OpenedComparisonRuns,
        styles: Memo<Vec<RunStyle>>,
        grouping: Grouping,
        filters: ResultFilters,
    ) -> ComparisonModel {
        let route = expect_context::<CurrentRoute>();
        let whole = StoredValue::new(runs.clone());
        // Runs with times from different clocks have only one kind of latency in common.
        let default_measure = if have_different_clocks(&run_views(&runs)) {
            Measure::Response
        } else {
            Measure::Cluster
        };
        let measure = Memo::new(move |_| {
            if default_measure == Measure::Cluster {
                filters.measure.get()
            } else {
                default_measure
            }
        });
        let names = Memo::new(move |_| {
            styles.read().iter().map(|style| style.name.clone()).collect::<Vec<_>>()
        });
        let choice = Memo::new(move |_| route.compared_runs().grouping);
        let grouping = Memo::new(move |before| {
            let choice = choice.read();
            if before.is_none() {
                grouping.clone()
            } else {
                group_runs(&whole.read_value(), &choice)
            }
        });
        // While the runs change, the styles may already be those of the next ones.
        let styles = Memo::new(move |_| {
            Vec::from_iter((0..whole.read_value().len()).map(|run| {
                styles.read().get(run).cloned().unwrap_or_else(|| RunStyle::default_for_index(run))
            }))
        });
        let filtered = FilteredRuns::new(runs, filters);
        let base_comparison = Memo::new(move |_| {
            // Groups are judged by their repeats, so their single runs need not be compared.
            let runs = filtered.runs.read();
            let count = if grouping.read().is_by_single_run { runs.len() } else { 1 };
            let mut comparison =
                build_run_comparison(&run_views(&runs)[..count], &names.read(), measure.get());
            if filtered.selection.read().seconds.is_some() {
                // Run files do not record this metric per second.
                comparison.metrics.retain(|metric| metric.id != StatColumn::Redirected.id());
            }
            comparison
        });
        let own_control = base_comparison.with_untracked(|c| c.control.is_some());
        let is_partial = Signal::derive(move || !filtered.selection.read().is_whole_run());
        let intervals = ConfidenceIntervalComputation::new(
            filtered.runs,
            is_partial,
            own_control,
            measure,
            Memo::new(move |_| grouping.read().is_by_single_run),
        );
        ComparisonModel {
            whole,
            filtered,
            is_partial,
            default_measure,
            measure,
            names,
            styles,
            choice,
            grouping,
            intervals,
            base_comparison,
            filters,
            route,
        }
    }

    /// Tracks everything that the document depends on.
    pub fn build_document(self, tabs: BuiltTabs) -> Document {
        let ComparisonModel { whole, filtered, styles, choice, grouping, intervals, .. } = self;
        let mut comparison = self.base_comparison.get();
        let selection = filtered.selection.get();
        let control = intervals.resolve_control_run(comparison.control.clone());
        // Intervals come from the seconds, which are not split by node.
        let latest = intervals.latest.get().filter(|_| selection.nodes.is_empty());
        match &latest {
            Some(latest) => add_intervals_to_comparison(&mut comparison, latest, control),
            None => comparison.control = control,
        }
        let mut document = comparison_document(ComparisonInput {
            comparison: &comparison,
            runs: &run_views(&filtered.runs.read()),
            whole_runs: &run_views(&whole.read_value()),
            styles: &styles.read(),
            intervals: latest.as_deref(),
            selection: &selection,
            percentile: self.filters.percentile.get(),
            grouping: Some(&grouping.read()),
            tabs,
        });
        document.name_scope(&choice.read().row);
        let pairs = untrack(|| self.route.compared_runs()).pairs.into_iter();
        document.facts.extend(pairs.map(|(other, first)| format!("“{other}” counts as “{first}”")));
        document
    }

    /// Tracks everything that the table depends on.
    pub fn groups_csv(self) -> Result<String, String> {
        let grouping = self.grouping.read();
        let runs = self.filtered.runs.read();
        let percentile = self.filters.percentile.get();
        fwit_export::render_groups_csv(&GroupTable::new(
            &grouping,
            &grouping.select(&run_views(&runs)),
            self.measure.get(),
            percentile,
            None,
        ))
        .map_err(|error| error.to_string())
    }
}

pub(super) fn run_views(runs: &OpenedComparisonRuns) -> Vec<&RunView> {
    runs.iter().map(|run| &run.view).collect()
}

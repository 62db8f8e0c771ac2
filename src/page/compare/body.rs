//! The comparison of opened runs: findings, plans, numbers, charts, and export.

use leptos::prelude::*;

use super::time_range::RunsInTimeRange;
use crate::page::blocks::{DocumentInteraction, memo_without_eq};
use crate::page::components::LatencyMeasureSwitch;
use crate::page::intervals::IntervalComputationStatus;
use crate::page::intervals::{ConfidenceIntervalComputation, OpenedComparisonRuns};
use crate::page::sections::{DocumentView, SaveDocumentButtons};
use crate::page::state::CurrentRoute;
use fwit_analysis::run::compare::build_run_comparison;
use fwit_analysis::run::intervals::add_intervals_to_comparison;
use fwit_analysis::run::view::{Measure, RunView, available_measures};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::PageControl;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::page::view_state::ResultTab;
use fwit_view_model::run::selection::describe_compared_time_range;
use fwit_view_model::run::table_cells::StatColumn;

/// The comparison of these runs. The first one is the baseline.
#[component]
pub(super) fn ComparisonBody(
    runs: OpenedComparisonRuns,
    styles: Memo<Vec<RunStyle>>,
    measure: RwSignal<Measure>,
) -> impl IntoView {
    // Runs with times from different clocks have only one kind of latency in common.
    let common = build_run_comparison(&run_views(&runs), &[], Measure::Cluster).measure;
    if common != Measure::Cluster {
        measure.set(common);
    }
    // Runs of other tools have only one kind of latency.
    let all_by_fwit = runs.iter().all(|run| run.view.file.source.is_none());
    let labels = Memo::new(move |_| {
        styles.with(|styles| styles.iter().map(|style| style.name.clone()).collect::<Vec<_>>())
    });
    let compared = RunsInTimeRange::new(runs.clone());
    let base_comparison = Memo::new(move |_| {
        let (runs, seconds) = (compared.runs.get(), compared.seconds.get_untracked());
        let mut comparison =
            labels.with(|labels| build_run_comparison(&run_views(&runs), labels, measure.get()));
        if seconds.is_some() {
            // Run files do not record this metric per second.
            comparison.metrics.retain(|metric| metric.id != StatColumn::Redirected.id());
        }
        comparison
    });
    let own_control = base_comparison.with_untracked(|c| c.control.is_some());
    let is_partial = Signal::derive(move || compared.seconds.get().is_some());
    let intervals =
        ConfidenceIntervalComputation::new(compared.runs, is_partial, own_control, measure);
    let comparison = Memo::new(move |_| {
        let mut comparison = base_comparison.get();
        let control = intervals.resolve_control_run(comparison.control.clone());
        match intervals.latest.get() {
            Some(intervals) => add_intervals_to_comparison(&mut comparison, &intervals, control),
            None => comparison.control = control,
        }
        comparison
    });
    let measures = available_measures(&runs.iter().map(|run| &run.view.total).collect::<Vec<_>>());
    let ids = runs.iter().map(|run| run.view.file.id.clone()).collect();
    let trend = Route::Trend(TrendQuery { ids, ..TrendQuery::default() }).to_string();
    let (original_runs, route) = (runs.clone(), expect_context::<CurrentRoute>());
    let document = memo_without_eq(move || {
        let mut document = comparison_document(ComparisonInput {
            comparison: &comparison.read(),
            runs: &run_views(&compared.runs.read()),
            whole_runs: &run_views(&runs),
            styles: &styles.read(),
            intervals: intervals.latest.read().as_deref(),
        });
        document.facts.extend(compared.seconds.get().map(describe_compared_time_range));
        let pairs = untrack(|| route.compared_runs()).pairs.into_iter();
        document.facts.extend(pairs.map(|(other, first)| format!("“{other}” counts as “{first}”")));
        document
    });
    let control = move |control| match control {
        PageControl::Measure if common == Measure::Cluster && all_by_fwit => {
            view! { <LatencyMeasureSwitch measure measures=measures.clone() /> }.into_any()
        }
        PageControl::Selection => {
            view! { <TimeRangeAndIntervalStatus compared intervals /> }.into_any()
        }
        PageControl::PairOperations => {
            super::operation_pairing::operation_pairing_menus(&original_runs)
        }
        _ => ().into_any(),
    };
    let (control, cursor) = (Some(Callback::new(control)), Some(RwSignal::new(None)));
    let interaction = DocumentInteraction {
        control,
        cursor,
        time_range: Some(compared.time_range),
        on_client: None,
    };
    view! {
        <div class="row acts compare-out">
            <SaveDocumentButtons document name="comparison" />
            <a class="button" href=trend>"Trend"</a>
        </div>
        <DocumentView document tab=RwSignal::new(ResultTab::default()) interaction />
    }
}

/// Shows the selected time range and the progress of the confidence intervals.
#[component]
fn TimeRangeAndIntervalStatus(
    compared: RunsInTimeRange,
    intervals: ConfidenceIntervalComputation,
) -> impl IntoView {
    let error_view = |text: String| view! { <p class="wrong" role="alert">{text}</p> }.into_any();
    let progress_view = |done: f64| {
        let text = format!("Computing intervals: {:.0} %", 100.0 * done);
        view! { <p class="hint busy-line">{text}</p> }.into_any()
    };
    view! {
        <Show when=move || compared.time_range.get().is_some()>
            <p class="row">
                <span>{move || compared.seconds.get().map(describe_compared_time_range)}</span>
                <button type="button" class="button" on:click=move |_| compared.time_range.set(None)>
                    "Compare the whole runs"
                </button>
            </p>
        </Show>
        {move || compared.error.get().map(error_view)}
        {move || match intervals.state.get() {
            IntervalComputationStatus::NotStarted => progress_view(0.0),
            IntervalComputationStatus::InProgress(done) => progress_view(done),
            IntervalComputationStatus::Failed(error) => error_view(format!("There are no intervals. {error}")),
            IntervalComputationStatus::Done => ().into_any(),
        }}
    }
}

fn run_views(runs: &OpenedComparisonRuns) -> Vec<&RunView> {
    runs.iter().map(|run| &run.view).collect()
}

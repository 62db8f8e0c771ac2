//! The comparison of opened runs: its document, filters and actions.

use fwit_analysis::experiment::{MAX_VARIANTS, experiment_from_plans};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::compare::{build_run_comparison, have_different_clocks};
use fwit_analysis::run::intervals::add_intervals_to_comparison;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_view_model::comparison::compared_runs::{RunSource, RunStyle};
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{Cause, PageControl};
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::browser_limit::plans_of;
use fwit_view_model::run::table_cells::StatColumn;
use leptos::prelude::*;

use super::filtered_runs::FilteredRuns;
use super::grouping::{group_runs, grouping_menu, open_row};
use crate::browser::files;
use crate::page::actions::PageActions;
use crate::page::blocks::DocumentInteraction;
use crate::page::browser_remedy::browser_remedy_button;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::experiment::RepeatToConfirmButton;
use crate::page::filter_bar::FilterBar;
use crate::page::frame::{DocumentSource, FrameParts, render_frame};
use crate::page::intervals::{
    ConfidenceIntervalComputation, IntervalComputationStatus, OpenedComparisonRuns,
};
use crate::page::share::{RunLink, SaveDocumentItems, ShareButton, with_file_paths};
use crate::page::state::{CurrentRoute, NoticeQueue, ResultFilters, navigate_to};

/// The comparison of these runs. The first one is the baseline, and `grouping` is their first one.
#[component]
pub(super) fn ComparisonBody(
    runs: OpenedComparisonRuns,
    styles: Memo<Vec<RunStyle>>,
    grouping: Grouping,
    filters: ResultFilters,
) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let whole = StoredValue::new(runs.clone());
    // Runs with times from different clocks have only one kind of latency in common.
    let common =
        if have_different_clocks(&run_views(&runs)) { Measure::Response } else { Measure::Cluster };
    let measure =
        Memo::new(move |_| if common == Measure::Cluster { filters.measure.get() } else { common });
    let names = Memo::new(move |_| {
        styles.read().iter().map(|style| style.name.clone()).collect::<Vec<_>>()
    });
    let choice = Memo::new(move |_| route.compared_runs().grouping);
    let grouping = Memo::new(move |before| {
        let choice = choice.read();
        if before.is_none() { grouping.clone() } else { group_runs(&whole.read_value(), &choice) }
    });
    // While the runs change, the styles may already be those of the next ones.
    let styles = Memo::new(move |_| {
        Vec::from_iter((0..whole.read_value().len()).map(|run| {
            styles.read().get(run).cloned().unwrap_or_else(|| RunStyle::default_for_index(run))
        }))
    });
    let filtered = FilteredRuns::new(runs.clone(), filters);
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
    // Set whenever the document is built.
    let is_limited_by_browser = RwSignal::new(false);
    let source = Callback::new(move |tabs| {
        let mut comparison = base_comparison.get();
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
            percentile: filters.percentile.get(),
            grouping: Some(&grouping.read()),
            tabs,
        });
        document.name_scope(&choice.read().row);
        let pairs = untrack(|| route.compared_runs()).pairs.into_iter();
        document.facts.extend(pairs.map(|(other, first)| format!("“{other}” counts as “{first}”")));
        if is_limited_by_browser.get_untracked() != document.is_limited_by_browser {
            is_limited_by_browser.set(document.is_limited_by_browser);
        }
        document
    });
    let remedy = move |class| {
        let runs = whole.get_value();
        (runs.len() <= MAX_VARIANTS)
            .then(|| browser_remedy_button(&run_views(&runs), class))
            .into_any()
    };
    let control = move |control| {
        let runs = whole.get_value();
        match control {
            PageControl::Remedy(Cause::Browser) if !is_limited_by_browser.get_untracked() => {
                remedy("button-link lighter-load")
            }
            PageControl::PairOperations => super::operation_pairing::operation_pairing_menus(&runs),
            _ => ().into_any(),
        }
    };
    let interaction = DocumentInteraction {
        control: Some(Callback::new(control)),
        cursor: Some(filters.cursor),
        time_range: Some(filters.time_range),
        ..DocumentInteraction::default()
    };
    let open_row = move |event: &web_sys::Event| {
        untrack(|| open_row(event, &route.compared_runs(), &grouping.read()));
    };
    let csv = Callback::new(move |()| {
        untrack(|| {
            fwit_export::render_groups_csv(&GroupTable::new(
                &grouping.read(),
                &grouping.read().select(&run_views(&filtered.runs.read())),
                measure.get(),
                filters.percentile.get(),
                None,
            ))
            .map_err(|error| error.to_string())
        })
    });
    let options = FilterOptions::for_comparison(&run_views(&runs), common);
    let grouping_menu = (runs.len() > 2).then(|| grouping_menu(grouping));
    let link =
        RunLink { runs, filters, measure: measure.into(), comparison: Some((styles, grouping)) };
    let actions = view! {
        <ComparisonActions link source csv>
            {move || (!choice.read().row.is_empty() && crate::browser::document::can_go_back()).then(all_rows_button)}
            {move || is_limited_by_browser.get().then(|| remedy("button"))}
            {move || repeat_as_experiment_button(&whole.read_value(), names).filter(|_| grouping.read().is_by_single_run)}
        </ComparisonActions>
    };
    let filter_bar = view! { <FilterBar filters options>{grouping_menu}</FilterBar> {computation_status(filtered, intervals)} };
    let parts = FrameParts {
        keys: Some(().into_any()),
        actions: actions.into_any(),
        filters: filter_bar.into_any(),
    };
    view! {
        <div
            class="dashboard"
            class:is-part=is_partial
            aria-busy=move || filtered.is_outdated.get().to_string()
            on:click=move |event| open_row(&event)
            on:keydown=move |event| if event.key() == "Enter" { open_row(&event) }
        >
            {render_frame(source, filters, interaction, parts)}
        </div>
    }
}

#[component]
fn ComparisonActions(
    link: RunLink,
    source: DocumentSource,
    csv: Callback<(), Result<String, String>>,
    children: Children,
) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let save_csv = move |_| {
        notices.ok_or_show_error(
            csv.run(())
                .and_then(|text| files::download_text_file("comparison.csv", "text/csv", &text)),
        );
    };
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let sources = untrack(|| route.compared_runs()).locations();
    let has_embedded_run =
        sources.iter().any(|(_, source)| matches!(source, RunSource::Embedded(_)));
    let stored = StoredValue::new(link.runs.clone());
    let files = Callback::new(move |()| with_file_paths(&stored.read_value()));
    let show_trend = move |_| {
        let ids = stored.read_value().iter().map(|run| run.view.file.id.clone()).collect();
        navigate_to(&Route::Trend(TrendQuery { ids, ..TrendQuery::default() }));
    };
    view! {
            <DropdownMenu label="More">
                <SaveDocumentItems source name="comparison" files />
                <MenuItem label="Save table (CSV)" about="With the dimensions of each group" on_click=save_csv />
                {if has_embedded_run {
                    let keep = move |_| actions.save_compared_runs(stored.get_value());
                    view! { <MenuItem label="Keep these runs" about="Adds them to Runs" on_click=keep /> }.into_any()
                } else {
                    view! { <MenuItem label="Show trend" on_click=show_trend /> }.into_any()
                }}
        </DropdownMenu>
        {children()}
        <ShareButton link source name="comparison" files is_primary=true />
    }
}

/// Returns to the sweep whose row this is.
fn all_rows_button() -> impl IntoView {
    view! { <button type="button" class="button" on:click=|_| crate::browser::document::go_back()>"All rows"</button> }
}

/// Errors of the filter and the confidence intervals, and the progress of the latter.
fn computation_status(
    filtered: FilteredRuns,
    intervals: ConfidenceIntervalComputation,
) -> impl IntoView {
    let error = |text: String| view! { <span class="wrong" role="alert">{text}</span> }.into_any();
    move || match (filtered.error.get(), intervals.state.get()) {
        (Some(text), _) => error(format!("The filter was not applied. {text}")),
        (_, IntervalComputationStatus::Failed(text)) => {
            error(format!("There are no confidence intervals. {text}"))
        }
        (_, IntervalComputationStatus::Done) => ().into_any(),
        _ => view! { <span class="hint busy-line">"Computing…"</span> }.into_any(),
    }
}

/// `None` if the plan of a run is unknown.
fn repeat_as_experiment_button(
    runs: &OpenedComparisonRuns,
    names: Memo<Vec<String>>,
) -> Option<impl IntoView + use<>> {
    let plans = plans_of(&run_views(runs)).filter(|_| runs.len() <= MAX_VARIANTS)?;
    let experiment = Callback::new(move |()| {
        experiment_from_plans(&Vec::from_iter(names.get_untracked().into_iter().zip(plans.clone())))
    });
    Some(view! { <RepeatToConfirmButton experiment /> })
}

fn run_views(runs: &OpenedComparisonRuns) -> Vec<&RunView> {
    runs.iter().map(|run| &run.view).collect()
}

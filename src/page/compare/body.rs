//! The comparison of opened runs: its document, filters and actions.

use fwit_analysis::experiment::{MAX_VARIANTS, experiment_from_plans};
use fwit_analysis::grouping::Grouping;
use fwit_view_model::comparison::compared_runs::{RunSource, RunStyle};
use fwit_view_model::document::{Cause, PageControl};
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::browser_limit::plans_of;
use leptos::prelude::*;

use super::filtered_runs::FilteredRuns;
use super::grouping::{grouping_menu, open_row};
use super::model::{ComparisonModel, run_views};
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
    let model = ComparisonModel::new(runs.clone(), styles, grouping, filters);
    let ComparisonModel {
        whole,
        filtered,
        is_partial,
        measure,
        names,
        styles,
        choice,
        grouping,
        intervals,
        ..
    } = model;
    // Set whenever the document is built.
    let is_limited_by_browser = RwSignal::new(false);
    let source = Callback::new(move |tabs| {
        let document = model.build_document(tabs);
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
    let csv = Callback::new(move |()| untrack(|| model.groups_csv()));
    let options = FilterOptions::for_comparison(&run_views(&runs), model.default_measure);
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

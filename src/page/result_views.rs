//! Chooses the view of a route, and provides the other [entry points](ResultCode) of results.

use fwit_analysis::grouping::GroupingChoice;
use fwit_view_model::comparison::json::comparison_json;
use fwit_view_model::page::route::{Route, route_of_source};
use leptos::prelude::*;

use super::compare::{CompareView, group_runs};
use super::experiment::{ExperimentResultView, ExperimentSetupOrProgress};
use super::import::ImportFromUrlsView;
use super::library::LibraryView;
use super::live::LiveView;
use super::published::PublishedView;
use super::result::{LinkEncodedRunView, RunResultView};
use super::result_code::ResultCode;
use super::simulated_example::SimulatedExampleView;
use super::state::{CurrentRoute, RunLibrary};
use super::trend::TrendView;
use super::watch::WatchView;
use super::whole_comparison::compute_intervals;
use crate::browser::location;

pub fn entry_points() -> ResultCode {
    ResultCode {
        render_route,
        compare_as_json: |library, ids| Box::pin(compare_as_json(library, ids)),
        order_by_names: |runs| group_runs(runs, &GroupingChoice::default()).order_by_names(),
    }
}

async fn compare_as_json(library: RunLibrary, ids: Vec<String>) -> Result<String, String> {
    let runs = library.open_runs(&ids).await?;
    let mut grouping = group_runs(&runs, &GroupingChoice::default());
    let runs = grouping.keep_selected(runs);
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let (intervals, control) = compute_intervals(library, &runs).await?;
    Ok(comparison_json(&views, &intervals, control.as_ref(), &grouping))
}

/// Opens the file that the address names, if the library lacks its result.
fn open_source_if_missing(id: String) {
    let hash = location::location_hash();
    let Some(source) = route_of_source(&hash) else { return };
    let (library, route) = (expect_context::<RunLibrary>(), expect_context::<CurrentRoute>());
    leptos::task::spawn_local(async move {
        library.ensure_cards_loaded().await;
        if !library.contains_id(&id) && location::location_hash() == hash {
            route.replace_route_keeping_filters(source);
        }
    });
}

fn render_route(route: Route) -> AnyView {
    if let Route::Result(id) | Route::Experiment(Some(id)) = &route {
        open_source_if_missing(id.clone());
    }
    match route {
        Route::Plan(_) => ().into_any(),
        Route::Published => view! { <PublishedView /> }.into_any(),
        Route::Simulation(_) => view! { <SimulatedExampleView /> }.into_any(),
        Route::Live => view! { <LiveView /> }.into_any(),
        Route::Watch => view! { <WatchView /> }.into_any(),
        Route::Library(_) => view! { <LibraryView /> }.into_any(),
        Route::Result(id) => view! { <RunResultView id /> }.into_any(),
        Route::Linked(run) => view! { <LinkEncodedRunView run /> }.into_any(),
        Route::Experiment(None) => view! { <ExperimentSetupOrProgress /> }.into_any(),
        Route::Experiment(Some(id)) => view! { <ExperimentResultView id /> }.into_any(),
        Route::Compare(_) => view! { <CompareView /> }.into_any(),
        Route::Trend(_) => view! { <TrendView /> }.into_any(),
        Route::Open { runs, titles } => view! { <ImportFromUrlsView runs titles /> }.into_any(),
        Route::Unknown(hash) => view! { <NotFoundView hash /> }.into_any(),
    }
}

#[component]
fn NotFoundView(hash: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"There is nothing here"</h1>
            <p>
                "The address “"<code>{format!("#{hash}")}</code>
                "” leads nowhere in fwit. It may be cut off, or of a newer version."
            </p>
            <p>
                <a class="button button-main" href="#/">"Plan a run"</a>
                " "
                <a class="button" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

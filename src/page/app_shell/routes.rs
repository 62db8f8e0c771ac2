//! Chooses the view for a route.

use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use crate::page::compare::CompareView;
use crate::page::experiment::{ExperimentResultView, ExperimentSetupOrProgress};
use crate::page::import::ImportFromUrlsView;
use crate::page::library::LibraryView;
use crate::page::live::LiveView;
use crate::page::plan_form::PlanFormView;
use crate::page::published::PublishedView;
use crate::page::result::{LinkEncodedRunView, RunResultView};
use crate::page::trend::TrendView;
use crate::page::watch::WatchView;

/// These views track their URL parameters themselves, so they are not recreated when those change.
pub(super) fn without_tracked_parameters(route: Route) -> Route {
    match route {
        Route::Library(_) => Route::LIBRARY,
        Route::Compare(_) => Route::Compare(ComparedRuns::default()),
        Route::Trend(_) => Route::Trend(TrendQuery::default()),
        other => other,
    }
}

pub(super) fn render_route(route: Route) -> AnyView {
    match route {
        Route::Plan(prefill) => view! { <PlanFormView prefill /> }.into_any(),
        Route::Published => view! { <PublishedView /> }.into_any(),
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

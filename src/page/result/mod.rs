//! The result view of one run.
//!
//! Everything shown comes from the `RunView` of the run's file, so an imported run looks the same
//! as one made in this page. The calculations are in `fwit_analysis::run::view` and
//! `fwit_view_model`, with their tests. The view is tested in tests/e2e.

mod buttons;
mod compare_items;
mod controls;
mod expiry;
mod export;
mod linked;
mod more_menu;
mod name;
mod reimport;
mod remedies;
mod trace_viewer;

use std::sync::Arc;

use fwit_view_model::document::RunFilters;
use fwit_view_model::document::run::run_document;
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use self::buttons::RunActionButtons;
use self::expiry::RecoveredRunExpiryNotice;
use self::linked::UnsavedRunMarker;
use self::name::EditableRunName;
use super::blocks::DocumentInteraction;
use super::chart::HiddenSeries;
use super::filter_bar::FilterBar;
use super::frame::{FrameParts, render_frame};
use super::latest::compute_latest;
use super::resource::run_to_completion_resource;
use super::state::{NoticeQueue, ResultFilters, RunLibrary};

/// Opens a saved run by its id and shows it.
#[component]
pub fn RunResultView(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let opened = run_to_completion_resource(move || {
        let id = id.clone();
        async move { library.open_run(&id).await }
    });
    // A renamed run keeps its id, and replaces the old one in the view.
    let renamed = Callback::new(move |run: Arc<OpenedRun>| {
        opened.try_set(Some(Ok(run)));
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the run…"</p> }.into_any(),
        Some(Err(message)) => view! { <RunUnavailableMessage message /> }.into_any(),
        Some(Ok(run)) => view! { <RunResultBody run renamed /> }.into_any(),
    }
}

/// Shows a run that is encoded in a link and is not in the library.
#[component]
pub fn LinkEncodedRunView(run: String) -> impl IntoView {
    match super::actions::open_embedded_run(&run) {
        Err(message) => view! { <RunUnavailableMessage message /> }.into_any(),
        Ok(run) => {
            // Provide the context inside a closure, so that it ends with this view. The component's
            // own owner is reused for the next view.
            let body = move || {
                provide_context(UnsavedRunMarker);
                view! { <RunResultBody run=run.clone() renamed=Callback::new(|_| ()) /> }
            };
            body.into_any()
        }
    }
}

#[component]
fn RunUnavailableMessage(message: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"The run can't be shown"</h1>
            <p role="alert">{message}</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn RunResultBody(run: Arc<OpenedRun>, renamed: Callback<Arc<OpenedRun>>) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    provide_context(filters);
    provide_context(HiddenSeries(filters.hidden));
    let run = StoredValue::new(run);
    let viewer = trace_viewer::trace_viewer_url_signal();
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let is_outdated =
        compute_latest(Memo::new(move |_| filters.selection()), move |selection| async move {
            let part = match run.try_get_value().filter(|_| !selection.is_whole_run()) {
                Some(run) => notices.ok_or_show_error(
                    library.analysis_client().compute_selection(&run, selection).await,
                ),
                None => None,
            };
            if part.is_some()
                || filters.selection_metrics.try_with_untracked(Option::is_some) == Some(true)
            {
                filters.selection_metrics.try_set(part.map(Arc::new));
            }
        });
    let source = Callback::new(move |tabs| {
        let part = filters.selection_metrics.get();
        let viewer = viewer.get();
        let measure = Some(filters.measure.get());
        let run_filters = RunFilters {
            measure,
            selection: part.as_deref(),
            percentile: Some(filters.percentile.get()),
            trace_viewer: &viewer,
            fault: filters.fault.get(),
            tabs,
        };
        run.with_value(|run| run_document(&run.view, run_filters))
    });
    let control =
        move |control| controls::render_control(control, run.get_value(), filters, viewer);
    let interaction = DocumentInteraction {
        control: Some(Callback::new(control)),
        cursor: Some(filters.cursor),
        time_range: Some(filters.time_range),
        ..DocumentInteraction::default()
    };
    let options = FilterOptions::for_run(&run.read_value().view);
    let parts = FrameParts {
        keys: Some(view! { <EditableRunName run=run.get_value() renamed /> }.into_any()),
        actions: view! { <RunActionButtons run=run.get_value() source /> }.into_any(),
        filters: view! { <FilterBar filters options>""</FilterBar> }.into_any(),
    };
    view! {
        <RecoveredRunExpiryNotice run=run.get_value() />
        <article
            class="frame result"
            class:is-part=move || filters.selection_metrics.with(Option::is_some)
            aria-busy=move || is_outdated.get().to_string()
        >
            {render_frame(source, filters, interaction, parts)}
        </article>
    }
}

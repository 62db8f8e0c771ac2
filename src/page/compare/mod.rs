//! The comparison view for two or more runs. The URL holds their ids in order, baseline first,
//! and the style of each.

mod actions;
mod body;
mod filtered_runs;
mod grouping_menu;
mod groups;
mod model;
mod open_row;
mod operation_pairing;
mod run_list;
mod status;

use std::sync::Arc;

use futures_util::future::join_all;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunStyle};
use fwit_view_model::document::html::render_keys;
use leptos::prelude::*;

use self::body::ComparisonBody;
pub use self::groups::group_runs;
use self::run_list::ComparedRunList;
use super::actions::PageActions;
use super::chart::HiddenSeries;
use super::components::Popover;
use super::intervals::OpenedComparisonRuns;
use super::resource::run_to_completion_resource;
use super::state::{CurrentRoute, ResultFilters};

/// Opens the runs named in the URL and compares them.
#[component]
pub fn CompareView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let compared_runs = Memo::new(move |_| route.compared_runs());
    let ids = Memo::new(move |_| compared_runs.with(ComparedRuns::ids));
    let locations = Memo::new(move |_| compared_runs.with(ComparedRuns::locations));
    let opened_count = RwSignal::new(0);
    let loaded = run_to_completion_resource(move || {
        let locations = locations.get();
        async move {
            opened_count.try_set(0);
            // Open them concurrently, so that the store reads the next run while the worker
            // analyses one.
            let runs = join_all(locations.iter().map(async |(id, source)| {
                let run = actions.open_compared_run(id, source).await;
                opened_count.try_update(|count| *count += 1);
                run
            }));
            let runs: Result<Vec<_>, _> = runs.await.into_iter().collect();
            let ids = locations.into_iter().map(|(id, _)| id).collect();
            runs.map(|runs| OpenedRuns { ids, runs: Arc::new(runs) })
        }
    });
    let opened = Signal::derive(move || loaded.get().and_then(Result::ok).unwrap_or_default());
    // The list of runs stays in the page while the runs change.
    let state = Memo::new(move |_| match loaded.get() {
        None => CompareViewState::Opening,
        Some(Err(message)) => CompareViewState::Failed(message),
        Some(Ok(_)) => CompareViewState::Ready,
    });
    move || {
        match state.get() {
        CompareViewState::Opening => view! {
            <p class="busy">
                {move || format!("Opening the runs: {} of {}", opened_count.get(), ids.with(Vec::len))}
            </p>
        }
        .into_any(),
        CompareViewState::Failed(message) => view! {
            <section class="empty">
                <h1>"The runs can't be compared"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        CompareViewState::Ready => view! { <ComparisonLayout compared_runs opened /> }.into_any(),
    }
    }
}

#[derive(Clone, Default)]
struct OpenedRuns {
    /// The ids in the URL that the runs were opened for.
    ids: Vec<String>,
    runs: OpenedComparisonRuns,
}

/// What the comparison view currently shows.
#[derive(Clone, PartialEq)]
enum CompareViewState {
    Opening,
    Failed(String),
    Ready,
}

/// The list of runs, which stays in the page while they change, and their comparison.
#[component]
fn ComparisonLayout(
    compared_runs: Memo<ComparedRuns>,
    opened: Signal<OpenedRuns>,
) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    provide_context(HiddenSeries(filters.hidden));
    let runs = Signal::derive(move || opened.get().runs);
    let choice = Memo::new(move |_| compared_runs.read().grouping.clone());
    let grouping = Memo::new(move |_| group_runs(&runs.read(), &choice.read()));
    let names = Memo::new(move |_| {
        grouping.read().run_names(&Vec::from_iter(runs.read().iter().map(|run| &run.view)))
    });
    // The order of the styles changes only once all runs are open.
    let styles = Memo::new(move |before: Option<&Vec<RunStyle>>| match before {
        Some(before) if compared_runs.read().ids() != opened.read().ids => before.clone(),
        _ => compared_runs.read().styles_with_default_names(&names.read()),
    });
    let legend = Signal::derive(move || {
        if grouping.read().is_by_single_run {
            styles.get()
        } else {
            RunStyle::for_names(&grouping.read().names)
        }
    });
    let summary = view! {
        <span class="keys" inner_html=move || render_keys(&legend.read()).into_string()></span>
        <span class="visually-hidden">"Edit runs"</span>
    };
    view! {
        <article class="frame compare" class:is-grouped=move || !grouping.read().is_by_single_run>
            <Popover class="edit-runs" summary=summary.into_any()>
                <ComparedRunList compared_runs runs styles />
            </Popover>
            {move || view! { <ComparisonBody runs=runs.get() styles grouping=grouping.get_untracked() filters /> }}
        </article>
    }
}

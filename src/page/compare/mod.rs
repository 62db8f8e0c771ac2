//! The comparison view for two to twelve runs. The URL holds their ids in order, baseline first,
//! and the style of each.

mod body;
mod operation_pairing;
mod run_list;
mod time_range;

use std::sync::Arc;

use futures_util::future::join_all;
use leptos::prelude::*;

use self::body::ComparisonBody;
use self::run_list::ComparedRunList;
use super::intervals::OpenedComparisonRuns;
use super::resource::run_to_completion_resource;
use super::state::{CurrentRoute, RunLibrary};
use fwit_analysis::run::view::Measure;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, MAX_COMPARED_RUNS, RunStyle};
use fwit_view_model::page::route::{Route, TrendQuery};

/// Opens the runs named in the URL and compares them.
#[component]
pub fn CompareView() -> impl IntoView {
    let (route, library) = (expect_context::<CurrentRoute>(), expect_context::<RunLibrary>());
    let compared_runs = Memo::new(move |_| route.compared_runs());
    let ids = Memo::new(move |_| compared_runs.with(ComparedRuns::ids));
    let measure = RwSignal::new(Measure::Cluster);
    let opened_count = RwSignal::new(0);
    let loaded = run_to_completion_resource(move || {
        let requested_ids = ids.get();
        async move {
            if requested_ids.len() > MAX_COMPARED_RUNS {
                return Ok(OpenedComparisonRuns::default());
            }
            opened_count.try_set(0);
            // Open them concurrently, so that the store reads the next run while the worker
            // analyses one.
            let runs = join_all(requested_ids.iter().map(async |id| {
                let run = library.open_run(id).await;
                opened_count.try_update(|count| *count += 1);
                run
            }));
            runs.await.into_iter().collect::<Result<Vec<_>, _>>().map(Arc::new)
        }
    });
    let runs = Signal::derive(move || loaded.get().and_then(Result::ok).unwrap_or_default());
    // The list of runs stays in the page while the runs change.
    let state = Memo::new(move |_| match loaded.get() {
        _ if ids.with(|ids| ids.len() > MAX_COMPARED_RUNS) => CompareViewState::TooMany,
        None => CompareViewState::Opening,
        Some(Err(message)) => CompareViewState::Failed(message),
        Some(Ok(_)) => CompareViewState::Ready,
    });
    move || {
        match state.get() {
        CompareViewState::TooMany => view! { <TooManyRunsMessage ids=ids.get() /> }.into_any(),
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
        CompareViewState::Ready => view! { <ComparisonLayout compared_runs runs measure /> }.into_any(),
    }
    }
}

/// What the comparison view currently shows.
#[derive(Clone, PartialEq)]
enum CompareViewState {
    TooMany,
    Opening,
    Failed(String),
    Ready,
}

/// Shown if there are more runs than colours and line styles.
#[component]
fn TooManyRunsMessage(ids: Vec<String>) -> impl IntoView {
    let first: Vec<String> = ids.iter().take(MAX_COMPARED_RUNS).cloned().collect();
    let text = format!(
        "These are {} runs. One chart shows up to {MAX_COMPARED_RUNS}; the trend shows how more of them \
         changed from one to the next.",
        ids.len()
    );
    let trend = Route::Trend(TrendQuery { ids, ..TrendQuery::default() });
    view! {
        <section class="empty">
            <h1>"Too many runs to compare"</h1>
            <p>{text}</p>
            <p>
                <a class="button button-main" href=trend.to_string()>"Show their trend"</a>
                " "
                <a class="button" href=Route::Compare(first.into()).to_string()>
                    {format!("Compare the first {MAX_COMPARED_RUNS}")}
                </a>
            </p>
        </section>
    }
}

/// Returns the name, colour and line style of each run.
fn run_styles(compared_runs: &ComparedRuns, runs: &OpenedComparisonRuns) -> Vec<RunStyle> {
    let name =
        |id: &String| runs.iter().find(|run| run.view.file.id == *id).map(|r| &*r.view.file.name);
    let ids = compared_runs.ids();
    compared_runs.styles_with_run_names(&ids.iter().filter_map(name).collect::<Vec<_>>())
}

/// The list of runs, which stays in the page while they change, and their comparison.
#[component]
fn ComparisonLayout(
    compared_runs: Memo<ComparedRuns>,
    #[prop(into)] runs: Signal<OpenedComparisonRuns>,
    measure: RwSignal<Measure>,
) -> impl IntoView {
    // The runs' names, colours and line styles. Their order changes only once all runs are open.
    let styles = Memo::new(move |before: Option<&Vec<RunStyle>>| {
        let open_ids =
            runs.with(|runs| runs.iter().map(|r| r.view.file.id.clone()).collect::<Vec<_>>());
        match before {
            Some(before) if compared_runs.with(|compared_runs| compared_runs.ids() != open_ids) => {
                before.clone()
            }
            _ => runs
                .with(|runs| compared_runs.with(|compared_runs| run_styles(compared_runs, runs))),
        }
    });
    view! {
        <article class="compare">
            <div class="view-head">
                <h1>"Comparison"</h1>
                <details>
                    <summary class="hint">"Baseline, names and colours"</summary>
                    <ComparedRunList compared_runs runs />
                </details>
            </div>
            {move || view! { <ComparisonBody runs=runs.get() styles measure /> }}
        </article>
    }
}

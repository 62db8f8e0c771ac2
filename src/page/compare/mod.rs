//! Compares two to twelve runs. The address has their ids in order, with the baseline first, and
//! how each is shown.

mod body;
mod pairs;
mod runs;
mod stretch;

use std::sync::Arc;

use futures_util::future::join_all;
use leptos::prelude::*;

use self::body::Body;
use self::runs::RunList;
use super::intervals::Runs;
use super::load::load;
use super::state::{CurrentRoute, Library};
use fwit_present::compared_runs::{COMPARED_MAX, ComparedRuns, Look};
use fwit_present::route::{Route, TrendOf};
use fwit_report::run::view::Measure;

/// Opens the runs in the address, then compares them.
#[component]
pub fn CompareView() -> impl IntoView {
    let (route, library) = (expect_context::<CurrentRoute>(), expect_context::<Library>());
    let compared_runs = Memo::new(move |_| route.compared_runs());
    let ids = Memo::new(move |_| compared_runs.with(ComparedRuns::ids));
    let measure = RwSignal::new(Measure::Cluster);
    let opened = RwSignal::new(0);
    let found = load(move || {
        let wanted = ids.get();
        async move {
            if wanted.len() > COMPARED_MAX {
                return Ok(Runs::default());
            }
            opened.try_set(0);
            // All at once, so that the store reads the next run while the worker is busy with one.
            let runs = join_all(wanted.iter().map(async |id| {
                let run = library.open(id).await;
                opened.try_update(|count| *count += 1);
                run
            }));
            runs.await.into_iter().collect::<Result<Vec<_>, _>>().map(Arc::new)
        }
    });
    let runs = Signal::derive(move || found.get().and_then(Result::ok).unwrap_or_default());
    // The list of runs stays in the page while the runs change.
    let shown = Memo::new(move |_| match found.get() {
        _ if ids.with(|ids| ids.len() > COMPARED_MAX) => Shown::TooMany,
        None => Shown::Opening,
        Some(Err(message)) => Shown::Failed(message),
        Some(Ok(_)) => Shown::Runs,
    });
    move || match shown.get() {
        Shown::TooMany => view! { <TooMany ids=ids.get() /> }.into_any(),
        Shown::Opening => view! {
            <p class="busy">
                {move || format!("Opening the runs: {} of {}", opened.get(), ids.with(Vec::len))}
            </p>
        }
        .into_any(),
        Shown::Failed(message) => view! {
            <section class="empty">
                <h1>"The runs can't be compared"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        Shown::Runs => view! { <SideBySide compared_runs runs measure /> }.into_any(),
    }
}

/// Shown instead of the comparison.
#[derive(Clone, PartialEq)]
enum Shown {
    TooMany,
    Opening,
    Failed(String),
    Runs,
}

/// Shown if there are more runs than colours and signs.
#[component]
fn TooMany(ids: Vec<String>) -> impl IntoView {
    let first: Vec<String> = ids.iter().take(COMPARED_MAX).cloned().collect();
    let text = format!(
        "These are {} runs. One chart shows up to {COMPARED_MAX}; the trend shows how more of them \
         changed from one to the next.",
        ids.len()
    );
    let trend = Route::Trend(TrendOf { ids, ..TrendOf::default() });
    view! {
        <section class="empty">
            <h1>"Too many runs to compare"</h1>
            <p>{text}</p>
            <p>
                <a class="button button-main" href=trend.to_string()>"Show their trend"</a>
                " "
                <a class="button" href=Route::Compare(first.into()).to_string()>
                    {format!("Compare the first {COMPARED_MAX}")}
                </a>
            </p>
        </section>
    }
}

/// Name, colour and line of each run.
fn looks_of(compared_runs: &ComparedRuns, runs: &Runs) -> Vec<Look> {
    let name = |id: &String| runs.iter().find(|run| run.view.id == *id).map(|r| &*r.view.name);
    let ids = compared_runs.ids();
    compared_runs.looks_of(&ids.iter().filter_map(name).collect::<Vec<_>>())
}

/// The list of runs, which stays in the page while they change, and their comparison.
#[component]
fn SideBySide(
    compared_runs: Memo<ComparedRuns>,
    #[prop(into)] runs: Signal<Runs>,
    measure: RwSignal<Measure>,
) -> impl IntoView {
    // Name, colour and line of the runs in the comparison. Their order changes only when all runs
    // are opened.
    let looks = Memo::new(move |before: Option<&Vec<Look>>| {
        let shown = runs.with(|runs| runs.iter().map(|r| r.view.id.clone()).collect::<Vec<_>>());
        match before {
            Some(before) if compared_runs.with(|compared_runs| compared_runs.ids() != shown) => {
                before.clone()
            }
            _ => {
                runs.with(|runs| compared_runs.with(|compared_runs| looks_of(compared_runs, runs)))
            }
        }
    });
    view! {
        <article class="compare">
            <div class="view-head">
                <h1>"Comparison"</h1>
                <details>
                    <summary class="hint">"Baseline, names and colours"</summary>
                    <RunList compared_runs runs />
                </details>
            </div>
            {move || view! { <Body runs=runs.get() looks measure /> }}
        </article>
    }
}

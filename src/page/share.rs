//! The Share button of results and comparisons, and its dialog with a link or a file.

use fwit_analysis::run::link::{LinkOptions, MAX_COMPARISON_LINK_CHARS};
use fwit_analysis::run::operation_aliases::applicable_aliases;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::Measure;
use fwit_plan::plan::BaseUrl;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::document::Document;
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::{describe_link_contents, describe_link_length};
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::actions::PageActions;
use super::components::Icon;
use super::intervals::OpenedComparisonRuns;
use super::state::{CurrentRoute, NoticeQueue, ResultFilters, RunLibrary, published_url};
use crate::browser::{clipboard, document};

#[component]
pub fn ShareButton(
    /// One run, or the compared runs.
    runs: OpenedComparisonRuns,
    filters: ResultFilters,
    /// The kind of latency that is shown.
    #[prop(into)]
    measure: Signal<Measure>,
    /// The styles of compared runs.
    #[prop(optional)]
    styles: Option<Memo<Vec<RunStyle>>>,
    document: Memo<Document>,
    is_primary: bool,
) -> impl IntoView {
    let (library, notices) = (expect_context::<RunLibrary>(), expect_context::<NoticeQueue>());
    let (route, actions) = (expect_context::<CurrentRoute>(), expect_context::<PageActions>());
    let contents = describe_link_contents(&runs.iter().map(|run| &run.view).collect::<Vec<_>>());
    let (dialog, runs) = (NodeRef::<leptos::html::Dialog>::new(), StoredValue::new(runs));
    let link = RwSignal::new(None::<Result<String, String>>);
    let open = move |_| {
        link.set(None);
        if let Some(dialog) = dialog.get_untracked().filter(|dialog| !dialog.open()) {
            // Fails only if the dialog is not in the page.
            let _ = dialog.show_modal();
        }
        let state = untrack(|| ResultViewState { measure: measure.get(), ..filters.view_state() });
        let compared =
            styles.map(|styles| untrack(|| route.compared_runs().with_styles(styles.get())));
        let runs = runs.get_value();
        leptos::task::spawn_local(async move {
            let shared = match (compared, runs.first()) {
                (None, Some(run)) => shareable_run(library, run, &state).await,
                (compared, _) => {
                    shareable_comparison(library, compared.unwrap_or_default(), &runs, &state).await
                }
            };
            let url = |route: Route| {
                document::url_without_hash() + &state.apply_to_fragment(&route.to_string())
            };
            link.try_set(Some(shared.map(url)));
        });
    };
    let close = move || dialog.try_get_untracked().flatten().inspect(|dialog| dialog.close());
    let copy = move |_| {
        let Some(Ok(link)) = link.get_untracked() else { return };
        leptos::task::spawn_local(async move {
            if notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                notices.show_success("The link is on the clipboard.");
                close();
            }
        });
    };
    let save = move |_| {
        let files = runs.read_value().iter().map(|run| run.json.clone()).collect();
        let name = if styles.is_some() { "comparison" } else { "run" };
        actions.save_html_report(name, &document.read_untracked(), files);
        close();
    };
    let has_failed = move || matches!(*link.read(), Some(Err(_)));
    let is_loopback =
        BaseUrl::parse(&document::page_origin()).is_ok_and(|origin| origin.is_loopback());
    view! {
        <button type="button" class="button" class:button-main=is_primary on:click=open>
            <Icon name="link" />
            "Share"
        </button>
        <dialog class="dialog share" aria-labelledby="share-title" node_ref=dialog>
            <h2 id="share-title">"Share this view"</h2>
            {move || match link.get() {
                None => view! { <p class="busy">"Creating the link…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
                Some(Ok(link)) => view! {
                    <div class="field">
                        <textarea
                            class="share-link"
                            rows="3"
                            readonly
                            aria-label="The link"
                            prop:value=link.clone()
                            on:focus:target=|event| event.target().select()
                        ></textarea>
                        {(!is_loopback).then(|| view! { <p class="hint">{describe_link_length(link.len())}</p> })}
                    </div>
                    {is_loopback.then(|| view! {
                        <p class="note note-warn">
                            "This page runs on your computer, so the link works only here. Send others the file."
                        </p>
                    })}
                }.into_any(),
            }}
            <p class="hint">
                {contents} " The file is an HTML report that opens without fwit. Drop it on this page to explore it."
            </p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    class:button-main=!is_loopback
                    hidden=has_failed
                    disabled=move || link.read().is_none()
                    on:click=copy
                >
                    "Copy link"
                </button>
                <button type="button" class="button" class:button-main=move || is_loopback || has_failed() on:click=save>
                    <Icon name="down" />
                    "Save as one file"
                </button>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=move |_| drop(close())>"Close"</button>
            </div>
        </dialog>
    }
}

async fn shareable_run(
    library: RunLibrary,
    run: &OpenedRun,
    state: &ResultViewState,
) -> Result<Route, String> {
    if let Some(url) = published_url(&run.view.file) {
        return Ok(Route::Open { runs: vec![url], titles: Vec::new() });
    }
    let options = LinkOptions {
        selection: state.selection.clone(),
        measure: state.measure,
        ..LinkOptions::default()
    };
    library.analysis_client().encode_link(run, options).await.map(Route::Linked)
}

/// Gives every run a source that works in another browser. Runs that must be embedded share the
/// available length equally.
async fn shareable_comparison(
    library: RunLibrary,
    compared: ComparedRuns,
    runs: &OpenedComparisonRuns,
    state: &ResultViewState,
) -> Result<Route, String> {
    let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.view.file));
    let mut sources = Vec::new();
    let mut chars_left = MAX_COMPARISON_LINK_CHARS;
    for (entry, run) in compared.runs().iter().zip(runs.iter()) {
        sources.push(match &entry.source {
            RunSource::Library => {
                published_url(&run.view.file).map_or(RunSource::Library, RunSource::Published)
            }
            RunSource::Embedded(text) => {
                chars_left = chars_left.saturating_sub(text.len());
                entry.source.clone()
            }
            RunSource::Published(_) => entry.source.clone(),
        });
    }
    let pending =
        sources.iter_mut().zip(runs.iter()).filter(|(source, _)| **source == RunSource::Library);
    let mut pending: Vec<_> = pending.collect();
    while let Some((source, run)) = pending.pop() {
        let mut selection = state.selection.shifted_by(axis.origin_s(&run.view.file));
        // The filter has the baseline's names of the operations.
        let aliases = applicable_aliases(&compared.pairs, &run.view.op_names());
        selection.ops.extend(
            aliases
                .into_iter()
                .filter(|(_, to)| state.selection.ops.iter().any(|op| op == to))
                .map(|(from, _)| from.to_string()),
        );
        let options = LinkOptions {
            max_chars: chars_left / (pending.len() + 1),
            selection,
            measure: state.measure,
            is_for_comparison: true,
        };
        let text = library.analysis_client().encode_link(run, options).await?;
        chars_left -= text.len();
        *source = RunSource::Embedded(text);
    }
    Ok(Route::Compare(compared.with_sources(sources)))
}

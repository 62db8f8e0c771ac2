//! The Share button of results and comparisons, and its dialog with a link, a file, Markdown and a
//! picture.

use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::run::link::{LinkOptions, MAX_COMPARISON_LINK_CHARS};
use fwit_analysis::run::operation_aliases::applicable_aliases;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::Measure;
use fwit_export::ExportFormat;
use fwit_plan::plan::BaseUrl;
use fwit_run_file::relabel::set_opened_from_in_json;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::{describe_link_contents, describe_link_length};
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::actions::PageActions;
use super::components::{Icon, MenuItem};
use super::frame::DocumentSource;
use super::intervals::OpenedComparisonRuns;
use super::state::file_path;
use super::state::{CurrentRoute, NoticeQueue, ResultFilters, RunLibrary, published_url};
use crate::browser::picture;
use crate::browser::{clipboard, document, files};

/// Firefox opens no longer URL.
const MAX_SWEEP_LINK_CHARS: usize = 1_000_000;

/// What a link shows.
#[derive(Clone)]
pub struct RunLink {
    /// One run, or the compared runs.
    pub runs: OpenedComparisonRuns,
    pub filters: ResultFilters,
    /// The kind of latency that is shown.
    pub measure: Signal<Measure>,
    pub comparison: Option<(Memo<Vec<RunStyle>>, Memo<Grouping>)>,
}

/// The runs' files, with the paths that decide their groups.
pub fn with_file_paths(runs: &OpenedComparisonRuns) -> Vec<String> {
    runs.iter().map(|run| with_file_path(run)).collect()
}

fn with_file_path(run: &OpenedRun) -> String {
    Some(file_path(&run.view.file))
        .filter(|path| !path.is_empty())
        .and_then(|path| set_opened_from_in_json(&run.json, &path))
        .unwrap_or_else(|| run.json.clone())
}

fn whole_document(source: DocumentSource) -> Document {
    untrack(|| source.run(BuiltTabs::All))
}

/// Menu items that download a document as an HTML report or as Markdown. `name` is the file name
/// without its extension, and `files` returns the JSON files that the report contains.
#[component]
pub fn SaveDocumentItems(
    source: DocumentSource,
    name: &'static str,
    files: Callback<(), Vec<String>>,
) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let save_report =
        move |_| actions.save_html_report(name, &whole_document(source), files.run(()));
    let save_markdown = move |_| {
        let text = fwit_export::render_markdown_summary(&whole_document(source));
        let name = format!("{name}{}", ExportFormat::Markdown.file_suffix());
        notices.ok_or_show_error(files::download_text_file(
            &name,
            ExportFormat::Markdown.mime_type(),
            &text,
        ));
    };
    view! {
        <MenuItem label="Save report (HTML)" about="One file, which this page can open again" on_click=save_report />
        <MenuItem label="Save Markdown" about="A summary for a pull request" on_click=save_markdown />
    }
}

#[component]
pub fn ShareButton(
    /// Experiments and trends are too large for a link.
    #[prop(optional)]
    link: Option<RunLink>,
    source: DocumentSource,
    /// The report's file name, without its extension.
    name: &'static str,
    /// Returns the JSON files that the report contains.
    #[prop(optional)]
    files: Option<Callback<(), Vec<String>>>,
    is_primary: bool,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let contents = link
        .as_ref()
        .map(|link| describe_link_contents(&Vec::from_iter(link.runs.iter().map(|run| &run.view))));
    let has_link = link.is_some();
    let dialog = NodeRef::<leptos::html::Dialog>::new();
    let linked = StoredValue::new(link);
    let is_summary = RwSignal::new(false);
    let link = RwSignal::new(None::<Result<String, String>>);
    // The link of an earlier filter may take longer than the current one.
    let open_count = StoredValue::new(0_u32);
    let open = move |_| {
        link.set(None);
        let count = open_count.get_value() + 1;
        open_count.set_value(count);
        if let Some(dialog) = dialog.get_untracked().filter(|dialog| !dialog.open()) {
            // Fails only if the dialog is not in the page.
            let _ = dialog.show_modal();
        }
        let Some(RunLink { runs, filters, measure, comparison }) = linked.get_value() else {
            return;
        };
        let state = untrack(|| ResultViewState { measure: measure.get(), ..filters.view_state() });
        let is_grouped =
            comparison.is_some_and(|(_, grouping)| !grouping.read_untracked().is_by_single_run);
        let has_rows =
            comparison.is_some_and(|(_, grouping)| grouping.read_untracked().rows.len() > 1);
        let compared = comparison.map(|(styles, grouping)| {
            untrack(|| {
                let mut compared = route.compared_runs();
                let Grouping { by, across, list, apart, .. } = grouping.get();
                // A chosen dimension would include all runs in groups.
                if list.is_some() || !apart.is_empty() {
                    return compared;
                }
                if !is_grouped {
                    return compared.with_styles(styles.get());
                }
                compared.grouping = GroupingChoice {
                    by,
                    across: across.unwrap_or(NO_DIMENSION.into()),
                    ..compared.grouping
                };
                compared
            })
        });
        leptos::task::spawn_local(async move {
            let shared = match (compared, runs.first()) {
                (None, Some(run)) => shareable_run(library, run, &state).await,
                (compared, _) => {
                    let encode = async |summarizes| {
                        is_summary.try_set(summarizes);
                        shareable_comparison(
                            library,
                            compared.clone().unwrap_or_default(),
                            &runs,
                            &state,
                            summarizes,
                        )
                        .await
                    };
                    match encode(has_rows).await {
                        Err(_) if is_grouped && !has_rows => encode(true).await,
                        result => result,
                    }
                }
            };
            let url = |route: Route| {
                document::url_without_hash() + &state.apply_to_fragment(&route.to_string())
            };
            if open_count.try_get_value() == Some(count) {
                link.try_set(Some(shared.map(url)));
            }
        });
    };
    let close = move || dialog.try_get_untracked().flatten().inspect(|dialog| dialog.close());
    let report_copy = move |what: &str, result: Result<(), String>| {
        if notices.ok_or_show_error(result).is_some() {
            notices.show_success(format!("The {what} is on the clipboard."));
            close();
        }
    };
    let copy_text = move |what, text: String| {
        leptos::task::spawn_local(
            async move { report_copy(what, clipboard::copy_text(&text).await) },
        );
    };
    let copy = move |_| {
        link.get_untracked().into_iter().flatten().for_each(|link| copy_text("link", link));
    };
    let copy_markdown = move |_| {
        copy_text("Markdown", fwit_export::render_markdown_summary(&whole_document(source)));
    };
    let copy_picture = move |_| {
        let enlarged = match linked.get_value() {
            Some(link) => link.filters.enlarged.get_untracked(),
            None => ResultViewState::from_fragment(&document::location_hash()).enlarged,
        };
        let copied =
            clipboard::copy_canvas(picture::draw_first_screen(&whole_document(source), enlarged));
        leptos::task::spawn_local(async move { report_copy("picture", copied.await) });
    };
    let save = move |_| {
        actions.save_html_report(
            name,
            &whole_document(source),
            files.map(|files| files.run(())).unwrap_or_default(),
        );
        close();
    };
    let has_failed = move || !has_link || matches!(*link.read(), Some(Err(_)));
    let is_loopback =
        BaseUrl::parse(&document::page_origin()).is_ok_and(|origin| origin.is_loopback());
    view! {
        <button type="button" class="button" class:button-main=is_primary on:click=open>
            "Share"
        </button>
        <dialog class="dialog share" aria-labelledby="share-title" node_ref=dialog>
            <h2 id="share-title">"Share this view"</h2>
            {move || match link.get() {
                None if !has_link => ().into_any(),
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
                        <p class="hint" hidden=move || !is_summary.get()>"The link leaves out the details per second."</p>
                    </div>
                    {is_loopback.then(|| view! {
                        <p class="note note-warn">
                            "This page runs on your computer, so the link works only here. Send others the file."
                        </p>
                    })}
                }.into_any(),
            }}
            <p class="hint">
                {contents} " The file is an HTML report that opens without fwit."
                {files.map(|_| " Drop it on this page to explore it.")}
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
                <button type="button" class="button" on:click=copy_markdown>"Copy Markdown"</button>
                <button type="button" class="button" on:click=copy_picture>"Copy picture"</button>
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
    is_summary: bool,
) -> Result<Route, String> {
    let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.view.file));
    let mut sources = Vec::new();
    let mut chars_left = if is_summary { MAX_SWEEP_LINK_CHARS } else { MAX_COMPARISON_LINK_CHARS };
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
            is_summary,
        };
        let text = library
            .analysis_client()
            .encode_link(&OpenedRun::new(with_file_path(run), run.view.clone()), options)
            .await?;
        chars_left -= text.len();
        *source = RunSource::Embedded(text);
    }
    Ok(Route::Compare(compared.with_sources(sources)))
}

//! The first view of a hosted page that has published results: what fwit is, the leading result, the
//! others, and a way to start.

use std::sync::Arc;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::view::Percentile;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{BuiltTabs, Document, RunFilters, caveats_line, html};
use fwit_view_model::library::published::{
    MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex, leading_entries,
};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::page::view_state::{EnlargedView, ResultTab, ResultViewState};
use fwit_view_model::run::import_source::has_start_time;
use fwit_worker_protocol::OpenedRun;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use super::blocks::DocumentInteraction;
use super::board::render_board;
use super::compare::group_runs;
use super::memo::memo_without_eq;
use super::plan_form::ExampleMenu;
use super::resource::run_to_completion_resource;
use super::state::{CurrentRoute, LibraryItem, PlanFormState, RunLibrary, navigate_to};
use super::whole_comparison::{compute_intervals, summary_document};
use crate::browser::clock::format_local_date;
use crate::browser::document;
use crate::browser::fetch::{fetch_blob, fetch_text};
use crate::browser::files::InputFile;
use crate::browser::location::navigate_to_hash;

/// After this time, the form is shown instead. The header links the results once they arrive.
const MAX_WAIT_FOR_LIST_MS: u32 = 4_000;

#[component]
pub fn PublishedView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let list = expect_context::<PublishedList>();
    // Without results, the form comes first.
    Effect::new(move |_| {
        if list.has_results() == Some(false) {
            route.replace_route(Route::Plan(PlanPrefill::default()));
        }
    });
    let give_up = move || {
        if untrack(|| list.has_results()).is_none() {
            route.replace_route(Route::Plan(PlanPrefill::default()));
        }
    };
    StoredValue::new_local(Timeout::new(MAX_WAIT_FOR_LIST_MS, give_up));
    move || {
        let runs = list.entries.get()?.ok().filter(|runs| !runs.is_empty())?;
        Some(view! {
            <div>
                <h1 class="intro">
                    <b>"fwit"</b>
                    " is a load tester that runs in your browser. It measures an API or a cluster, and shows what changed."
                </h1>
                {render_results(&runs, &list.folder.read_value())}
                <BeginBox />
            </div>
        })
    }
}

fn render_results(runs: &[PublishedRunEntry], folder: &str) -> AnyView {
    let entries = Vec::from_iter(leading_entries(runs).into_iter().cloned());
    // Each run of a comparison has a result of its own.
    let others = Vec::from_iter(
        runs.iter().filter(|run| entries.len() != 1 || **run != entries[0]).cloned(),
    );
    let heading = if entries.is_empty() { "Published results" } else { "More published results" };
    let lead =
        (!entries.is_empty()).then(|| view! { <LeadingResult entries folder=folder.to_owned() /> });
    view! { {lead} {render_rows(heading, &others, folder)} }.into_any()
}

/// Takes what is typed or pasted to the form.
#[component]
fn BeginBox() -> impl IntoView {
    let form = expect_context::<PlanFormState>();
    let text = RwSignal::new(String::new());
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let text = text.get_untracked();
        if !text.trim().is_empty() {
            form.type_text(text);
            form.finish_text();
        }
        navigate_to(&Route::Plan(PlanPrefill::default()));
    };
    view! {
        <form class="begin" on:submit=submit>
            <label for="begin-text">"Run your own test"</label>
            <textarea
                id="begin-text"
                rows="1"
                spellcheck="false"
                autocapitalize="off"
                placeholder="Paste URLs or curl commands, or drop result files"
                on:input:target=move |event| text.set(event.target().value())
            ></textarea>
            <button class="button">"Set up a run"</button>
            <ExampleMenu />
        </form>
    }
}

/// The list of a hosted page. Other pages have an empty one.
#[derive(Clone, Copy)]
pub struct PublishedList {
    /// `None` while it is loading.
    entries: RwSignal<Option<Result<Vec<PublishedRunEntry>, String>>>,
    /// The URL of its files' folder.
    folder: StoredValue<String>,
}

impl PublishedList {
    /// `cargo xtask dist` adds the list's URL to the page's head, so that other pages do not request
    /// it.
    pub fn load() -> PublishedList {
        let url = document::published_index_url();
        let folder = url.as_ref().and_then(|url| Some(format!("{}/", url.rsplit_once('/')?.0)));
        let entries = RwSignal::new(url.is_none().then(|| Ok(Vec::new())));
        if let Some(url) = url {
            leptos::task::spawn_local(async move {
                let text = fetch_text(&url, MAX_INDEX_BYTES).await;
                let index = text.and_then(|text| PublishedRunIndex::from_json(&text));
                entries.set(Some(index.map(|index| index.runs)));
            });
        }
        PublishedList { entries, folder: StoredValue::new(folder.unwrap_or_default()) }
    }

    /// `None` while it is loading. Tracks it.
    pub fn has_results(self) -> Option<bool> {
        self.entries
            .read()
            .as_ref()
            .map(|entries| entries.as_ref().is_ok_and(|entries| !entries.is_empty()))
    }
}

/// Shows the first screen of the leading published result.
#[component]
fn LeadingResult(entries: Vec<PublishedRunEntry>, folder: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let href = StoredValue::new(open_runs_href(&folder, &entries));
    let loaded =
        run_to_completion_resource(move || load_document(library, entries.clone(), folder.clone()));
    let enlarge = Callback::new(move |view| {
        let state = ResultViewState { enlarged: Some(view), ..ResultViewState::default() };
        navigate_to_hash(&state.apply_to_fragment(&href.read_value()));
    });
    let content = move || match loaded.get() {
        None => view! { <p class="busy">"Opening the published result…"</p> }.into_any(),
        Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
        Some(Ok(document)) => render_first_screen(document, href.get_value(), enlarge),
    };
    view! { <article class="frame lead-result">{content}</article> }
}

fn render_first_screen(
    document: Document,
    href: String,
    enlarge: Callback<EnlargedView>,
) -> AnyView {
    let Document { keys, title, facts, mut headline, caveats, .. } = document.clone();
    let interaction =
        DocumentInteraction { cursor: Some(RwSignal::new(None)), ..DocumentInteraction::default() };
    headline.further.extend(caveats_line(&caveats));
    let document = memo_without_eq(move || document.clone());
    let enlarge =
        Callback::new(move |column| enlarge.run(document.read_untracked().enlarge(column)));
    view! {
        <p class="keys" inner_html=html::render_keys_or_title(&keys, &title).into_string()></p>
        <p class="context">{facts.join(" · ")}</p>
        <div class="acts"><a class="button button-main" href=href>"Explore this result"</a></div>
        <h2 class=html::headline_css_class(&headline) inner_html=html::render_headline_text(&headline).into_string()></h2>
        <p class=html::reason_css_class(&headline) inner_html=html::render_reason(&headline).into_string()></p>
        {render_board(document, interaction, enlarge)}
    }
    .into_any()
}

/// Returns the link that opens these published runs.
fn open_runs_href<'a>(
    folder: &str,
    runs: impl IntoIterator<Item = &'a PublishedRunEntry>,
) -> String {
    let (runs, titles) =
        runs.into_iter().map(|run| (format!("{folder}{}", run.file), run.name.clone())).unzip();
    Route::Open { runs, titles }.to_string()
}

/// Further published results are collapsed.
const MAX_VISIBLE_ROWS: usize = 8;

/// The published results in the library; nothing if the page has no list.
#[component]
pub fn PublishedRunsSection() -> impl IntoView {
    let list = expect_context::<PublishedList>();
    move || match list.entries.get()? {
        Ok(runs) if runs.is_empty() => None,
        Ok(runs) => Some(render_rows("Published results", &runs, &list.folder.read_value())),
        Err(error) => {
            let text =
                format!("The list of the runs published with this page could not be read. {error}");
            Some(view! { <p class="note note-warn">{text}</p> }.into_any())
        }
    }
}

fn render_rows(heading: &'static str, runs: &[PublishedRunEntry], folder: &str) -> AnyView {
    let row = |run: &PublishedRunEntry| {
        let date = has_start_time(&run.started_at).then(|| format_local_date(&run.started_at));
        view! {
            <li>
                <a href=open_runs_href(folder, [run])>
                    <strong>{run.name.clone()}</strong>
                    <span>{run.headline.clone()}</span>
                    <small>{run.about.clone()}</small>
                    <small>{date}</small>
                </a>
            </li>
        }
    };
    let (first, more) = runs.split_at(runs.len().min(MAX_VISIBLE_ROWS));
    view! {
        <section class="published" aria-labelledby="published-title" hidden=runs.is_empty()>
            <h2 id="published-title">{heading}</h2>
            <ul>{first.iter().map(row).collect_view()}</ul>
            <details hidden=more.is_empty()>
                <summary>{format!("{} earlier results", more.len())}</summary>
                <ul>{more.iter().map(row).collect_view()}</ul>
            </details>
        </section>
    }
    .into_any()
}

const FIRST_TAB: BuiltTabs = BuiltTabs::Only(ResultTab::Summary);

/// Builds the document of the leading published result. Its files are read, but not saved.
async fn load_document(
    library: RunLibrary,
    entries: Vec<PublishedRunEntry>,
    folder: String,
) -> Result<Document, String> {
    let mut runs = Vec::new();
    for PublishedRunEntry { name, file, .. } in entries {
        let item = load_item(library, &format!("{folder}{file}")).await;
        match item.map_err(|error| format!("“{name}” was not opened. {error}"))? {
            LibraryItem::Experiment(experiment) => {
                return Ok(experiment_document(&experiment.view, Percentile::P50, FIRST_TAB));
            }
            LibraryItem::Run(run) => {
                let mut run = Arc::unwrap_or_clone(run);
                run.view.file.name = name;
                runs.push(Arc::new(run));
            }
        }
    }
    match &runs[..] {
        [run] => Ok(first_screen_document(&run.view, RunFilters::default())),
        _ => compare_runs(library, &runs).await,
    }
}

async fn load_item(library: RunLibrary, url: &str) -> Result<LibraryItem, String> {
    let bytes = InputFile::from_blob(url, fetch_blob(url).await?).read_bytes().await?;
    library.parse_file_in_worker(bytes).await
}

async fn compare_runs(library: RunLibrary, runs: &[Arc<OpenedRun>]) -> Result<Document, String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    let (intervals, _) = compute_intervals(library, runs).await?;
    let styles = RunStyle::for_names(&names);
    Ok(summary_document(Some(&*intervals), &views, &styles, &grouping))
}

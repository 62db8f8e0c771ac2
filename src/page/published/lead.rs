//! The first screen of the leading published result. Its files are read, but not saved.

use std::sync::Arc;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::Percentile;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{BuiltTabs, Document, RunFilters, caveats_line, frame_html};
use fwit_view_model::library::published::PublishedRunEntry;
use fwit_view_model::page::view_state::{EnlargedView, ResultTab, ResultViewState};
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::list::open_runs_href;
use crate::browser::document::navigate_to_hash;
use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::page::blocks::{DocumentInteraction, memo_without_eq};
use crate::page::board::render_board;
use crate::page::compare::group_runs;
use crate::page::intervals::compare_with_intervals;
use crate::page::resource::run_to_completion_resource;
use crate::page::state::{LibraryItem, RunLibrary};

const FIRST_TAB: BuiltTabs = BuiltTabs::Only(ResultTab::Summary);

#[component]
pub(super) fn LeadingResult(entries: Vec<PublishedRunEntry>, folder: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let href = StoredValue::new(open_runs_href(&folder, &entries));
    let loaded =
        run_to_completion_resource(move || load_document(library, entries.clone(), folder.clone()));
    let enlarge = Callback::new(move |column| {
        let enlarged = Some(EnlargedView { column, ..EnlargedView::default() });
        let state = ResultViewState { enlarged, ..ResultViewState::default() };
        navigate_to_hash(&state.apply_to_fragment(&href.read_value()));
    });
    let content = move || match loaded.get() {
        None => view! { <p class="busy">"Opening the published result…"</p> }.into_any(),
        Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
        Some(Ok(document)) => render_first_screen(document, href.get_value(), enlarge),
    };
    view! { <article class="frame lead-result">{content}</article> }
}

fn render_first_screen(document: Document, href: String, enlarge: Callback<usize>) -> AnyView {
    let Document { keys, title, facts, headline, caveats, .. } = document.clone();
    let interaction =
        DocumentInteraction { cursor: Some(RwSignal::new(None)), ..DocumentInteraction::default() };
    let notes = Vec::from_iter([headline.reason.clone()].into_iter().chain(caveats_line(&caveats)));
    view! {
        <p class="keys" inner_html=frame_html::render_keys_or_title(&keys, &title).into_string()></p>
        <p class="context">{facts.join(" · ")}</p>
        <div class="acts"><a class="button button-main" href=href>"Explore this result"</a></div>
        <h2 class=frame_html::headline_css_class(&headline) inner_html=frame_html::render_headline_text(&headline).into_string()></h2>
        <p class="outcome">{notes.join(" ")}</p>
        {render_board(memo_without_eq(move || document.clone()), interaction, enlarge)}
    }
    .into_any()
}

async fn load_item(library: RunLibrary, url: &str) -> Result<LibraryItem, String> {
    let bytes = InputFile::from_blob(url, fetch_blob(url).await?).read_bytes().await?;
    library.parse_file_in_worker(bytes).await
}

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

async fn compare_runs(library: RunLibrary, runs: &[Arc<OpenedRun>]) -> Result<Document, String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    let (comparison, intervals) = compare_with_intervals(library, runs, &names).await?;
    Ok(comparison_document(ComparisonInput {
        comparison: &comparison,
        runs: &views,
        whole_runs: &views,
        styles: &RunStyle::for_names(&names),
        intervals: Some(&intervals),
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(&grouping),
        tabs: FIRST_TAB,
    }))
}

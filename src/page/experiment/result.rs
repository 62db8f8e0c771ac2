//! The result of an experiment, and the actions on it.

use std::sync::Arc;

use leptos::prelude::*;

use super::add_pairs::AddPairsPanel;
use crate::browser::files;
use crate::page::actions::PageActions;
use crate::page::blocks::{DocumentInteraction, memo_without_eq};
use crate::page::components::{DropdownMenu, Icon, MenuItem};
use crate::page::labels::TagsAndNoteLine;
use crate::page::resource::run_to_completion_resource;
use crate::page::sections::{DocumentView, SaveDocumentItems, render_document_metadata_line};
use crate::page::share::ShareButton;
use crate::page::state::{NoticeQueue, RunLibrary, navigate_to};
use fwit_view_model::document::Document;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::library::{LibraryCard, run_file_name};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultTab;
use fwit_worker_protocol::OpenedExperiment;

/// Opens a saved experiment by its id and shows it.
#[component]
pub fn ExperimentResultView(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let opened = run_to_completion_resource(move || {
        let id = id.clone();
        async move { library.open_experiment(&id).await }
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the experiment…"</p> }.into_any(),
        Some(Err(message)) => view! {
            <section class="empty">
                <h1>"The experiment can't be shown"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        Some(Ok(opened)) => view! { <ExperimentResultBody opened /> }.into_any(),
    }
}

#[component]
fn ExperimentResultBody(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let (for_document, extended, id) = (opened.clone(), opened.clone(), opened.view.id.clone());
    let document = memo_without_eq(move || experiment_document(&for_document.view));
    let control =
        Callback::new(move |_| view! { <AddPairsPanel opened=extended.clone() /> }.into_any());
    let interaction =
        DocumentInteraction { control: Some(control), ..DocumentInteraction::default() };
    view! {
        <article class="result experiment">
            <header class="view-head">
                <div class="view-head-row">
                    <h1>{move || document.read().title.clone()}</h1>
                    <ExperimentActions opened document />
                </div>
                <div class="row byline">{render_document_metadata_line(document)} <TagsAndNoteLine id /></div>
            </header>
            <DocumentView document tab=RwSignal::new(ResultTab::Charts) interaction />
        </article>
    }
}

#[component]
fn ExperimentActions(opened: Arc<OpenedExperiment>, document: Memo<Document>) -> impl IntoView {
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let library = expect_context::<RunLibrary>();
    let lighter = opened.view.half_load_setup.clone();
    // If no pair counted, repeating with a lighter load is the primary action.
    let has_no_pairs = opened.view.pairs_used == 0;
    let (for_download, is_benchmark) = (opened.clone(), opened.view.is_benchmark);
    let (for_setup, for_report, for_delete) = (opened.clone(), opened.clone(), opened);
    let save = move |_| {
        let name = run_file_name(&for_download.view.name, &for_download.view.id);
        let for_download = for_download.clone();
        leptos::task::spawn_local(async move {
            let stored = library.load_json_preferring_store(&for_download.view.id).await;
            let json = stored.unwrap_or_else(|_| for_download.json.clone());
            notices.ok_or_show_error(files::download_text_file(&name, "application/json", &json));
        });
    };
    let delete = move |_| {
        let card = LibraryCard::from_experiment(&for_delete.view, for_delete.json.len() as u64);
        actions.delete_with_undo(vec![card]);
        navigate_to(&Route::LIBRARY);
    };
    let files = Callback::new(move |()| vec![for_report.json.clone()]);
    view! {
        <div class="row acts">
            <button
                type="button"
                class="button"
                hidden=is_benchmark
                on:click=move |_| {
                    notices.ok_or_show_error(actions.open_in_experiment_form(&for_setup.json));
                }
            >
                <Icon name="play" />
                "Use this set-up"
            </button>
            {lighter
                .map(|(json, load)| {
                    let class = if has_no_pairs { "button button-main" } else { "button" };
                    view! {
                        <button
                            type="button"
                            class=class
                            on:click=move |_| {
                                notices.ok_or_show_error(actions.open_in_experiment_form(&json));
                            }
                        >
                            <Icon name="play" />
                            {format!("Set it up with {load}")}
                        </button>
                    }
                })}
            <ShareButton document name="experiment" files is_primary=!has_no_pairs />
            <DropdownMenu label="More">
                <MenuItem label="Save JSON" on_click=save />
                <SaveDocumentItems document name="experiment" files />
                <MenuItem label="Delete" on_click=delete />
            </DropdownMenu>
        </div>
    }
}

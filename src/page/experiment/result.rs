//! The result of an experiment, and the actions on it.

use std::sync::Arc;

use fwit_view_model::document::PageControl;
use fwit_view_model::document::experiment::{experiment_document, tested_percentiles};
use fwit_view_model::library::{LibraryCard, run_file_name};
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use super::add_pairs::AddPairsPanel;
use crate::browser::files;
use crate::page::actions::PageActions;
use crate::page::blocks::DocumentInteraction;
use crate::page::browser_remedy::browser_remedy_button;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::filter_bar::percentile_switch;
use crate::page::frame::{DocumentSource, FrameParts, render_frame};
use crate::page::labels::TagsAndNoteLine;
use crate::page::resource::run_to_completion_resource;
use crate::page::share::{SaveDocumentItems, ShareButton};
use crate::page::state::{NoticeQueue, ResultFilters, RunLibrary, navigate_to};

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
    let filters = ResultFilters::synced_with_url();
    let stored = opened.clone();
    let id = opened.view.id.clone();
    let source = Callback::new(move |tabs| {
        experiment_document(&stored.view, filters.percentile.get(), tabs)
    });
    let control = Callback::new(move |control| {
        (control == PageControl::Labels)
            .then(|| view! { <TagsAndNoteLine id=id.clone() /> })
            .into_any()
    });
    let interaction =
        DocumentInteraction { control: Some(control), ..DocumentInteraction::default() };
    let switch = percentile_switch(filters.percentile, tested_percentiles(&opened.view));
    let actions = view! { <ExperimentActions opened source /> }.into_any();
    let parts = FrameParts { keys: None, actions, filters: switch.into_any() };
    view! { <article class="frame result experiment">{render_frame(source, filters, interaction, parts)}</article> }
}

#[component]
fn ExperimentActions(opened: Arc<OpenedExperiment>, source: DocumentSource) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let library = expect_context::<RunLibrary>();
    let for_download = opened.clone();
    let is_benchmark = opened.view.is_benchmark;
    let for_setup = opened.clone();
    let for_report = opened.clone();
    let for_delete = opened.clone();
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
    let open_form = move |json: &str| {
        notices.ok_or_show_error(actions.open_experiment_setup(json));
    };
    let runs =
        Vec::from_iter(opened.view.variants.iter().filter_map(|variant| variant.run.as_ref()));
    let remedy =
        opened.view.is_limited_by_browser().then(|| browser_remedy_button(&runs, "button"));
    view! {
        <DropdownMenu label="More">
            {(!is_benchmark).then(|| view! { <MenuItem label="Use this set-up" on_click=move |_| open_form(&for_setup.json) /> })}
            <MenuItem label="Save JSON" on_click=save />
            <SaveDocumentItems source name="experiment" files />
            <MenuItem label="Delete" on_click=delete />
        </DropdownMenu>
        {remedy}
        {(!is_benchmark).then(|| view! { <AddPairsPanel opened /> })}
        <ShareButton source name="experiment" files is_primary=true />
    }
}

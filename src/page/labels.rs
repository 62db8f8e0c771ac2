//! A run's tags and note: shown in the details of its result, and edited in a dialog.

mod dialog;

use fwit_run_file::labels::UserLabels;
use fwit_view_model::library::search::add_tag_filter;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

pub use self::dialog::TagsAndNoteDialog;
use super::components::{Icon, IconName};
use super::state::{CurrentRoute, RunLibrary, navigate_to};

/// Tags as buttons that search for them.
#[component]
pub fn TagButtons(#[prop(into)] tags: Signal<Vec<String>>) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    move || {
        tags.get()
            .into_iter()
            .map(|tag| {
                let searched = tag.clone();
                let find = move |_| {
                    navigate_to(&Route::Library(add_tag_filter(
                        &untrack(|| route.library_search_text()),
                        &searched,
                    )));
                };
                view! {
                    <button
                        type="button"
                        class="badge tag"
                        title="Find the runs with this tag"
                        on:click=find
                    >
                        <span class="visually-hidden">"tag "</span>
                        {tag}
                    </button>
                }
            })
            .collect_view()
    }
}

/// The saved tags and the note of an item in the library, and a button to edit them.
#[component]
pub fn TagsAndNoteLine(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let editing = RwSignal::new(None::<String>);
    let shown_id = id.clone();
    let labels = Memo::new(move |_| {
        library.cards.with(|cards| {
            let card = cards.iter().flatten().find(|card| card.id == shown_id);
            card.map(|card| card.labels.clone()).unwrap_or_default()
        })
    });
    view! {
        <div class="labels">
            <p class="badges">
                <TagButtons tags=Signal::derive(move || labels.with(|l| l.tags.clone())) />
                <button
                    type="button"
                    class="button-quiet"
                    on:click=move |_| editing.set(Some(id.clone()))
                >
                    <Icon name=IconName::Tag />
                    {move || if labels.with(UserLabels::is_empty) { "Add tags or a note" } else { "Tags and note" }}
                </button>
            </p>
            {move || {
                let note = labels.with(|l| l.note.clone());
                (!note.is_empty()).then(|| view! { <p class="labels-note">{note}</p> })
            }}
            <TagsAndNoteDialog editing />
        </div>
    }
}

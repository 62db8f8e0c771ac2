//! A run's tags and note: shown in the details of its result, and edited in a dialog.

use fwit_run_file::labels::{MAX_NOTE_CHARS, MAX_TAG_CHARS, MAX_TAGS, UserLabels};
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::search::add_tag_filter;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::components::Icon;
use super::state::{CurrentRoute, LibraryEditError, RunLibrary, navigate_to};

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
                    <Icon name="tag" />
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

/// A dialog for editing the tags and note of the item whose id is in `editing`. It is closed while
/// that is `None`.
#[component]
pub fn TagsAndNoteDialog(editing: RwSignal<Option<String>>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let dialog = NodeRef::<leptos::html::Dialog>::new();
    let name = RwSignal::new(String::new());
    let original = RwSignal::new(UserLabels::default());
    let tags = RwSignal::new(String::new());
    let note = RwSignal::new(String::new());
    let problem = RwSignal::new(None::<String>);
    Effect::new(move |_| {
        let (Some(id), Some(dialog)) = (editing.get(), dialog.get()) else { return };
        let found = library.cards.with_untracked(|cards| {
            let card = cards.iter().flatten().find(|card| card.id == id);
            card.map(|card: &LibraryCard| (card.name.clone(), card.labels.clone()))
        });
        let Some((card_name, labels)) = found else { return };
        name.set(card_name);
        tags.set(labels.comma_separated_tags());
        note.set(labels.note.clone());
        original.set(labels);
        problem.set(None);
        if !dialog.open() {
            let _ = dialog.show_modal();
        }
    });
    let save = move || {
        let Some(id) = editing.get_untracked() else { return };
        let labels = match UserLabels::from_user_input(&tags.get_untracked(), &note.get_untracked())
        {
            Ok(labels) => labels,
            Err(message) => return problem.set(Some(message)),
        };
        let edit = LibraryEdit {
            name: None,
            labels: Some(labels),
            expected_labels: Some(original.get_untracked()),
        };
        leptos::task::spawn_local(async move {
            match library.edit_name_or_labels(&id, edit).await {
                Ok(()) => {
                    // The view may no longer exist.
                    if let Some(dialog) = dialog.try_get_untracked().flatten() {
                        dialog.close();
                    }
                }
                Err(LibraryEditError::Conflict(current)) => {
                    let text = format!(
                        "Another tab has changed them meanwhile: tags “{}”, note “{}”. Save again \
                         to replace that.",
                        current.comma_separated_tags(),
                        current.note
                    );
                    original.try_set(current);
                    problem.try_set(Some(text));
                }
                Err(error) => {
                    problem.try_set(Some(error.to_string()));
                }
            }
        });
    };
    // Tags of other runs that this item does not have.
    let suggested_tags = Memo::new(move |_| {
        let typed_labels = UserLabels::from_user_input(&tags.get(), "").unwrap_or_default();
        library.cards.with(|cards| {
            let all = cards.iter().flatten().flat_map(|card| card.labels.tags.iter().cloned());
            let mut all: Vec<String> = all.filter(|tag| !typed_labels.tags.contains(tag)).collect();
            all.sort();
            all.dedup();
            all.truncate(MAX_TAGS);
            all
        })
    });
    let add = move |tag: String| {
        tags.update(|text| {
            let existing = text.trim().trim_end_matches(',').to_string();
            *text = if existing.is_empty() { tag } else { format!("{existing}, {tag}") };
        });
    };
    view! {
        <dialog
            class="dialog labels-dialog"
            aria-labelledby="labels-title"
            node_ref=dialog
            on:close=move |_| editing.set(None)
        >
            <form
                on:submit=move |event| {
                    event.prevent_default();
                    save();
                }
                on:keydown=move |event| {
                    if event.key() == "Enter" && (event.ctrl_key() || event.meta_key()) {
                        event.prevent_default();
                        save();
                    }
                }
            >
                <h2 id="labels-title">"Tags and note"</h2>
                <p class="hint wrap">{name}</p>
                <div class="field">
                    <label for="labels-tags">"Tags"</label>
                    <input
                        type="text"
                        id="labels-tags"
                        autofocus
                        autocomplete="off"
                        aria-describedby="labels-tags-hint"
                        prop:value=move || tags.get()
                        on:input:target=move |event| tags.set(event.target().value())
                    />
                    <p class="hint" id="labels-tags-hint">
                        {format!(
                            "A comma between two; up to {MAX_TAGS} of {MAX_TAG_CHARS} characters.",
                        )}
                    </p>
                </div>
                <Show when=move || suggested_tags.with(|suggested_tags| !suggested_tags.is_empty())>
                    <p class="badges" role="group" aria-label="Tags of other runs">
                        {move || {
                            suggested_tags
                                .get()
                                .into_iter()
                                .map(|tag| {
                                    let added = tag.clone();
                                    view! {
                                        <button
                                            type="button"
                                            class="badge tag"
                                            on:click=move |_| add(added.clone())
                                        >
                                            "+ "
                                            {tag}
                                        </button>
                                    }
                                })
                                .collect_view()
                        }}
                    </p>
                </Show>
                <div class="field">
                    <label for="labels-note">"Note"</label>
                    <textarea
                        id="labels-note"
                        rows="5"
                        aria-describedby="labels-note-hint"
                        prop:value=move || note.get()
                        on:input:target=move |event| note.set(event.target().value())
                    ></textarea>
                    <p class="hint" id="labels-note-hint">
                        {format!(
                            "Up to {MAX_NOTE_CHARS} characters. Tags and note are in the run's file, \
                             and go with it when it is saved or exported.",
                        )}
                    </p>
                </div>
                <div class="problems" role="alert">
                    {move || problem.get().map(|text| view! { <p>{text}</p> })}
                </div>
                <p class="row">
                    <button class="button button-main">"Save"</button>
                    <button
                        type="button"
                        class="button"
                        on:click=move |_| {
                            if let Some(dialog) = dialog.get_untracked() {
                                dialog.close();
                            }
                        }
                    >
                        "Cancel"
                    </button>
                </p>
            </form>
        </dialog>
    }
}

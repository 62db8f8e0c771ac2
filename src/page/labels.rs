//! A run's tags and note: shown in the details of its result, and edited in a dialog.

use fwit_run_file::labels::{MAX_NOTE_CHARS, MAX_TAG_CHARS, MAX_TAGS, UserLabels};
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::search::add_tag_filter;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::components::{Icon, IconName};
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

#[derive(Clone, Copy)]
struct LabelsForm {
    library: RunLibrary,
    dialog: NodeRef<leptos::html::Dialog>,
    /// The item's name.
    name: RwSignal<String>,
    /// The saved labels that the user knows of. Saving fails if another tab has changed them.
    original: RwSignal<UserLabels>,
    /// As typed, separated by commas.
    tags: RwSignal<String>,
    note: RwSignal<String>,
    problem: RwSignal<Option<String>>,
}

impl LabelsForm {
    fn new() -> LabelsForm {
        LabelsForm {
            library: expect_context(),
            dialog: NodeRef::new(),
            name: RwSignal::default(),
            original: RwSignal::default(),
            tags: RwSignal::default(),
            note: RwSignal::default(),
            problem: RwSignal::default(),
        }
    }

    /// Fills the fields and shows the dialog. Tracks the dialog's element.
    fn open(self, id: &str) {
        let Some(dialog) = self.dialog.get() else { return };
        let card = self
            .library
            .cards
            .with_untracked(|cards| cards.iter().flatten().find(|card| card.id == id).cloned());
        let Some(card) = card else { return };
        self.name.set(card.name);
        self.tags.set(card.labels.comma_separated_tags());
        self.note.set(card.labels.note.clone());
        self.original.set(card.labels);
        self.problem.set(None);
        if !dialog.open() {
            // Fails only if the dialog is not in the page.
            let _ = dialog.show_modal();
        }
    }

    fn close(self) {
        // The view may no longer exist.
        if let Some(dialog) = self.dialog.try_get_untracked().flatten() {
            dialog.close();
        }
    }

    fn save(self, id: String) {
        let typed =
            UserLabels::from_user_input(&self.tags.get_untracked(), &self.note.get_untracked());
        let labels = match typed {
            Ok(labels) => labels,
            Err(message) => return self.problem.set(Some(message)),
        };
        let edit = LibraryEdit::Label { labels, expected: self.original.get_untracked() };
        leptos::task::spawn_local(async move {
            match self.library.edit_item(&id, edit).await {
                Ok(()) => self.close(),
                Err(LibraryEditError::Conflict(current)) => self.show_conflict(current),
                Err(error) => {
                    self.problem.try_set(Some(error.to_string()));
                }
            }
        });
    }

    fn show_conflict(self, current: UserLabels) {
        let text = format!(
            "Another tab has changed them meanwhile: tags “{}”, note “{}”. Save again to replace \
             that.",
            current.comma_separated_tags(),
            current.note
        );
        self.original.try_set(current);
        self.problem.try_set(Some(text));
    }

    /// Tags of other runs that this item does not have. Tracks them.
    fn suggested_tags(self) -> Vec<String> {
        let typed = UserLabels::from_user_input(&self.tags.get(), "").unwrap_or_default();
        let cards = self.library.cards.read();
        let all = cards.iter().flatten().flat_map(|card| card.labels.tags.iter().cloned());
        let mut others = Vec::from_iter(all.filter(|tag| !typed.tags.contains(tag)));
        others.sort();
        others.dedup();
        others.truncate(MAX_TAGS);
        others
    }

    fn add_tag(self, tag: String) {
        self.tags.update(|text| {
            let existing = text.trim().trim_end_matches(',').to_string();
            *text = if existing.is_empty() { tag } else { format!("{existing}, {tag}") };
        });
    }
}

/// A dialog for editing the tags and note of the item whose id is in `editing`. It is closed while
/// that is `None`.
#[component]
pub fn TagsAndNoteDialog(editing: RwSignal<Option<String>>) -> impl IntoView {
    let form = LabelsForm::new();
    let LabelsForm { dialog, name, tags, note, problem, .. } = form;
    Effect::new(move |_| {
        if let Some(id) = editing.get() {
            form.open(&id);
        }
    });
    let save = move || {
        if let Some(id) = editing.get_untracked() {
            form.save(id);
        }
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
                {render_tags_field(tags)}
                {render_suggestions(form)}
                {render_note_field(note)}
                <div class="problems" role="alert">
                    {move || problem.get().map(|text| view! { <p>{text}</p> })}
                </div>
                <p class="row">
                    <button class="button button-main">"Save"</button>
                    <button type="button" class="button" on:click=move |_| form.close()>"Cancel"</button>
                </p>
            </form>
        </dialog>
    }
}

fn render_tags_field(tags: RwSignal<String>) -> impl IntoView {
    view! {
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
    }
}

fn render_suggestions(form: LabelsForm) -> impl IntoView {
    let suggested = Memo::new(move |_| form.suggested_tags());
    let button = move |tag: String| {
        let added = tag.clone();
        view! {
            <button type="button" class="badge tag" on:click=move |_| form.add_tag(added.clone())>
                "+ "
                {tag}
            </button>
        }
    };
    view! {
        <Show when=move || !suggested.read().is_empty()>
            <p class="badges" role="group" aria-label="Tags of other runs">
                {move || suggested.get().into_iter().map(button).collect_view()}
            </p>
        </Show>
    }
}

fn render_note_field(note: RwSignal<String>) -> impl IntoView {
    view! {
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
    }
}

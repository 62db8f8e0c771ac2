//! The library view, which lists this browser's runs.

mod bulk_actions;
mod move_dialog;
mod parent_row;
mod table;

use fwit_view_model::library::groups::ListEntry;
use fwit_view_model::library::labels::{self, describe_library};
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use self::bulk_actions::{BulkActionBar, CompareOrCombineButton, TrendButton};
use self::move_dialog::{MoveToTestDialog, MovedItems};
use self::table::{LibraryTable, deselect_hidden_rows, find_entries};
use super::actions::PageActions;
use super::components::{DropdownMenu, FilePicker, MenuItem, render_button};
use super::labels::TagsAndNoteDialog;
use super::published::PublishedRunsSection;
use super::row_id::library_row_id;
use super::state::{CurrentRoute, LibraryListState, NoticeQueue, RunLibrary, navigate_to};
use crate::browser::{focus, location, storage_quota};

#[component]
pub fn LibraryView() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let route = expect_context::<CurrentRoute>();
    let add_sweeps =
        move || list.add_recorded_sweeps(library.cards.read().as_deref().unwrap_or_default());
    untrack(add_sweeps);
    provide_context(MovedItems::default());
    let search = Memo::new(move |_| route.library_search_text());
    let entries = Memo::new(move |_| find_entries(library, list, search));
    let visible_ids =
        Memo::new(move |_| Vec::from_iter(entries.read().iter().flat_map(ListEntry::ids).cloned()));
    let count = Memo::new(move |_| library.cards.with(|cards| cards.as_ref().map(Vec::len)));
    Effect::new(move |_| add_sweeps());
    Effect::new(move |_| deselect_hidden_rows(list, &entries.read()));
    let labelling = RwSignal::new(None::<String>);
    Effect::watch(
        move || labelling.get(),
        |now, before, _| {
            if let (None, Some(Some(id))) = (now, before) {
                focus::focus_when_rendered(&library_row_id(id));
            }
        },
        false,
    );
    let actions = expect_context::<PageActions>();
    let export_all = move |_| {
        actions
            .export_as_zip(library.cards.get_untracked().unwrap_or_default(), list.export_progress);
    };
    let summary = move || {
        library
            .cards
            .read()
            .as_ref()
            .filter(|cards| !cards.is_empty())
            .map(|cards| describe_library(cards, visible_ids.read().len()))
    };
    view! {
        <div class="frame library">
            <p class="context search-count" role="status">{summary}</p>
            <div class="acts">
                <DropdownMenu label="More">
                    <li><FilePicker label="Open a folder" multiple=true folder=true class="menu-item" on_files=move |files| actions.import_and_show(files) /></li>
                    <MenuItem label="Export all" about="As one zip file, which this page can open" on_click=export_all />
                    <StorageItem />
                </DropdownMenu>
                <TrendButton search entries />
                <CompareOrCombineButton />
            </div>
            <h1>"Runs"</h1>
            <p class="outcome">{move || library.unsaved_ids.read().is_empty().then_some("Kept in this browser. ")}"Drop files or a folder here to add more."</p>
            <StorageWarnings />
            <Show when=move || count.get().is_some() fallback=|| view! { <p class="busy">"Reading the library…"</p> }>
                <Show when=move || count.get() != Some(0) fallback=|| view! { <EmptyLibraryMessage /> }>
                    <div class="row library-tools"><LibrarySearchBar search /><table::SortMenu /><BulkActionBar visible_ids /></div>
                    <Show when=move || !visible_ids.read().is_empty() fallback=|| view! { <NoSearchResults /> }>
                        <LibraryTable entries visible_ids labelling />
                    </Show>
                </Show>
            </Show>
        </div>
        <PublishedRunsSection />
        <TagsAndNoteDialog editing=labelling />
        <MoveToTestDialog />
    }
}

#[component]
fn EmptyLibraryMessage() -> impl IntoView {
    view! {
        <section class="empty">
            <h2>"No runs yet"</h2>
            <p>
                <a class="button button-main" href="#/">"New run"</a>
            </p>
        </section>
    }
}

#[component]
fn StorageItem() -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let is_persistent = RwSignal::new(None);
    leptos::task::spawn_local(async move {
        // The view may no longer exist.
        is_persistent.try_set(storage_quota::is_persistent().await);
    });
    let request_persistence = move |_| {
        leptos::task::spawn_local(async move {
            let granted = storage_quota::request_persistence().await;
            let message = labels::persistence_request_message(granted);
            match granted {
                Some(true) => notices.show_success(message),
                _ => notices.show_error(message),
            }
            is_persistent.try_set(granted);
        });
    };
    move || {
        let state = is_persistent.get();
        let about = labels::describe_storage_persistence(state, location::is_secure_context());
        view! { <MenuItem label="Protect saved runs" about disabled=state != Some(false) on_click=request_persistence /> }
    }
}

/// Shows storage errors, and offers the runs that are only in memory as a download.
#[component]
fn StorageWarnings() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let (actions, list) = (expect_context::<PageActions>(), expect_context::<LibraryListState>());
    let download = move || {
        let cards =
            library.unsaved_ids.get_untracked().into_iter().filter_map(|id| library.find_card(&id));
        actions.export_as_zip(cards.collect(), list.export_progress);
    };
    let unsaved = move || {
        let count = library.unsaved_ids.read().len();
        (count > 0).then(|| view! {
            <div class="note note-warn"><p>{labels::describe_unsaved_runs(count)}</p>{render_button("button", "Download", download)}</div>
        })
    };
    view! {
        <div role="status">
            {move || library.store_error.get().map(|text| view! { <p class="note note-warn">{text}</p> })}
            {unsaved}
        </div>
    }
}

pub(super) const SEARCH_FIELD_ID: &str = "runs-search";

/// The library's search field. The query is stored in the URL.
#[component]
fn LibrarySearchBar(search: Memo<String>) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    // Typing creates no entries in the browser's history.
    let set_query = move |text: String| route.replace_route(Route::Library(text));
    let escape = move |event: leptos::ev::KeyboardEvent| {
        if event.key() == "Escape" && !search.with_untracked(String::is_empty) {
            event.prevent_default();
            set_query(String::new());
        }
    };
    view! {
        <form class="search" role="search" on:submit=|event| event.prevent_default()>
            <input
                type="search"
                id=SEARCH_FIELD_ID
                aria-label="Search runs"
                placeholder="Search names, tags and notes"
                title="Filters: tag:x, tool:k6, is:experiment, is:simulated, is:doubtful"
                autocomplete="off"
                spellcheck="false"
                maxlength="500"
                prop:value=move || search.get()
                on:input:target=move |event| set_query(event.target().value())
                on:keydown=escape
            />
        </form>
    }
}

#[component]
fn NoSearchResults() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    view! {
        <section class="empty empty-found">
            <h2>"No run matches"</h2>
            <p class="wrap">
                "None has all of “"{move || route.library_search_text()}
                "”. Words are looked for in names, tags, notes, tools, nodes and plans."
            </p>
            <p>
                <button
                    type="button"
                    class="button"
                    on:click=move |_| {
                        navigate_to(&Route::LIBRARY);
                        focus::try_focus(SEARCH_FIELD_ID);
                    }
                >
                    "Clear the search"
                </button>
            </p>
        </section>
    }
}

//! The library view, which lists this browser's runs.

mod bulk_actions;
mod cells;
mod compare_buttons;
mod entries;
mod group_headline;
mod group_row;
mod row;
mod search;
mod select_all;
mod storage;
mod table;

use fwit_view_model::library::groups::ListEntry;
use fwit_view_model::library::labels::describe_library;
use leptos::prelude::*;

use self::bulk_actions::BulkActionBar;
use self::compare_buttons::{CompareOrCombineButton, TrendButton};
use self::entries::{deselect_hidden_rows, find_entries};
pub(super) use self::search::SEARCH_FIELD_ID;
use self::search::{LibrarySearchBar, NoSearchResults};
use self::storage::{StorageItem, StorageWarnings};
use self::table::LibraryTable;
use super::actions::PageActions;
use super::components::{DropdownMenu, FilePicker, MenuItem};
use super::labels::TagsAndNoteDialog;
use super::published::PublishedRunsSection;
use super::row_id::library_row_id;
use super::state::{CurrentRoute, LibraryListState, RunLibrary};
use crate::browser::focus;

#[component]
pub fn LibraryView() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let route = expect_context::<CurrentRoute>();
    list.load_groups();
    let search = Memo::new(move |_| route.library_search_text());
    let entries = Memo::new(move |_| find_entries(library, list, search));
    let visible_ids =
        Memo::new(move |_| Vec::from_iter(entries.read().iter().flat_map(ListEntry::ids).cloned()));
    let count = Memo::new(move |_| library.cards.with(|cards| cards.as_ref().map(Vec::len)));
    Effect::new(move |_| {
        library.cards.track();
        list.load_groups();
    });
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
                <TrendButton search />
                <CompareOrCombineButton />
            </div>
            <h1>"Runs"</h1>
            <p class="outcome">"Kept in this browser. Drop files or a folder here to add more."</p>
            <StorageWarnings />
            <Show when=move || count.get().is_some() fallback=|| view! { <p class="busy">"Reading the library…"</p> }>
                <Show when=move || count.get() != Some(0) fallback=|| view! { <EmptyLibraryMessage /> }>
                    <div class="row library-tools"><LibrarySearchBar search /><BulkActionBar visible_ids /></div>
                    <Show when=move || !visible_ids.read().is_empty() fallback=|| view! { <NoSearchResults /> }>
                        <LibraryTable entries visible_ids labelling />
                    </Show>
                </Show>
            </Show>
        </div>
        <PublishedRunsSection />
        <TagsAndNoteDialog editing=labelling />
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

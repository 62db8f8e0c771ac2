//! The library view, which lists this browser's runs: search, sort, open, compare, combine, rename,
//! tag, delete, export and import.

mod bulk_actions;
mod group_row;
mod row;
mod search;
mod select_all;
mod storage;
mod table;

use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::groups::{ListEntry, folder_path, list_entries};
use fwit_view_model::library::labels::describe_library;
use fwit_view_model::library::search::LibraryQuery;
use leptos::prelude::*;

use self::bulk_actions::{BulkActionBar, CompareOrCombineButton, TrendButton};
pub(super) use self::search::SEARCH_FIELD_ID;
use self::search::{LibrarySearchBar, NoSearchResults};
use self::storage::StorageItem;
use self::table::LibraryTable;
use super::actions::PageActions;
use super::components::{DropdownMenu, FilePicker, MenuItem};
use super::labels::TagsAndNoteDialog;
use super::published::PublishedRunsSection;
use super::state::{CurrentRoute, LibraryListState, RunLibrary};
use crate::browser::document;

#[component]
pub fn LibraryView() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let route = expect_context::<CurrentRoute>();
    list.load_groups();
    let search = Memo::new(move |_| route.library_search_text());
    // A search lists single runs, because a group's result is that of all its runs.
    let entries = Memo::new(move |_| {
        let groups = list.groups.read();
        let cards = library.cards.read();
        let query = LibraryQuery::parse(&search.read());
        let matches =
            |card: &&LibraryCard| query.matches_in_folder(card, &folder_path(&groups, &card.id));
        let mut found = Vec::from_iter(cards.iter().flatten().filter(matches));
        list.order.get().sort_cards(&mut found);
        list_entries(
            found.into_iter().map(|card| card.id.clone()).collect(),
            if search.read().trim().is_empty() { &groups } else { &[] },
        )
    });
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
                document::focus_when_rendered(&format!("row-{id}"));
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

/// Actions apply to the selection, so it has only rows that are shown. A closed group's row stands
/// for all its runs, or for none. Tracks which groups are open.
fn deselect_hidden_rows(list: LibraryListState, entries: &[ListEntry]) {
    let open_groups = list.open_groups.read();
    list.selection.update(|selection| {
        let is_shown = |entry: &&ListEntry| {
            let ids = entry.ids();
            ids.iter().any(|id| open_groups.contains(id))
                || ids.iter().all(|id| selection.contains(id))
        };
        let shown = entries.iter().filter(is_shown).flat_map(ListEntry::ids);
        let shown = Vec::from_iter(shown.map(String::as_str));
        selection.retain(&shown);
    });
}

/// Shows storage errors, and the runs that were deleted to free space.
#[component]
fn StorageWarnings() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let eviction_message = move || {
        let names = library.evicted_names.get();
        (!names.is_empty()).then(|| {
            let names = names.join("”, “");
            format!("Deleted old recovered runs to free space: “{names}”.")
        })
    };
    view! {
        <div role="status">
            {move || library.store_error.get().map(|text| view! { <p class="note note-warn">{text}</p> })}
            {move || eviction_message().map(|text| view! { <p class="note note-warn">{text}</p> })}
        </div>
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

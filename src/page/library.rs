//! The library view, which lists this browser's runs: search, sort, open, compare, combine, rename,
//! tag, delete, export and import.

mod bulk_actions;
mod row;
mod search;
mod storage;
mod table;

use leptos::prelude::*;

use self::bulk_actions::{BulkActionBar, CompareOrCombineButton, TrendButton};
pub(super) use self::search::SEARCH_FIELD_ID;
use self::search::{LibrarySearchBar, NoSearchResults};
use self::storage::StorageUsagePanel;
use self::table::LibraryTable;
use super::import::OpenFilesButtons;
use super::labels::TagsAndNoteDialog;
use super::published::PublishedRunsSection;
use super::state::{CurrentRoute, LibraryListState, RunLibrary};
use fwit_view_model::library::search::LibraryQuery;

#[component]
pub fn LibraryView() -> impl IntoView {
    let (library, list) = (expect_context::<RunLibrary>(), expect_context::<LibraryListState>());
    let route = expect_context::<CurrentRoute>();
    let search = Memo::new(move |_| route.library_search_text());
    let visible_ids = Memo::new(move |_| {
        let search = LibraryQuery::parse(&search.get());
        library.cards.with(|cards| {
            let mut found: Vec<_> = cards.iter().flatten().filter(|c| search.matches(c)).collect();
            list.order.get().sort_cards(&mut found);
            found.into_iter().map(|card| card.id.clone()).collect::<Vec<_>>()
        })
    });
    let count = Memo::new(move |_| library.cards.with(|cards| cards.as_ref().map(Vec::len)));
    // Deselect items that have been deleted.
    Effect::new(move |_| {
        library.cards.with(|cards| {
            if let Some(cards) = cards {
                let all: Vec<&str> = cards.iter().map(|card| card.id.as_str()).collect();
                list.selection.update(|choice| choice.retain(&all));
            }
        });
    });
    let labelling = RwSignal::new(None::<String>);
    view! {
        <div class="view-head view-head-row">
            <div>
                <h1>"Runs"</h1>
                <p class="lead">
                    "Kept in this browser. Save or export them to take them elsewhere."
                </p>
            </div>
            <div class="row">
                <CompareOrCombineButton />
                <TrendButton search />
                <OpenFilesButtons />
            </div>
        </div>
        <StorageWarnings />
        <Show
            when=move || count.get().is_some()
            fallback=|| view! { <p class="busy">"Reading the library…"</p> }
        >
            <Show when=move || count.get() != Some(0) fallback=|| view! { <EmptyLibraryMessage /> }>
                <LibrarySearchBar search visible_ids count />
                <BulkActionBar visible_ids />
                <Show
                    when=move || visible_ids.with(|visible_ids| !visible_ids.is_empty())
                    fallback=|| view! { <NoSearchResults /> }
                >
                    <LibraryTable visible_ids labelling />
                </Show>
                <StorageUsagePanel />
            </Show>
        </Show>
        <PublishedRunsSection />
        <TagsAndNoteDialog editing=labelling />
    }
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
                "Start one, or open result files of fwit or another load tester: with the buttons \
                 above, or by dropping or pasting them anywhere on this page."
            </p>
            <p>
                <a class="button button-main" href="#/">"Plan a run"</a>
            </p>
        </section>
    }
}

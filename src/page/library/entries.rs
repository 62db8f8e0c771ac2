//! Decides which rows the library's table has.

use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::groups::{ListEntry, folder_path, list_entries};
use fwit_view_model::library::search::LibraryQuery;
use leptos::prelude::*;

use crate::page::state::{LibraryListState, RunLibrary};

/// The rows that the search finds, in the chosen order. Tracks what they depend on.
///
/// A search lists single runs, because a group's result is that of all its runs.
pub(super) fn find_entries(
    library: RunLibrary,
    list: LibraryListState,
    search: Memo<String>,
) -> Vec<ListEntry> {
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
}

/// Actions apply to the selection, so it has only rows that are shown. A closed group's row stands
/// for all its runs, or for none. Tracks which groups are open.
pub(super) fn deselect_hidden_rows(list: LibraryListState, entries: &[ListEntry]) {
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

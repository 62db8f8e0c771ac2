//! The row of a sweep or a folder, which expands to its runs.

use std::collections::BTreeMap;

use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use super::cells::{render_headline, render_start_time};
use super::group_headline::track_headline;
use super::row::LibraryRow;
use super::select_all::SelectAllCheckbox;
use crate::page::actions::PageActions;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::state::{LibraryListState, RunLibrary, navigate_to};

/// `ids` are in the list's order. There is at least one.
#[component]
pub(super) fn GroupRows(
    ids: Vec<String>,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();

    let actions = expect_context::<PageActions>();
    let ids = Signal::stored(ids);
    let group = Memo::new(move |_| {
        list.groups
            .read()
            .iter()
            .find(|group| group.ids.contains(&ids.read()[0]))
            .cloned()
            .unwrap_or_default()
    });
    let cards = Memo::new(move |_| {
        let all = library.cards.read();
        let by_id = BTreeMap::from_iter(all.iter().flatten().map(|card| (&card.id, card)));
        Vec::from_iter(group.read().ids.iter().filter_map(|id| Some((*by_id.get(id)?).clone())))
    });
    let compared = move || Vec::from_iter(cards.read().iter().map(|card| card.id.clone()));
    let headline = track_headline(group, cards);
    let name = Memo::new(move |_| group.read().name(&cards.read()));
    // Deleting or sorting a run builds this row anew.
    let key = StoredValue::new(group.read_untracked().ids.first().cloned().unwrap_or_default());
    let is_open = Memo::new(move |_| list.open_groups.read().contains(&*key.read_value()));
    let toggle = move |_| {
        let mut open = list.open_groups.write();
        if !open.insert(key.get_value()) {
            open.remove(&*key.read_value());
        }
    };
    let latest = move || {
        render_start_time(
            &cards.read().iter().map(|card| card.started_at.clone()).max().unwrap_or_default(),
        )
    };
    view! {
        <tr role="row" class="group">
            <td class="choose" role="cell"><SelectAllCheckbox ids label=Signal::derive(move || format!("Choose {}", name.get())) /></td>
            <th scope="row" class="name" role="rowheader">
                <button type="button" class="opens-row" aria-label=move || format!("Runs of {}", name.get()) aria-expanded=move || is_open.get().to_string() on:click=toggle></button>
                <a href=move || Route::Compare(compared().into()).to_string()>{name}</a>
                " "<small>{move || group.read().describe(&cards.read())}</small>
            </th>
            <td class="row-answer" role="cell" colspan="4">{move || headline.get().map(render_headline)}</td>
            <td class="when" role="cell">{latest}</td>
            <td class="row-acts" role="cell">
                <DropdownMenu label="Trend or delete" is_compact=true>
                    <MenuItem label="Show trend" on_click=move |_| navigate_to(&Route::Trend(TrendQuery { ids: ids.get_untracked(), ..TrendQuery::default() })) />
                    <MenuItem label="Delete these runs" on_click=move |_| actions.delete_with_undo(cards.get_untracked()) />
                </DropdownMenu>
            </td>
        </tr>
        <Show when=move || is_open.get()>
            <For each=move || ids.get() key=Clone::clone let:id><LibraryRow id visible_ids labelling is_child=true /></For>
        </Show>
    }
}

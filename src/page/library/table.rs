//! The library's table of runs. Its header sorts the rows and selects all of them.
//!
//! Narrow windows show each row as a block (style/library.css), so that no metric is hidden. The
//! `role` attributes preserve the table semantics in that layout.

use fwit_view_model::library::groups::ListEntry;
use fwit_view_model::library::order::LibrarySortColumn;
use leptos::prelude::*;

use super::group_row::GroupRows;
use super::row::LibraryRow;
use super::select_all::SelectAllCheckbox;
use crate::page::state::LibraryListState;

#[component]
pub(super) fn LibraryTable(
    entries: Memo<Vec<ListEntry>>,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    view! {
        <table class="table table-runs" role="table" aria-label="Runs of this browser">
            <thead role="rowgroup">
                <tr role="row">
                    <th scope="col" role="columnheader" class="choose">
                        <SelectAllCheckbox ids=visible_ids.into() label="Choose all that are shown".into() />
                    </th>
                    <SortableColumnHeader column=LibrarySortColumn::Name name="Name" />
                    <th scope="col" role="columnheader" class="row-answer">"result"</th>
                    <SortableColumnHeader column=LibrarySortColumn::Rate name="per second" />
                    <SortableColumnHeader column=LibrarySortColumn::P50 name="p50, ms" />
                    <SortableColumnHeader column=LibrarySortColumn::Errors name="errors, %" />
                    <SortableColumnHeader column=LibrarySortColumn::StartTime name="when" />
                    <th scope="col" role="columnheader" class="row-acts"><span class="visually-hidden">"actions"</span></th>
                </tr>
            </thead>
            <tbody role="rowgroup">
                <For each=move || entries.get() key=Clone::clone let:entry>
                    {match entry {
                        ListEntry::Run(id) => view! { <LibraryRow id visible_ids labelling /> }.into_any(),
                        ListEntry::Group(ids) => view! { <GroupRows ids visible_ids labelling /> }.into_any(),
                    }}
                </For>
            </tbody>
        </table>
    }
}

/// A column header that sorts the table by its column.
#[component]
fn SortableColumnHeader(column: LibrarySortColumn, name: &'static str) -> impl IntoView {
    let list = expect_context::<LibraryListState>();
    let sorted = move || list.order.get().aria_sort(column);
    view! {
        <th scope="col" role="columnheader" class:number=column != LibrarySortColumn::Name aria-sort=sorted>
            <button
                type="button"
                class="sort"
                on:click=move |_| list.order.update(|order| *order = order.after_header_click(column))
            >
                {name}
            </button>
        </th>
    }
}

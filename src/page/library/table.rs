//! The library's table of runs. Its header sorts the rows and selects all of them.
//!
//! Narrow windows show each row as a block (style/library.css), so that no metric is hidden. The
//! `role` attributes preserve the table semantics in that layout.

use leptos::prelude::*;

use super::row::LibraryRow;
use crate::page::state::LibraryListState;
use fwit_view_model::library::order::LibrarySortColumn;

#[component]
pub(super) fn LibraryTable(
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    view! {
        <div class="table-scroll panel" tabindex="0" role="region" aria-label="Runs of this browser">
            <table class="table table-runs" role="table">
                <thead role="rowgroup">
                    <tr role="row">
                        <th scope="col" role="columnheader" class="choose">
                            <SelectAllCheckbox visible_ids />
                        </th>
                        <SortableColumnHeader column=LibrarySortColumn::Name name="name" />
                        <SortableColumnHeader column=LibrarySortColumn::StartTime name="when" />
                        <th scope="col" role="columnheader" class="run-plan">
                            "plan"
                        </th>
                        <SortableColumnHeader column=LibrarySortColumn::Rate name="per second" number=true />
                        <SortableColumnHeader column=LibrarySortColumn::P50 name="p50" unit="ms" number=true />
                        <SortableColumnHeader column=LibrarySortColumn::P99 name="p99" unit="ms" number=true />
                        <SortableColumnHeader column=LibrarySortColumn::Errors name="errors" number=true />
                        <SortableColumnHeader column=LibrarySortColumn::Size name="size" number=true />
                        <th scope="col" role="columnheader" class="acts-head">
                            <span class="visually-hidden">"label, rename, delete"</span>
                        </th>
                    </tr>
                </thead>
                <tbody role="rowgroup">
                    <For each=move || visible_ids.get() key=Clone::clone let:id>
                        <LibraryRow id visible_ids labelling />
                    </For>
                </tbody>
            </table>
        </div>
    }
}

/// A column header that sorts the table by its column.
#[component]
fn SortableColumnHeader(
    column: LibrarySortColumn,
    name: &'static str,
    #[prop(optional)] unit: &'static str,
    #[prop(optional)] number: bool,
) -> impl IntoView {
    let list = expect_context::<LibraryListState>();
    let sorted = move || list.order.get().aria_sort(column);
    view! {
        <th scope="col" role="columnheader" class:number=number aria-sort=sorted>
            <button
                type="button"
                class="sort"
                on:click=move |_| list.order.update(|order| *order = order.after_header_click(column))
            >
                {name}
                {(!unit.is_empty()).then(|| view! { <small>{unit}</small> })}
            </button>
        </th>
    }
}

/// Selects all visible runs, or none.
#[component]
fn SelectAllCheckbox(visible_ids: Memo<Vec<String>>) -> impl IntoView {
    let list = expect_context::<LibraryListState>();
    let all = Memo::new(move |_| {
        visible_ids.with(|visible_ids| {
            list.selection.with(|choice| choice.select_all_checkbox_state(visible_ids))
        })
    });
    let toggle_all = move |_| {
        let select = all.get_untracked() != Some(true);
        visible_ids.with_untracked(|visible_ids| {
            list.selection.update(|choice| choice.set_all_selected(visible_ids, select));
        });
    };
    view! {
        <input
            type="checkbox"
            aria-label="Choose all that are shown"
            title="Choose all that are shown. With Shift, a click on a row chooses all from the last \
                   one on"
            prop:checked=move || all.get() == Some(true)
            prop:indeterminate=move || all.get().is_none()
            on:change=toggle_all
        />
    }
}

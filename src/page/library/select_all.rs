//! The checkbox that selects all runs of a table or a group.

use leptos::prelude::*;

use crate::page::state::LibraryListState;

/// Selects all of these runs, or none.
#[component]
pub(super) fn SelectAllCheckbox(ids: Signal<Vec<String>>, label: Signal<String>) -> impl IntoView {
    let selection = expect_context::<LibraryListState>().selection;
    let all = Memo::new(move |_| selection.read().select_all_checkbox_state(&ids.read()));
    let toggle_all = move |_| {
        let select = all.get_untracked() != Some(true);
        selection.write().set_all_selected(&ids.read_untracked(), select);
    };
    view! {
        <input
            type="checkbox"
            aria-label=label
            prop:checked=move || all.get() == Some(true)
            prop:indeterminate=move || all.get().is_none()
            on:change=toggle_all
        />
    }
}

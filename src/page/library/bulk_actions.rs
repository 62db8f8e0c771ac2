//! The bar with the actions that change or export the selected items.

use fwit_view_model::library::{LibraryCard, labels};
use leptos::prelude::*;

use super::search::SEARCH_FIELD_ID;
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::row_id::library_row_id;
use crate::page::state::{ExportProgress, LibraryListState, NoticeQueue, RunLibrary};

/// Returns the selected cards, newest first.
pub(super) fn selected_cards(library: RunLibrary, list: LibraryListState) -> Vec<LibraryCard> {
    library.cards.with(|cards| {
        list.selection.with(|choice| {
            cards.iter().flatten().filter(|card| choice.contains(&card.id)).cloned().collect()
        })
    })
}

/// The number of selected items, with buttons to tag, export and delete them.
#[component]
pub(super) fn BulkActionBar(visible_ids: Memo<Vec<String>>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let actions = expect_context::<PageActions>();
    let count = Memo::new(move |_| list.selection.with(|choice| choice.len()));
    let selection_text = move || labels::selected_count_label(count.get());
    let clear_selection = move |_| {
        list.selection.update(|choice| choice.clear());
        focus::try_focus(SEARCH_FIELD_ID);
    };
    let delete = move |_| {
        // Move the focus before the rows are removed.
        let next = visible_ids.with_untracked(|visible_ids| {
            list.selection.with_untracked(|c| c.focus_after_delete(visible_ids))
        });
        let next = next.map_or_else(|| "main".to_string(), |id| library_row_id(&id));
        focus::try_focus(&next);
        actions.delete_with_undo(untrack(|| selected_cards(library, list)));
    };
    let export = move |_| {
        actions.export_as_zip(untrack(|| selected_cards(library, list)), list.export_progress);
    };
    let typed = RwSignal::new(String::new());
    let notices = expect_context::<NoticeQueue>();
    let tag = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let cards = untrack(|| selected_cards(library, list));
        let tags = typed.get_untracked();
        leptos::task::spawn_local(async move {
            if notices.ok_or_show_error(actions.add_tags(cards, &tags).await).is_some() {
                typed.try_set(String::new());
            }
        });
    };
    view! {
        <div class="row chosen-acts">
            {move || list.export_progress.get().map(|progress| render_export_progress(list, progress))}
            <b role="status">{move || (count.get() > 0).then(selection_text)}</b>
            <Show when=move || { count.get() > 0 }>
                <form class="row tag-all" on:submit=tag>
                    <input type="text" id="tag-all" aria-label="Tag for the chosen runs" placeholder="Tag" required prop:value=typed on:input:target=move |event| typed.set(event.target().value()) />
                    <button class="button-quiet">"Add tag"</button>
                </form>
                <button type="button" class="button-quiet" on:click=export>"Export"</button>
                <button type="button" class="button-quiet" title="Can be undone" on:click=delete>"Delete"</button>
                <button type="button" class="button-quiet" on:click=clear_selection>"Clear selection"</button>
            </Show>
        </div>
    }
}

fn render_export_progress(list: LibraryListState, progress: ExportProgress) -> impl IntoView {
    let ExportProgress { packed, total } = progress;
    view! {
        <span class="row" role="group" aria-label="Export">
            <progress max=total.to_string() value=packed.to_string() aria-label="Exported so far">
            </progress>
            <span>{format!("{packed} of {}", labels::run_count_label(total))}</span>
            <button
                type="button"
                class="button"
                on:click=move |_| list.export_progress.set(None)
            >
                "Cancel"
            </button>
        </span>
    }
}

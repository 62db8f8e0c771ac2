//! The bar with the actions that change or export the selected items.

use fwit_view_model::library::groups::ListEntry;
use fwit_view_model::library::{LibraryCard, LibraryCardKind, labels};
use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use super::SEARCH_FIELD_ID;
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::row_id::library_row_id;
use crate::page::state::{ExportProgress, LibraryListState, NoticeQueue, RunLibrary, navigate_to};

/// Returns the selected cards, newest first.
fn selected_cards(library: RunLibrary, list: LibraryListState) -> Vec<LibraryCard> {
    library.cards.with(|cards| {
        list.selection.with(|choice| {
            cards.iter().flatten().filter(|card| choice.contains(&card.id)).cloned().collect()
        })
    })
}

pub(super) fn delete_selected(
    actions: PageActions,
    list: LibraryListState,
    visible_ids: Memo<Vec<String>>,
) {
    // Move the focus before the rows are removed.
    let next = list.selection.read_untracked().focus_after_delete(&visible_ids.read_untracked());
    focus::try_focus(&next.map_or_else(|| "main".to_string(), |id| library_row_id(&id)));
    actions.delete_with_undo(untrack(|| selected_cards(actions.library, list)));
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
    let delete = move |_| delete_selected(actions, list, visible_ids);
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

/// What is selected, and how many of them.
#[derive(Clone, Copy, PartialEq)]
enum SelectedItems {
    /// Also an empty selection.
    Runs(usize),
    Experiments(usize),
    Mixed,
}

impl SelectedItems {
    fn from_cards(cards: &[LibraryCard]) -> SelectedItems {
        match cards.iter().filter(|card| card.kind == LibraryCardKind::Experiment).count() {
            0 => SelectedItems::Runs(cards.len()),
            count if count == cards.len() => SelectedItems::Experiments(count),
            _ => SelectedItems::Mixed,
        }
    }

    fn can_compare_or_combine(self) -> bool {
        matches!(self, SelectedItems::Runs(2..) | SelectedItems::Experiments(2..))
    }

    fn button_label(self) -> String {
        match self {
            SelectedItems::Runs(0 | 1) => "Compare".into(),
            SelectedItems::Runs(count) => format!("Compare {count} runs"),
            SelectedItems::Experiments(1) => "Combine".into(),
            SelectedItems::Experiments(count) => format!("Combine {count} experiments"),
            SelectedItems::Mixed => "Choose only runs, or only experiments".into(),
        }
    }
}

/// Compares the selected runs, or combines the selected experiments. Disabled if both kinds are
/// selected.
#[component]
pub(super) fn CompareOrCombineButton() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let selected = Memo::new(move |_| SelectedItems::from_cards(&selected_cards(library, list)));
    let on_click = move |_| {
        // Oldest first, because the first run is the baseline.
        let ids = untrack(|| selected_cards(library, list)).into_iter().rev().map(|card| card.id);
        let ids: Vec<String> = ids.collect();
        if matches!(selected.get_untracked(), SelectedItems::Runs(_)) {
            navigate_to(&Route::Compare(ids.into()));
        } else {
            leptos::task::spawn_local(async move {
                notices.ok_or_show_error(actions.combine_experiments(&ids).await);
            });
        }
    };
    view! {
        <button
            type="button"
            class="button button-main"
            disabled=move || !selected.get().can_compare_or_combine()
            title="Choose two or more runs to compare, or experiments of one plan to combine"
            on:click=on_click
        >
            {move || selected.get().button_label()}
        </button>
    }
}

/// Opens the trend of the selected runs, of the test of one selected run, or of all that the search
/// finds. Otherwise it opens that of the first row with several runs.
#[component]
pub(super) fn TrendButton(search: Memo<String>, entries: Memo<Vec<ListEntry>>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let show = move |_| {
        let mut runs = untrack(|| selected_cards(library, list));
        runs.retain(|card| card.kind == LibraryCardKind::Run);
        let (search, entries) = (search.get_untracked(), entries.read_untracked());
        let ids = match &runs[..] {
            [] if !search.trim().is_empty() => Vec::new(),
            [] => {
                let row = entries.iter().find(|entry| entry.ids().len() > 1).or(entries.first());
                row.map(|row| row.ids().to_vec()).unwrap_or_default()
            }
            [run] => {
                let cards = library.cards.read_untracked();
                let is_alike = |card: &&LibraryCard| {
                    card.test.id == run.test.id
                        && card.is_capacity_search == run.is_capacity_search
                        && card.sweep.is_some() == run.sweep.is_some()
                };
                cards.iter().flatten().filter(is_alike).map(|card| card.id.clone()).collect()
            }
            runs => runs.iter().map(|card| card.id.clone()).collect(),
        };
        let search = if ids.is_empty() { search } else { String::new() };
        navigate_to(&Route::Trend(TrendQuery { ids, search, ..TrendQuery::default() }));
    };
    view! {
        <button
            type="button"
            class="button"
            title="How the chosen test or runs, or all that the search finds, changed from run to run"
            on:click=show
        >
            "Trend"
        </button>
    }
}

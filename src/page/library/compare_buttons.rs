//! The buttons that show the selected items together.

use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::page::route::{Route, TrendQuery};
use leptos::prelude::*;

use super::bulk_actions::selected_cards;
use crate::page::actions::PageActions;
use crate::page::state::{LibraryListState, NoticeQueue, RunLibrary, navigate_to};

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

/// Opens the trend of the selected runs, or of all search results if fewer than two are selected.
#[component]
pub(super) fn TrendButton(search: Memo<String>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let show = move |_| {
        let runs = untrack(|| selected_cards(library, list)).into_iter();
        let ids: Vec<String> =
            runs.filter(|card| card.kind == LibraryCardKind::Run).map(|card| card.id).collect();
        navigate_to(&Route::Trend(if ids.len() < 2 {
            TrendQuery { search: search.get_untracked(), ..TrendQuery::default() }
        } else {
            TrendQuery { ids, ..TrendQuery::default() }
        }));
    };
    view! {
        <button
            type="button"
            class="button"
            title="How the chosen runs, or all that the search finds, changed from run to run"
            on:click=show
        >
            "Trend"
        </button>
    }
}

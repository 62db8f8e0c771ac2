//! The menu that adds a run of the library to the comparison.

use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::library::LibraryCardKind;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::browser::location;
use crate::page::state::{RunLibrary, with_current_filters};

/// Adds one of the library's other runs to the comparison.
#[component]
pub(super) fn AddRunMenu(compared_runs: Memo<ComparedRuns>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let others = Memo::new(move |_| {
        let ids = compared_runs.with(ComparedRuns::ids);
        let cards = library.cards.read();
        let runs = cards.iter().flatten().filter(|card| card.kind == LibraryCardKind::Run);
        let others = runs.filter(|card| !ids.contains(&card.id));
        others.map(|card| (card.id.clone(), card.name.clone())).collect::<Vec<_>>()
    });
    let add = move |id: String| {
        let runs = compared_runs.with_untracked(|runs| runs.with_run_added(id));
        location::navigate_to_hash(&with_current_filters(&Route::Compare(runs)));
    };
    move || {
        let options =
            others.get().into_iter().map(|(id, name)| view! { <option value=id>{name}</option> });
        (options.len() > 0).then(|| view! {
            <select class="button" aria-label="Add a run" on:change:target=move |event| add(event.target().value())>
                <option value="">"Add a run…"</option>
                {options.collect_view()}
            </select>
        })
    }
}

//! Saving a result that was opened from a link.

use std::sync::Arc;

use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use crate::browser::location;
use crate::page::actions::PageActions;
use crate::page::components::MenuItem;
use crate::page::state::{CurrentRoute, NoticeQueue, ResultFilters, RunLibrary, navigate_to};

/// A context that marks the run as not in the library. It cannot be renamed, tagged, compared or
/// deleted.
#[derive(Clone, Copy)]
pub(super) struct UnsavedRunMarker;

/// Menu items that save a linked run, or open its saved copy.
#[component]
pub(super) fn KeepLinkedRunItems(run: Arc<OpenedRun>) -> impl IntoView {
    if use_context::<UnsavedRunMarker>().is_none() {
        return ().into_any();
    }
    let library = expect_context::<RunLibrary>();
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let id = run.view.file.id.clone();
    let is_in_library = Memo::new(move |_| {
        library.cards.with(|cards| cards.iter().flatten().any(|card| card.id == id))
    });
    let library_address = Route::Result(run.view.file.id.clone());
    let filters = expect_context::<ResultFilters>();
    let save = move |_| {
        let json = run.json.clone().into_bytes();
        leptos::task::spawn_local(async move {
            let Some(saved) = notices.ok_or_show_error(actions.open_fwit_file("link", json).await)
            else {
                return;
            };
            notices.show_success("The run is in your library now.");
            // The saved run is shown with the same filters.
            if route.matches_untracked(|route| matches!(route, Route::Linked(_))) {
                let address =
                    untrack(|| filters.view_state()).apply_to_fragment(&saved.to_string());
                location::navigate_to_hash(&address);
            }
        });
    };
    let library_address = StoredValue::new(library_address);
    view! {
        <MenuItem label="Keep it in your library" on_click=save />
        <Show when=move || is_in_library.get()>
            <MenuItem label="Open your saved copy" on_click=move |_| navigate_to(&library_address.read_value()) />
        </Show>
    }
    .into_any()
}

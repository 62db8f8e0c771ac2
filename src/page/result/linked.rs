//! The notice of a result that was opened from a link.

use std::sync::Arc;

use leptos::prelude::*;

use crate::browser::document;
use crate::page::actions::PageActions;
use crate::page::state::{CurrentRoute, NoticeQueue, ResultFilters, RunLibrary};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::omitted_data_message;
use fwit_worker_protocol::OpenedRun;

/// A context that marks the run as not in the library. It cannot be renamed, tagged, compared or
/// deleted.
#[derive(Clone, Copy)]
pub(super) struct UnsavedRunMarker;

/// Shows that the run came from a link, which data the link omits, and a button to save the run.
#[component]
pub(super) fn LinkedRunNotice(run: Arc<OpenedRun>) -> impl IntoView {
    if run.view.file.left_out.is_empty() {
        return ().into_any();
    }
    let (library, route) = (expect_context::<RunLibrary>(), expect_context::<CurrentRoute>());
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let is_unsaved = use_context::<UnsavedRunMarker>().is_some();
    let omissions = omitted_data_message(&run.view.file.left_out);
    let id = run.view.file.id.clone();
    let is_in_library = Memo::new(move |_| {
        library.cards.with(|cards| cards.iter().flatten().any(|card| card.id == id))
    });
    let (library_address, saved) = (Route::Result(run.view.file.id.clone()), run.clone());
    let filters = expect_context::<ResultFilters>();
    let save = move |_| {
        let json = saved.json.clone().into_bytes();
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
                document::navigate_to_hash(&address);
            }
        });
    };
    let library_address = StoredValue::new(library_address.to_string());
    view! {
        <p class="from-link hint">
            <span title=omissions>"From a link, with reduced detail. "</span>
            {is_unsaved.then(|| view! {
                <button type="button" class="button-link" on:click=save>"Keep it in your library"</button>
                " "
                <Show when=move || is_in_library.get()>
                    <a href=library_address.get_value()>"Open your saved copy"</a>
                </Show>
            })}
        </p>
    }
    .into_any()
}

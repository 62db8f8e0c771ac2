//! Tells the user how safe the runs are in this browser's storage.

use fwit_view_model::library::labels;
use leptos::prelude::*;

use crate::browser::{location, storage_quota};
use crate::page::components::MenuItem;
use crate::page::state::{NoticeQueue, RunLibrary};

#[component]
pub(super) fn StorageItem() -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let is_persistent = RwSignal::new(None);
    leptos::task::spawn_local(async move {
        // The view may no longer exist.
        is_persistent.try_set(storage_quota::is_persistent().await);
    });
    let request_persistence = move |_| {
        leptos::task::spawn_local(async move {
            let granted = storage_quota::request_persistence().await;
            let message = labels::persistence_request_message(granted);
            match granted {
                Some(true) => notices.show_success(message),
                _ => notices.show_error(message),
            }
            is_persistent.try_set(granted);
        });
    };
    move || {
        let state = is_persistent.get();
        let about = labels::describe_storage_persistence(state, location::is_secure_context());
        view! { <MenuItem label="Protect saved runs" about disabled=state != Some(false) on_click=request_persistence /> }
    }
}
/// Shows storage errors, and the runs that were deleted to free space.
#[component]
pub(super) fn StorageWarnings() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let eviction_message = move || {
        let names = library.evicted_names.get();
        (!names.is_empty()).then(|| {
            let names = names.join("”, “");
            format!("Deleted old recovered runs to free space: “{names}”.")
        })
    };
    view! {
        <div role="status">
            {move || library.store_error.get().map(|text| view! { <p class="note note-warn">{text}</p> })}
            {move || eviction_message().map(|text| view! { <p class="note note-warn">{text}</p> })}
        </div>
    }
}

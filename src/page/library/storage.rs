//! Whether the browser keeps the runs, and the menu item that asks it to.

use fwit_view_model::library::labels;
use leptos::prelude::*;

use crate::browser::{document, storage_quota};
use crate::page::components::MenuItem;
use crate::page::state::NoticeQueue;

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
        let about = labels::describe_storage_persistence(state, document::is_secure_context());
        view! { <MenuItem label="Protect saved runs" about disabled=state != Some(false) on_click=request_persistence /> }
    }
}

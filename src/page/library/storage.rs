//! Shows how much storage the runs use, and whether it is persistent.

use leptos::prelude::*;

use crate::browser::{document, storage_quota};
use crate::page::state::{NoticeQueue, RunLibrary};
use fwit_view_model::library::labels::{self, BrowserStorageInfo};

/// The storage usage, and a button that requests persistent storage.
#[component]
pub(super) fn StorageUsagePanel() -> impl IntoView {
    let (library, notices) = (expect_context::<RunLibrary>(), expect_context::<NoticeQueue>());
    let state = RwSignal::new(BrowserStorageInfo::default());
    // Refresh the usage whenever the saved runs change.
    Effect::new(move |_| {
        library.cards.track();
        leptos::task::spawn_local(async move {
            let (usage, quota) = storage_quota::estimate_usage_and_quota().await;
            let persistent = storage_quota::is_persistent().await;
            // The view may no longer exist.
            state.try_set(BrowserStorageInfo { usage, quota, persistent });
        });
    });
    let request_persistence = move |_| {
        leptos::task::spawn_local(async move {
            let granted = storage_quota::request_persistence().await;
            let message = labels::persistence_request_message(granted);
            if granted == Some(true) {
                notices.show_success(message);
            } else {
                notices.show_error(message);
            }
            if granted.is_some() {
                state.try_update(|state| state.persistent = granted);
            }
        });
    };
    let usage_text = move || {
        let storage = state.get();
        library.cards.with(|cards| {
            labels::describe_storage_usage(cards.as_deref().unwrap_or_default(), storage)
        })
    };
    view! {
        <section class="storage hint" aria-label="Storage">
            <p>
                {usage_text} " " {move || labels::describe_storage_persistence(state.get(), document::is_secure_context())}
            </p>
            <Show when=move || state.get().persistent == Some(false)>
                <button type="button" class="button" on:click=request_persistence>
                    "Protect saved runs"
                </button>
            </Show>
        </section>
    }
}

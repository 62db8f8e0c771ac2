//! Tells the user which requests the browser will allow.

use fwit_page_forms::reachability::ReachabilityReport;
use leptos::prelude::*;

use super::network_access::{NetworkPermissions, evaluate_reachability, query_network_permissions};
use crate::page::state::PlanFormState;

/// Shows which requests the browser will allow.
#[component]
pub fn NetworkAccessNotes(form: PlanFormState) -> impl IntoView {
    let permissions = RwSignal::new(NetworkPermissions::default());
    leptos::task::spawn_local(async move {
        let granted = query_network_permissions().await;
        permissions.try_set(granted);
    });
    let access =
        Memo::new(move |_| form.draft.with(|d| evaluate_reachability(d, permissions.get())));
    view! {
        <div aria-live="polite">
            {move || {
                let ReachabilityReport { blocked, notes, .. } = access.get();
                view! {
                    {blocked
                        .into_iter()
                        .map(|text| view! { <p class="note note-warn">{text}</p> })
                        .collect_view()}
                    {notes.into_iter().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
                }
            }}
        </div>
    }
}

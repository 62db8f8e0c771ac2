//! The form's controls for the search for extra addresses.

use fwit_page_forms::extra_addresses::AddressSearchTrigger;
use fwit_page_forms::extra_addresses::describe_address_search;
use leptos::prelude::*;

use super::extra_addresses::find_addresses_on_user_request;
use crate::page::components::{Icon, IconName};
use crate::page::state::{EngineClient, EngineStatus, PlanFormState};

/// The buttons for the extra addresses of all nodes.
#[component]
pub fn ExtraAddressButtons(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let can_add = Memo::new(move |_| {
        form.plan_for_address_search(AddressSearchTrigger::UserRequest).is_some()
    });
    let can_remove = Memo::new(move |_| {
        form.draft
            .with(|d| d.nodes.iter().any(|n| n.extra_addresses.split_whitespace().count() > 1))
    });
    let busy =
        move || engine.is_searching_addresses.get() || engine.status.with(EngineStatus::is_busy);
    view! {
        <button
            type="button"
            class="button"
            title="Asks the nodes of this machine under names such as l1.localhost, and writes as \
                   many addresses as the clients need"
            disabled=move || busy() || !can_add.get()
            on:click=move |_| drop(find_addresses_on_user_request(form, engine))
        >
            <Icon name=IconName::Add />
            "Find extra addresses"
        </button>
        <button
            type="button"
            class="button"
            title="One address per node"
            disabled=move || !can_remove.get()
            on:click=move |_| form.remove_extra_addresses()
        >
            "Remove extra addresses"
        </button>
    }
}

/// The result of the search.
#[component]
pub fn ExtraAddressNotes(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let notes = Memo::new(move |_| {
        let plan = form.browser_plan()?;
        Some(form.address_cache.with(|cache| describe_address_search(&plan, cache)))
    });
    view! {
        <div class="lane-notes" aria-live="polite">
            {move || engine.is_searching_addresses.get().then(|| view! { <p class="busy">"Looking for extra addresses…"</p> })}
            {move || notes.get().into_iter().flatten().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
        </div>
    }
}

//! Decides when to search for extra addresses of the nodes.

use std::time::Duration;

use futures_channel::oneshot;
use fwit_page_forms::extra_addresses::AddressSearchTrigger;
use fwit_page_forms::extra_addresses::describe_address_search;
use fwit_plan::plan::PlanDraft;
use leptos::leptos_dom::helpers::TimeoutHandle;
use leptos::prelude::*;

use crate::browser::location;
use crate::page::state::{EngineClient, EngineStatus, NoticeQueue, PlanFormState};

/// How long a node's address must stay unchanged in the form before the node is probed.
pub(super) const PROBE_DEBOUNCE: Duration = Duration::from_millis(400);

/// Searches for extra addresses, and writes them into the form even if the future is dropped. The
/// API key is sent only if the user requested the search.
fn find_extra_addresses(
    form: PlanFormState,
    engine: EngineClient,
    trigger: AddressSearchTrigger,
) -> impl Future {
    form.fit_extra_addresses_to_plan();
    let (done, is_done) = oneshot::channel();
    // Without a search, `done` is dropped, which also completes the future.
    if let Some(probe_plan) = untrack(|| form.plan_for_address_search(trigger)) {
        let key = form.entered_api_key().filter(|_| trigger == AddressSearchTrigger::UserRequest);
        let on_probed = move |checks: &[_]| {
            form.add_found_addresses(trigger, checks);
            // The caller may have dropped the future.
            let _ = done.send(());
        };
        engine.search_extra_addresses(&probe_plan, key, Box::new(on_probed));
    }
    is_done
}

/// Searches for extra addresses at the user's request, even if the future is dropped.
pub fn find_addresses_on_user_request(form: PlanFormState, engine: EngineClient) -> impl Future {
    find_extra_addresses(form, engine, AddressSearchTrigger::UserRequest)
}

/// The extra addresses of each node in the form.
fn extra_addresses_per_node(form: PlanFormState) -> Vec<String> {
    form.draft.with_untracked(|d| d.nodes.iter().map(|n| n.extra_addresses.clone()).collect())
}

/// Searches for extra addresses before a run. The result is shown as a notice, because the page
/// leaves the form immediately afterwards.
pub async fn find_addresses_before_start(
    form: PlanFormState,
    engine: EngineClient,
    notices: NoticeQueue,
) {
    let before = extra_addresses_per_node(form);
    find_extra_addresses(form, engine, AddressSearchTrigger::BeforeRun).await;
    if let Ok(plan) = form.draft.with_untracked(PlanDraft::to_plan)
        && extra_addresses_per_node(form) != before
    {
        let messages =
            form.address_cache.with_untracked(|cache| describe_address_search(&plan, cache));
        notices.show_success(messages.join(" "));
    }
}

/// Searches for extra addresses whenever the user has entered a node without any, and adapts their
/// number to the number of clients. A page served from another host searches only when a run
/// starts, because requests to this machine trigger a permission prompt.
pub fn auto_find_extra_addresses(form: PlanFormState, engine: EngineClient) {
    let timer = StoredValue::new(None::<TimeoutHandle>);
    let clear = move || {
        if let Some(Some(timer)) = timer.try_update_value(Option::take) {
            timer.clear();
        }
    };
    // Everything that the extra addresses depend on. A change restarts the debounce timer.
    let inputs = Memo::new(move |_| {
        let probe_plan =
            form.plan_for_address_search(AddressSearchTrigger::AddressEntered).map(|p| p.cluster);
        let needed = form
            .draft
            .with(|d| d.to_plan().ok())
            .map(|p| fwit_engine::cluster::addresses::addresses_needed_per_node(&p));
        (probe_plan, needed, form.may_probe.get(), engine.status.with(EngineStatus::is_busy))
    });
    Effect::new(move |_| {
        clear();
        let (_, needed, may_probe, busy) = inputs.get();
        if busy || needed.is_none() {
            return;
        }
        let on_debounced = move || {
            if may_probe && location::has_loopback_host() {
                drop(find_extra_addresses(form, engine, AddressSearchTrigger::AddressEntered));
            } else {
                form.fit_extra_addresses_to_plan();
            }
        };
        timer.set_value(set_timeout_with_handle(on_debounced, PROBE_DEBOUNCE).ok());
    });
    on_cleanup(clear);
}

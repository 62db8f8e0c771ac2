//! Searches for extra addresses automatically, and shows how many connections the plan uses.

use std::time::Duration;

use leptos::leptos_dom::helpers::TimeoutHandle;
use leptos::prelude::*;

use crate::browser::document;
use crate::page::parts::Icon;
use crate::page::state::{Engine, Notices, PlanForm, Status};
use fwit_form::address_words::{connections, looked};
use fwit_form::addresses::Look;
use fwit_model::plan::PlanDraft;
use fwit_present::form::is_local;

/// How long a node's address must be unchanged in the form before the node is asked.
pub(super) const SETTLED: Duration = Duration::from_millis(400);

/// Searches for extra addresses, then calls `then`; at once if no search is necessary. The API key
/// is sent only if the user started the search.
fn find(form: PlanForm, engine: Engine, look: Look, then: impl FnOnce() + 'static) {
    form.fit_addresses();
    let Some(asked) = untrack(|| form.addresses_wanted(look)) else { return then() };
    let key = form.key().filter(|_| look == Look::User);
    let tell = move |answers: &[_]| {
        form.take_found_addresses(look, answers);
        then();
    };
    engine.look_for_addresses(&asked, key, Box::new(tell));
}

/// Searches for extra addresses at the user's request, then calls `then`.
pub fn find_and(form: PlanForm, engine: Engine, then: impl FnOnce() + 'static) {
    find(form, engine, Look::User, then);
}

/// The extra addresses of each node in the form.
fn all_addresses(form: PlanForm) -> Vec<String> {
    form.draft.with_untracked(|d| d.nodes.iter().map(|n| n.extra_addresses.clone()).collect())
}

/// Searches for extra addresses before a run. A notice has the result, because the form is left at
/// once.
pub fn find_before_start(
    form: PlanForm,
    engine: Engine,
    notices: Notices,
    then: impl FnOnce() + 'static,
) {
    let before = all_addresses(form);
    find(form, engine, Look::Start, move || {
        let plan = form.draft.with_untracked(PlanDraft::plan);
        if let (Ok(plan), true) = (plan, all_addresses(form) != before) {
            let messages = form.address_book.with_untracked(|book| looked(&plan, book));
            notices.done(messages.join(" "));
        }
        then();
    });
}

/// Searches for extra addresses when the user has entered a node without any, and adapts their
/// number to the number of clients. A page from another host searches only at the start, because
/// requests to this machine cause a permission prompt.
pub fn follow(form: PlanForm, engine: Engine) {
    let timer = StoredValue::new(None::<TimeoutHandle>);
    let clear = move || {
        if let Some(Some(timer)) = timer.try_update_value(Option::take) {
            timer.clear();
        }
    };
    // Everything that the extra addresses depend on. A change restarts the wait.
    let cause = Memo::new(move |_| {
        let asked = form.addresses_wanted(Look::Settled).map(|p| p.cluster);
        let needed = form.draft.with(|d| d.plan().ok()).map(|p| fwit_engine::addresses::needed(&p));
        (asked, needed, form.may_ask.get(), engine.status.with(Status::is_busy))
    });
    Effect::new(move |_| {
        clear();
        let (_, needed, may_ask, busy) = cause.get();
        if busy || needed.is_none() {
            return;
        }
        let settled = move || {
            if may_ask && is_local(&document::host()) {
                find(form, engine, Look::Settled, || ());
            } else {
                form.fit_addresses();
            }
        };
        timer.set_value(set_timeout_with_handle(settled, SETTLED).ok());
    });
    on_cleanup(clear);
}

/// The buttons for the extra addresses of all nodes.
#[component]
pub fn AddressButtons(form: PlanForm) -> impl IntoView {
    let engine = expect_context::<Engine>();
    let can_add = Memo::new(move |_| form.addresses_wanted(Look::User).is_some());
    let can_remove = Memo::new(move |_| {
        form.draft
            .with(|d| d.nodes.iter().any(|n| n.extra_addresses.split_whitespace().count() > 1))
    });
    let busy = move || engine.looking.get() || engine.status.with(Status::is_busy);
    view! {
        <button
            type="button"
            class="button"
            title="Asks the nodes of this machine under names such as l1.localhost, and writes as \
                   many addresses as the clients need"
            disabled=move || busy() || !can_add.get()
            on:click=move |_| find_and(form, engine, || ())
        >
            <Icon name="add" />
            "Find extra addresses"
        </button>
        <button
            type="button"
            class="button"
            title="One address per node"
            disabled=move || !can_remove.get()
            on:click=move |_| form.remove_addresses()
        >
            "Remove extra addresses"
        </button>
    }
}

/// The result of the search, and the number of connections that the plan opens.
#[component]
pub fn AddressNotes(form: PlanForm) -> impl IntoView {
    let engine = expect_context::<Engine>();
    let notes = Memo::new(move |_| {
        let plan = form.draft.with(PlanDraft::plan).ok()?;
        form.address_book.with(|book| Some((looked(&plan, book), connections(&plan, book)?)))
    });
    view! {
        <div class="lane-notes" aria-live="polite">
            {move || engine.looking.get().then(|| view! { <p class="busy">"Looking for extra addresses…"</p> })}
            {move || {
                let (looked, connections) = notes.get()?;
                let class = if connections.tight { "note note-warn" } else { "hint" };
                Some(view! {
                    {looked.into_iter().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
                    <p class=class>{connections.text}</p>
                    {connections.advice.map(|text| view! { <p class="hint">{text}</p> })}
                })
            }}
        </div>
    }
}

//! Shows before the start which addresses the browser lets this page access, and makes the browser
//! ask for permission before the load.

use std::pin::pin;

use futures_util::future::{join_all, select};
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use crate::browser::{document, permissions};
use crate::page::state::{Notices, PlanForm};
use fwit_form::reach::{Permission, Reach, Space, reach};
use fwit_model::plan::{BaseUrl, PlanDraft};

/// How long a node that does not answer may delay the start, in ms.
const PATIENCE_MS: u32 = 30_000;

/// The browser's permissions for access to this machine and to the local network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Permissions {
    loopback: Option<Permission>,
    local: Option<Permission>,
}

async fn ask_browser() -> Permissions {
    let state_of = async |space: Space| {
        permissions::state(space.permissions()).await.map(|state| Permission::of_state(&state))
    };
    Permissions { loopback: state_of(Space::Loopback).await, local: state_of(Space::Local).await }
}

fn look(draft: &PlanDraft, permissions: Permissions) -> Reach {
    let Ok(page) = BaseUrl::parse(&document::origin()) else { return Reach::default() };
    if draft.is_simulated() {
        return Reach::default();
    }
    let addresses = draft.nodes.iter().flat_map(|node| {
        std::iter::once(node.url.as_str()).chain(node.extra_addresses.split_whitespace())
    });
    let addresses: Vec<BaseUrl> = addresses.filter_map(|a| BaseUrl::parse(a).ok()).collect();
    reach(&page, document::is_secure_context(), &addresses, |space| match space {
        Space::Loopback => permissions.loopback,
        Space::Local => permissions.local,
        Space::Public => None,
    })
}

/// Shows which requests the browser will allow.
#[component]
pub fn ReachNotes(form: PlanForm) -> impl IntoView {
    let permissions = RwSignal::new(Permissions::default());
    leptos::task::spawn_local(async move {
        let answer = ask_browser().await;
        permissions.try_set(answer);
    });
    let found = Memo::new(move |_| form.draft.with(|d| look(d, permissions.get())));
    view! {
        <div aria-live="polite">
            {move || {
                let Reach { blocked, notes, .. } = found.get();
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

/// Makes the browser ask for permission if that is necessary, waits for the user's answer, and
/// calls `go_on` with `true`. If the browser blocks the nodes, shows a notice and calls `go_on`
/// with `false`.
pub fn ask_first(form: PlanForm, notices: Notices, go_on: impl FnOnce(bool) + 'static) {
    if form.draft.with_untracked(|d| look(d, EVERY_PROMPT)) == Reach::default() {
        return go_on(true);
    }
    leptos::task::spawn_local(async move {
        let now = async || {
            let permissions = ask_browser().await;
            form.draft.try_with_untracked(|d| look(d, permissions))
        };
        let Some(mut found) = now().await else { return };
        if !found.ask_first.is_empty() {
            notices.done("Asking the nodes once. The browser may need your permission for that.");
            let nodes: Vec<String> = found.ask_first.iter().map(ToString::to_string).collect();
            let all = join_all(nodes.iter().map(|node| document::answers(node)));
            select(pin!(all), TimeoutFuture::new(PATIENCE_MS)).await;
            let Some(after) = now().await else { return };
            found = after;
        }
        match found.blocked.into_iter().next() {
            Some(why) => {
                notices.wrong(why);
                go_on(false);
            }
            None => go_on(true),
        }
    });
}

/// Assumes that the browser would ask for each permission.
const EVERY_PROMPT: Permissions =
    Permissions { loopback: Some(Permission::Prompt), local: Some(Permission::Prompt) };

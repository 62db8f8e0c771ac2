//! Asks the form's nodes for their status.
//!
//! Invariant: the API key is sent only when the user types it or presses a button. So it never goes
//! to a half-typed address, or to one that a link has put into the form.

use futures_channel::oneshot;
use futures_util::future::join_all;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use super::addresses::SETTLED;
use crate::browser::document;
use crate::page::state::{Engine, PlanForm, Status};
use fwit_form::node_list::NodeState;
use fwit_messages::Identify;
use fwit_model::plan::{Node, PlanDraft, wire};
use fwit_present::form::is_local;

/// Asks the nodes whose state is `wanted`, each by itself. The future ends when all have answered;
/// the form learns the answers without it too.
pub fn ask(
    form: PlanForm,
    engine: Engine,
    key: Option<String>,
    wanted: fn(Option<NodeState>) -> bool,
) -> impl Future {
    let mut answered = Vec::new();
    let plan = form.draft.with_untracked(PlanDraft::plan).ok();
    let plan = plan.filter(|plan| {
        plan.cluster.sim.is_none() && !engine.status.with_untracked(Status::is_busy)
    });
    let Some(mut plan) = plan else { return join_all(answered) };
    // Faults may name the other nodes.
    plan.chaos.clear();
    for node in std::mem::take(&mut plan.cluster.nodes) {
        let (url, with_key) = (node.url.clone(), key.is_some());
        if !wanted(form.answers.read_untracked().state(&url)) {
            continue;
        }
        let number = form.answers.write().ask(&url);
        plan.cluster.nodes = vec![Node { extra_addresses: Vec::new(), ..node }];
        let (done, is_done) = oneshot::channel();
        answered.push(is_done);
        engine.ask(
            Identify { plan_json: wire::to_json(&plan), api_key: key.clone() },
            move |reply| {
                let facts = reply.ok().and_then(|mut nodes| nodes.pop()?.addresses.pop());
                form.answers.write().learn(&url, number, with_key, facts.unwrap_or_default());
                let _ = done.send(());
            },
        );
    }
    join_all(answered)
}

/// Asks when the addresses, the protocol or the key have changed, and when the user returns to the
/// window, because the leader may have changed.
pub fn follow(form: PlanForm, engine: Engine) {
    let cause = Memo::new(move |_| {
        let draft = form.draft.read();
        let urls: Vec<String> = draft.nodes.iter().map(|node| node.url.clone()).collect();
        (form.api_key.get(), form.may_ask.get(), urls, draft.protocol.clone(), draft.custom.clone())
    });
    let timer = StoredValue::new_local(None);
    Effect::new(move |old_key: Option<String>| {
        let (key, may_ask, ..) = cause.get();
        let is_new_key = old_key.is_some_and(|old| old != key);
        let settled = move || match form.key() {
            Some(_) if !is_new_key => drop(ask(form, engine, None, |state| state.is_none())),
            key => drop(ask(form, engine, key, |_| true)),
        };
        timer.set_value(may_ask.then(|| Timeout::new(SETTLED.as_millis() as u32, settled)));
        key
    });
    let back = window_event_listener(leptos::ev::focus, move |_| {
        // In a hosted page, a node that does not answer may repeat a dismissed permission prompt.
        let wanted = |state: Option<_>| {
            state.is_some_and(|state| state == NodeState::Ready || is_local(&document::host()))
        };
        if form.key().is_none() {
            drop(ask(form, engine, None, wanted));
        }
    });
    on_cleanup(move || back.remove());
}

//! Probes the status of the form's nodes.
//!
//! A probe is the protocol's status request, and never one of the user's requests. It has the API
//! key only if that was entered for these nodes.

use futures_channel::oneshot;
use futures_util::future::join_all;
use fwit_engine::diagnostics::connection_check::AddressProbeResult;
use fwit_page_forms::node_list::NodeProbeState;
use fwit_plan::plan::{NodeConfig, PlanDraft, serialization};
use fwit_worker_protocol::IdentifyNode;
use gloo_timers::callback::Timeout;
use leptos::prelude::*;

use super::extra_addresses::PROBE_DEBOUNCE;
use crate::browser::click_guard::after_click;
use crate::browser::location;
use crate::page::state::{BoxStatus, EngineClient, EngineStatus, PlanFormState};

/// Probes each node whose state passes `should_probe`, independently of the others. The future
/// completes when all probes have finished. The form is updated even if the future is dropped.
pub fn probe_nodes(
    form: PlanFormState,
    engine: EngineClient,
    draft: &PlanDraft,
    should_probe: fn(Option<NodeProbeState>) -> bool,
) -> impl Future + use<> {
    let mut completions = Vec::new();
    let api_key = form.credentials.read_untracked().key_for(std::slice::from_ref(draft));
    let plan = draft.to_plan().ok().filter(|plan| {
        plan.cluster.sim.is_none() && !engine.status.with_untracked(EngineStatus::is_busy)
    });
    let Some(mut plan) = plan else { return join_all(completions) };
    // Each probe's plan has one node, but the faults may name the others.
    plan.chaos.clear();
    let is_native = engine.runs_natively(&plan);
    for node in std::mem::take(&mut plan.cluster.nodes) {
        let url = node.url.clone();
        let with_key = api_key.is_some();
        let protocol = draft.protocol.clone();
        if !should_probe(form.node_statuses.read_untracked().probe_state(&protocol, &url)) {
            continue;
        }
        let probe_id = form.node_statuses.write().begin_probe(&protocol, &url);
        plan.cluster.nodes = vec![NodeConfig { extra_addresses: Vec::new(), ..node }];
        let (done, is_done) = oneshot::channel();
        completions.push(is_done);
        engine.send_to_selected_engine(
            IdentifyNode {
                plan_json: serialization::plan_to_json(&plan),
                api_key: api_key.clone(),
            },
            move |reply| {
                let facts = match reply {
                    Ok(mut nodes) => nodes.pop().and_then(|mut node| node.addresses.pop()),
                    Err(error) => Some(AddressProbeResult {
                        is_native,
                        failure: Some(error),
                        ..AddressProbeResult::default()
                    }),
                };
                after_click(move || {
                    let facts = facts.unwrap_or_default();
                    form.node_statuses
                        .write()
                        .record_result(&protocol, &url, probe_id, with_key, facts);
                    // The caller may have dropped the future.
                    let _ = done.send(());
                });
            },
        );
    }
    join_all(completions)
}

/// Probes the nodes when the addresses, the protocol or the key change, and when the user returns
/// to the window, because the leader may have changed.
pub fn auto_probe_nodes(form: PlanFormState, engine: EngineClient) {
    let inputs = Memo::new(move |_| {
        let draft = form.draft.read();
        let urls = Vec::from_iter(draft.nodes.iter().map(|node| node.url.clone()));
        let protocol = (draft.protocol.clone(), draft.custom.clone(), draft.native.is_some());
        // Another item of the protocol menu is not applied at once.
        let may_probe = form.may_probe.get() && form.target.status.get() == BoxStatus::Applied;
        may_probe.then(|| (form.credentials.get(), urls, protocol))
    });
    let timer = StoredValue::new_local(None);
    Effect::new(move |_| {
        let probe = move || drop(probe_nodes(form, engine, &form.draft.get_untracked(), |_| true));
        timer.set_value(
            inputs.read().is_some().then(|| Timeout::new(PROBE_DEBOUNCE.as_millis() as u32, probe)),
        );
    });
    let focus_listener = window_event_listener(leptos::ev::focus, move |_| {
        // On a hosted page, probing an unresponsive node could repeat a permission prompt that the
        // user dismissed.
        let should_probe = |state: Option<_>| {
            state.is_some_and(|state| {
                state == NodeProbeState::Ready || location::has_loopback_host()
            })
        };
        if form.may_probe.get_untracked() {
            drop(probe_nodes(form, engine, &form.draft.get_untracked(), should_probe));
        }
    });
    on_cleanup(move || focus_listener.remove());
}

//! The settings of the nodes and their protocol, under More settings.

use fwit_page_forms::extra_addresses::{
    LoopbackAliasKind, add_loopback_addresses, address_count_to_add, can_add_loopback_addresses,
};
use fwit_page_forms::protocol::describe_protocol;
use fwit_plan::plan::{NodeDraft, PlanDraft};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use leptos::prelude::*;

use super::address_controls::{ExtraAddressButtons, ExtraAddressNotes};
use super::field::{TextAreaField, TextField};
use super::protocol_editor::ProtocolJsonEditor;
use super::{ApiKeyField, own_drafts};
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;

#[component]
pub fn NodeSettings(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    let text = move |get: fn(&PlanDraft) -> &String| {
        Signal::derive(move || get(&form.draft.read()).clone())
    };
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let simulation = move || {
        view! {
            <TextAreaField
                form
                field="cluster.sim"
                label="Parameters, JSON"
                value=text(|draft| &draft.sim)
                set=move |text: String| form.edit_draft(|draft| draft.sim = text)
                hint="Times are in ms."
            />
            <p class="hint"><ManualLink page="simulation.html" text="What each parameter does" /></p>
        }
    };
    view! {
        <fieldset>
            <legend>"Nodes"</legend>
            <Show when=move || !is_simulated.get() fallback=simulation>
                <Show when=move || !asks_for_key.get()><ApiKeyField drafts=own_drafts(form) /></Show>
                <details class="fold">
                    <summary>"Names and connections"</summary>
                    <For each=move || 0..form.draft.read().nodes.len() key=|index| *index let:index>
                        <NodeRow form index />
                    </For>
                    <Show when=move || !form.is_native()><div class="row"><ExtraAddressButtons form /></div></Show>
                    <ExtraAddressNotes form />
                    <TextAreaField
                        form
                        field="cluster.trusted_origins"
                        label="Trusted origins, one per line"
                        value=text(|draft| &draft.trusted_origins)
                        set=move |text: String| form.edit_addresses(|draft| draft.trusted_origins = text)
                        hint="Where else a leader may be, such as http://10.0.0.9:7101. The API key goes there too."
                    />
                </details>
                <Show when=move || form.draft.read().protocol != CUSTOM_PROTOCOL fallback=move || view! { <ProtocolJsonEditor form /> }>
                    <details class="fold">
                        <summary>"Notes on this protocol"</summary>
                        <p class="hint">{move || describe_protocol(&form.draft.read().protocol)}</p>
                    </details>
                </Show>
            </Show>
        </fieldset>
    }
}

#[component]
fn NodeRow(form: PlanFormState, index: usize) -> impl IntoView {
    let node = Memo::new(move |_| form.draft.read().nodes.get(index).cloned().unwrap_or_default());
    let path = move |part: &str| format!("cluster.nodes.{index}.{part}");
    let edit = move |change: &dyn Fn(&mut NodeDraft)| {
        form.edit_addresses(|draft| draft.nodes.get_mut(index).into_iter().for_each(change));
    };
    let add = move |kind| {
        let count = form.draft.with_untracked(address_count_to_add);
        edit(&|node| add_loopback_addresses(node, kind, count));
    };
    view! {
        <fieldset class="node">
            <legend>{move || node.read().url.clone()}</legend>
            <div class="fields">
                <TextField
                    form
                    field=path("name")
                    label="Name"
                    value=Signal::derive(move || node.read().name.clone())
                    set=move |text: String| edit(&|node| node.name.clone_from(&text))
                />
                <TextField
                    form
                    field=path("raft")
                    label="Raft address"
                    value=Signal::derive(move || node.read().raft.clone().unwrap_or_default())
                    set=move |text: String| edit(&|node| node.raft = Some(text.clone()))
                    hint="For nodes that share a host and name their leader by it."
                />
                <TextField
                    form
                    field=path("admin")
                    label="Admin address"
                    value=Signal::derive(move || node.read().admin.clone().unwrap_or_default())
                    set=move |text: String| edit(&|node| node.admin = Some(text.clone()))
                    hint="If its admin API has another port, as in insi."
                />
            </div>
            <div hidden=move || form.is_native()>
                <TextAreaField
                    form
                    field=path("lanes")
                    label="All addresses of this node, one per line"
                    value=Signal::derive(move || node.read().extra_addresses.clone())
                    set=move |text: String| {
                        form.mark_addresses_user_edited(&node.read_untracked().url);
                        edit(&|node| node.extra_addresses.clone_from(&text));
                    }
                    hint="A browser opens six HTTP/1.1 connections to each. List the node's own address too."
                />
                <p class="row hint" hidden=move || !node.with(can_add_loopback_addresses)>
                    <button type="button" class="button-link" on:click=move |_| add(LoopbackAliasKind::Names)>"Add *.localhost addresses"</button>
                    <button type="button" class="button-link" on:click=move |_| add(LoopbackAliasKind::Addresses)>"Add 127.0.0.2… addresses"</button>
                    "They are not checked. Safari does not resolve *.localhost."
                </p>
            </div>
        </fieldset>
    }
}

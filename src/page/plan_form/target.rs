//! The box for URLs or curl commands, and what was found in it: the nodes, the protocol, the token
//! and the requests.

use fwit_page_forms::credentials::expects_key;
use fwit_page_forms::node_list::NodeLabel;
use fwit_plan::plan::{PlanDraft, SIM_PRESETS};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::{control_id, simulated_cluster_preset_name};
use leptos::prelude::*;

use super::field::ToggleField;
use super::network_access::NetworkAccessNotes;
use super::operation_chooser::OperationChooser;
use super::protocol::ProtocolMenu;
use super::request_rows::RequestRows;
use super::{ApiKeyField, HttpApiInputs, own_drafts};
use crate::browser::click_guard::after_click;
use crate::browser::document;
use crate::page::state::{BOX_FIELD, BoxStatus, PlanFormState};

/// `asks_for_key` is set while the key's field is here, and not under More settings.
#[component]
pub fn TargetFields(form: PlanFormState, asks_for_key: RwSignal<bool>) -> impl IntoView {
    let target = form.target;
    let is_simulated = Memo::new(move |_| form.draft.with(PlanDraft::is_simulated));
    let is_applied = Memo::new(move |before| match target.status.get() {
        // The rows must not flicker with every key.
        BoxStatus::Reading => before.copied().unwrap_or(true),
        status => status == BoxStatus::Applied || is_simulated.get(),
    });
    let has_key =
        Memo::new(move |_| form.credentials.read().key_for(&[form.draft.get()]).is_some());
    let has_token = move || has_key.get() && form.credentials.read().is_pasted;
    let needs_key = move || {
        let draft = form.draft.read();
        expects_key(&draft) && !has_token() || form.node_statuses.read().asks_for_key(&draft)
    };
    // The field stays while it has a key, so that it does not vanish while the user types.
    Effect::new(move |_| {
        let stays = asks_for_key.get_untracked() && has_key.get() && !has_token();
        asks_for_key.set(needs_key() || stays);
    });
    let shows_requests = Memo::new(move |_| {
        let has_text = !target.text.read().trim().is_empty() || target.choice.read().is_active();
        has_text && form.draft.read().protocol == CUSTOM_PROTOCOL
    });
    let node = |NodeLabel { name, status, tone }| view! { <li data-tone=tone.css_name()><b>{name}</b>" "{status}</li> };
    let nodes = move || {
        form.node_statuses
            .read()
            .node_labels(&form.draft.read())
            .into_iter()
            .map(node)
            .collect_view()
    };
    let problem = move || {
        form.node_statuses
            .read()
            .describe_problems(&form.draft.read())
            .filter(|_| !target.is_typing.get())
    };
    view! {
        <Show when=move || !is_simulated.get() fallback=move || view! { <SimulatedClusterField form /> }>
            <TextBox form />
        </Show>
        <div class="found" aria-busy=move || (target.status.get() == BoxStatus::Reading).to_string()>
            <ul class="node-states" aria-label="Nodes" hidden=move || !is_applied.get()>
                {nodes}
                <Show when=has_token><li data-tone="good"><b>"Token"</b>" kept in memory, never saved"</li></Show>
            </ul>
            <ProtocolMenu form />
        </div>
        <Show when=move || target.status.get() == BoxStatus::Choosing><OperationChooser form /></Show>
        <Show when=move || target.has_order.get() && !is_simulated.get()>
            <ToggleField id="f-in-order" label="In this order" on=target.is_in_order set=move |on| form.set_in_order(on)>
                "Each client sends the requests as one flow, and passes IDs and tokens from step to step."
            </ToggleField>
        </Show>
        <div class="target-details" hidden=move || !is_applied.get()>
            <p class="wrong" id="node-problem" role="status">{problem}</p>
            <NetworkAccessNotes form />
            <div id="import-notes">
                {move || target.notes.get().into_iter().map(|note| view! { <p class="hint">{note}</p> }).collect_view()}
            </div>
            <Show when=move || asks_for_key.get()><ApiKeyField drafts=own_drafts(form) /></Show>
            <Show when=move || shows_requests.get()><RequestRows form /><HttpApiInputs form /></Show>
        </div>
    }
}

#[component]
fn TextBox(form: PlanFormState) -> impl IntoView {
    let target = form.target;
    let id = control_id(BOX_FIELD);
    let problems = Memo::new(move |_| match target.status.get() {
        _ if target.is_typing.get() => Vec::new(),
        BoxStatus::Failed(error) => vec![error],
        _ if form.draft.read().nodes.is_empty() => Vec::new(),
        _ => form.validation.visible_problem_messages(BOX_FIELD),
    });
    let leave = move || {
        // Switching to another window leaves the focus, and maybe half an address, in the box.
        let has_left = !document::has_focus(&control_id(BOX_FIELD));
        // The native engine contacts only addresses that the user has entered.
        if has_left && (target.is_typing.get_untracked() || !untrack(|| form.is_native())) {
            after_click(move || form.finish_text());
        }
    };
    // Hiding secrets shortens the text. The box keeps its height until the user edits it again.
    let text_box = NodeRef::<leptos::html::Textarea>::new();
    let min_height = RwSignal::new(String::new());
    let keep_height = move || {
        let height = text_box.try_get_untracked().flatten().map(|element| element.offset_height());
        min_height.try_set(height.map(|height| format!("{height}px")).unwrap_or_default());
    };
    let on_input = move |text: String| {
        min_height.set(String::new());
        form.type_text(text);
    };
    let on_paste = move || {
        keep_height();
        form.finish_text();
    };
    view! {
        <div class="field" class:field-wrong=move || !problems.read().is_empty()>
            <label for=id.clone()>"URLs or curl commands"</label>
            <textarea
                id=id
                class="target-box"
                node_ref=text_box
                style:min-height=min_height
                rows=move || target.text.read().lines().count().max(1)
                spellcheck="false"
                autocapitalize="off"
                placeholder="https://api.example/items, or drop a HAR, OpenAPI or plan file"
                aria-describedby="box-problems"
                prop:value=target.text
                on:input:target=move |event| on_input(event.target().value())
                // Pasted text is in the box only after the next frame.
                on:paste=move |_| request_animation_frame(on_paste)
                on:change=move |_| leave()
                on:blur=move |_| {
                    keep_height();
                    leave();
                }
            />
            <div class="problems" id="box-problems" role="alert">
                {move || problems.get().into_iter().map(|text| view! { <p>{text}</p> }).collect_view()}
            </div>
        </div>
    }
}

#[component]
fn SimulatedClusterField(form: PlanFormState) -> impl IntoView {
    let preset = Memo::new(move |_| form.draft.with(simulated_cluster_preset_name));
    let option = move |name: &'static str| view! { <option prop:selected=move || preset.get() == Some(name)>{name}</option> };
    view! {
        <div class="field">
            <label for="f-sim-preset">"Simulated cluster"</label>
            <select id="f-sim-preset" on:change:target=move |event| form.apply_preset(&event.target().value())>
                <option disabled prop:selected=move || preset.get().is_none()>"with its own parameters"</option>
                {SIM_PRESETS.map(|known| option(known.name))}
            </select>
            <p class="hint">{move || SIM_PRESETS.iter().find(|known| Some(known.name) == preset.get()).map(|known| known.description)}</p>
        </div>
    }
}

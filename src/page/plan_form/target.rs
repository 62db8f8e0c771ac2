//! The part of the form that shows what is tested: the box, followed by what was found in it.

use fwit_page_forms::node_list::NodeLabel;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use leptos::prelude::*;

use super::field::ToggleField;
use super::key_status::KeyStatus;
use super::network_notes::NetworkAccessNotes;
use super::operation_chooser::OperationChooser;
use super::protocol::ProtocolMenu;
use super::request_rows::RequestRows;
use super::simulated_cluster::SimulatedClusterField;
use super::text_box::TextBox;
use super::{ApiKeyField, HttpApiInputs, own_drafts};
use crate::page::state::{BoxStatus, PlanFormState};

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
    let key_status = KeyStatus::new(form);
    let has_token = move || key_status.has_pasted_token();
    Effect::new(move |_| asks_for_key.set(key_status.needs_field(asks_for_key.get_untracked())));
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

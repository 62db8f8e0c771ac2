//! The form's requests: their protocol, their choice from an OpenAPI document, and their weights.

use fwit_page_forms::protocol::protocol_options;
use fwit_page_forms::target::OWN_PROTOCOL;
use fwit_plan::plan::SIM_PRESETS;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, SIMULATED_PROTOCOL};
use fwit_request_import::OperationChoice;
use fwit_worker_protocol::TextPurpose;
use leptos::prelude::*;

use super::fields::PlanTextField;
use crate::page::state::PlanFormState;

/// Maximum number of operations that the list shows at a time.
const MAX_SHOWN_CHOICES: usize = 300;

/// Lets the user choose the operations of an OpenAPI document.
#[component]
pub fn OperationChooser(form: PlanFormState) -> impl IntoView {
    let choices = form.target.operations;
    let filter = RwSignal::new(String::new());
    let matching = Memo::new(move |_| {
        let words = filter.read().to_lowercase();
        let all = choices.read();
        let matches = |choice: &OperationChoice| {
            let text = format!("{} {}", choice.label, choice.id).to_lowercase();
            words.split_whitespace().all(|word| text.contains(word))
        };
        all.iter()
            .enumerate()
            .filter(|(_, listed)| matches(&listed.operation))
            .map(|(index, listed)| (index, listed.operation.clone()))
            .collect::<Vec<_>>()
    });
    let chosen = move || {
        choices
            .read()
            .iter()
            .filter(|listed| listed.is_chosen)
            .map(|listed| listed.operation.label.clone())
            .collect::<Vec<_>>()
    };
    let set_chosen = move |index: usize, is_chosen: bool| {
        choices.update(|all| {
            all.get_mut(index).into_iter().for_each(|entry| entry.is_chosen = is_chosen);
        });
    };
    // Dangerous operations can only be chosen one by one.
    let set_matching = move |is_chosen: bool| {
        let matching = matching
            .get_untracked()
            .into_iter()
            .filter(|(_, choice)| !is_chosen || choice.risk.is_none());
        matching.for_each(|(index, _)| set_chosen(index, is_chosen));
    };
    let item = move |(index, choice): (usize, OperationChoice)| {
        view! {
            <label class="radio">
                <input
                    type="checkbox"
                    prop:checked=move || choices.read().get(index).is_some_and(|entry| entry.is_chosen)
                    on:change:target=move |event| set_chosen(index, event.target().checked())
                />
                <code>{choice.label}</code>
                {choice.risk.map(|risk| view! { <span class="wrong">{risk}</span> })}
            </label>
        }
    };
    view! {
        <fieldset class="operation-chooser">
            <legend>"Choose the operations"</legend>
            <div class="row">
                <input type="search" aria-label="Filter the operations" placeholder="Filter" on:input:target=move |event| filter.set(event.target().value()) />
                <button type="button" class="button-link" on:click=move |_| set_matching(true)>"All"</button>
                <button type="button" class="button-link" on:click=move |_| set_matching(false)>"None"</button>
                <span class="hint">{move || format!("{} match. Dangerous operations are off until you choose them.", matching.read().len())}</span>
            </div>
            <div class="operation-choices">{move || matching.get().into_iter().take(MAX_SHOWN_CHOICES).map(item).collect_view()}</div>
            <button
                type="button"
                class="button"
                disabled=move || chosen().is_empty()
                on:click=move |_| form.apply_text(chosen())
            >
                {move || format!("Use {} chosen", chosen().len())}
            </button>
        </fieldset>
    }
}

/// Asks how to import requests that have pauses or pass on values.
#[component]
pub fn OrderChooser(form: PlanFormState) -> impl IntoView {
    let choice = move |label: &'static str, about: &'static str, purpose: TextPurpose| {
        view! { <button type="button" class="choice" on:click=move |_| form.choose_order(purpose)><strong>{label}</strong><span>{about}</span></button> }
    };
    view! {
        <fieldset class="presets" id="order-choice">
            <legend>"How should clients send these requests?"</legend>
            {choice("In this order", "Each client repeats all steps, with their pauses and the values that they pass on.", TextPurpose::ReplaceInOrder)}
            {choice("As a mix", "Each client picks one request at a time. All share the IDs of new records.", TextPurpose::ReplaceAsMix)}
        </fieldset>
    }
}

/// The fields for the weight of each operation.
#[component]
pub(super) fn OperationMixFields(form: PlanFormState) -> impl IntoView {
    let ops = Memo::new(move |_| {
        form.draft.with(|d| d.file().weights().into_iter().map(|(op, _)| op).collect::<Vec<_>>())
    });
    let set_all_weights = move |weight: &'static str| {
        form.edit("the weights", |draft, _| {
            ops.get_untracked()
                .iter()
                .for_each(|op| draft.set_field_text(&format!("mix.{op}"), weight));
        });
    };
    let mix_errors = Memo::new(move |_| form.validation.visible_problem_messages("mix"));
    view! {
        <fieldset id="f-mix" tabindex="-1">
            <legend>"Operation weights"</legend>
            <p class="hint">
                "Weight of each operation: 2 comes twice as often as 1, 0 never. "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("1")>
                    "All equal"
                </button>
                ", "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("0")>
                    "all 0"
                </button>
            </p>
            <div class="mix">
                {move || ops.get().into_iter().map(|op| view! { <PlanTextField form path=format!("mix.{op}") label=op keyboard="numeric" /> }).collect_view()}
            </div>
            <div class="problems">
                {move || mix_errors.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

/// The menu that chooses the protocol of the nodes.
#[component]
pub fn ProtocolMenu(form: PlanFormState) -> impl IntoView {
    let choice = form.target.choice;
    let selected = Memo::new(move |_| match form.draft.read().protocol() {
        CUSTOM_PROTOCOL if choice.read().is_active() => OWN_PROTOCOL.into(),
        name => name.to_string(),
    });
    let own_title = Memo::new(move |_| choice.read().own_protocol_title(&form.draft.read()));
    let option = move |(name, title): (&'static str, String)| {
        view! { <option value=name prop:selected=move || selected.get() == name>{title}</option> }
    };
    let choose = move |name: String| match name.as_str() {
        SIMULATED_PROTOCOL => form.apply_preset(SIM_PRESETS[0].name),
        name => form.choose_protocol(name),
    };
    view! {
        <label class="protocol-menu">
            "Protocol: "
            <select id="f-cluster-protocol" on:change:target=move |event| choose(event.target().value())>
                {option((CUSTOM_PROTOCOL, "HTTP requests".into()))}
                {move || own_title.get().map(|title| option((OWN_PROTOCOL, title)))}
                {protocol_options().into_iter().map(option).collect_view()}
                {option((SIMULATED_PROTOCOL, "simulated cluster".into()))}
            </select>
        </label>
    }
}

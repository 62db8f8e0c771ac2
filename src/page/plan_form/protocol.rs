//! The protocol of the nodes: a built-in one, or one that the user defines.

use fwit_page_forms::protocol::{custom_protocol_json_from_built_in, protocol_options};
use fwit_page_forms::target::OWN_PROTOCOL;
use fwit_plan::plan::SIM_PRESETS;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, SIMULATED_PROTOCOL};
use leptos::prelude::*;

use super::field::TextAreaField;
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;

#[component]
pub fn ProtocolMenu(form: PlanFormState) -> impl IntoView {
    let choice = form.target.choice;
    let selected = Memo::new(move |_| match form.draft.read().protocol.as_str() {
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
            <select id="f-cluster-dialect" on:change:target=move |event| choose(event.target().value())>
                {option((CUSTOM_PROTOCOL, "HTTP requests".into()))}
                {move || own_title.get().map(|title| option((OWN_PROTOCOL, title)))}
                {protocol_options().into_iter().map(option).collect_view()}
                {option((SIMULATED_PROTOCOL, "simulated cluster".into()))}
            </select>
        </label>
    }
}

/// An editor for a user-defined protocol, as JSON.
#[component]
pub fn ProtocolJsonEditor(form: PlanFormState) -> impl IntoView {
    // The protocol is the user's own from then on, so a change of the box does not discard it.
    let set = move |text: String| {
        form.edit_draft(|draft| {
            draft.custom = text;
            draft.adapt_to_new_protocol();
        });
        form.show_nodes_in_box();
    };
    view! {
        <details class="fold custom-protocol">
            <summary>"Edit the protocol as JSON"</summary>
            <div class="field">
                <label for="f-custom-from">"Start from"</label>
                <select
                    id="f-custom-from"
                    on:change:target=move |event| {
                        custom_protocol_json_from_built_in(&event.target().value()).map(set);
                        event.target().set_value("");
                    }
                >
                    <option value="">"choose to replace the text below"</option>
                    {protocol_options().into_iter().map(|(name, title)| view! { <option value=name>{title}</option> }).collect_view()}
                </select>
            </div>
            <TextAreaField form field="cluster.custom" label="Protocol, JSON" value=Signal::derive(move || form.draft.read().custom.clone()) set />
            <p class="hint"><ManualLink page="protocols.html" text="How to describe a protocol" /></p>
        </details>
    }
}

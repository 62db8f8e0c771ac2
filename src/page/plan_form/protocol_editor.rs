//! The editor for a protocol that the user defines.

use fwit_page_forms::protocol::{custom_protocol_json_from_built_in, protocol_options};
use leptos::prelude::*;

use super::field::TextAreaField;
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;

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

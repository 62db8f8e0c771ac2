//! The protocol of the nodes: a built-in one, or one that the user defines.

use fwit_page_forms::request_rows::parse_draft_protocol;
use leptos::prelude::*;

use super::field::TextAreaField;
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;
use fwit_page_forms::protocol::{
    custom_protocol_json_from_built_in, describe_protocol, protocol_options,
};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, built_in_protocol};

/// Selects the protocol, and shows which systems it was tested with.
#[component]
pub fn ProtocolPicker(form: PlanFormState) -> impl IntoView {
    let selected_protocol = Memo::new(move |_| form.draft.with(|d| d.protocol.clone()));

    view! {
        <div class="field field-wide">
            <label for="f-cluster-dialect">"Protocol"</label>
            <select
                id="f-cluster-dialect"
                prop:value=move || selected_protocol.get()
                on:change:target=move |event| form.select_protocol(&event.target().value())
            >
                {protocol_options()
                    .into_iter()
                    .map(|(name, title)| {
                        let selected = move || selected_protocol.get() == name;
                        view! {
                            <option value=name selected=selected>
                                {title}
                            </option>
                        }
                    })
                    .collect_view()}
            </select>
            <details class="hint">
                <summary>"Notes on this protocol"</summary>
                <p>{move || describe_protocol(&selected_protocol.get())}</p>
            </details>
        </div>

    }
}

/// An editor for a user-defined protocol, as JSON.
#[component]
pub fn ProtocolJsonEditor(form: PlanFormState) -> impl IntoView {
    // Opens if the rows can't show the protocol. Only the user closes it.
    let open = RwSignal::new(false);
    Effect::new(move |_| {
        if form.draft.with(parse_draft_protocol).is_none() {
            open.set(true);
        }
    });
    let value = Signal::derive(move || form.draft.with(|d| d.custom.clone()));
    view! {
        <details class="node-details custom-protocol" prop:open=move || open.get() on:toggle:target=move |event| open.set(event.target().open())>
            <summary>"Edit the protocol as JSON"</summary>
            <div class="field field-wide">
                <label for="f-custom-from">"Start from"</label>
                <select
                    id="f-custom-from"
                    on:change:target=move |event| {
                        if let Some(text) = custom_protocol_json_from_built_in(&event.target().value()) {
                            form.edit_draft(|d| {
                                d.custom = text;
                                d.adapt_to_new_protocol();
                            });
                        }
                        event.target().set_value("");
                    }
                >
                    <option value="">"choose to replace the text below"</option>
                    {BUILT_IN_PROTOCOLS
                        .iter()
                        .filter_map(|name| built_in_protocol(name))
                        .map(|protocol| {
                            view! {
                                <option value=protocol.name().to_string()>
                                    {protocol.source_file().title.clone()}
                                </option>
                            }
                        })
                        .collect_view()}
                </select>
            </div>

            <TextAreaField
                form
                field="cluster.custom"
                label="Protocol, JSON"
                value
                set=move |text: String| {
                    form.edit_draft(|d| {
                        d.custom = text;
                        d.sync_mix_with_protocol();
                    });
                }
                hint="Operations as requests, and rules for their responses."
            />
            <p class="hint">
                <ManualLink page="protocols.html" text="How to describe a protocol" />
            </p>
        </details>
    }
}

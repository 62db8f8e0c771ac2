//! The protocol of the nodes: a built-in one, or one that the user defines.

use leptos::prelude::*;

use super::field::TextAreaField;
use crate::browser::files::InputFile;
use crate::page::components::{FilePicker, ManualLink};
use crate::page::state::EngineClient;
use crate::page::state::PlanFormState;
use fwit_page_forms::protocol::{
    custom_protocol_json_from_built_in, describe_protocol, protocol_options,
};
use fwit_plan::json;
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, built_in_protocol};
use fwit_worker_protocol::ImportProtocol;

/// Selects the protocol, and shows which systems it was tested with.
#[component]
pub fn ProtocolPicker(form: PlanFormState) -> impl IntoView {
    let selected_protocol = Memo::new(move |_| form.draft.with(|d| d.protocol.clone()));
    let is_custom = Memo::new(move |_| selected_protocol.get() == CUSTOM_PROTOCOL);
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
            <p class="hint">{move || describe_protocol(&selected_protocol.get())}</p>
        </div>
        <Show when=move || is_custom.get()>
            <CustomProtocolEditor form />
        </Show>
    }
}

/// An editor for a user-defined protocol, as JSON.
#[component]
fn CustomProtocolEditor(form: PlanFormState) -> impl IntoView {
    let value = Signal::derive(move || form.draft.with(|d| d.custom.clone()));
    view! {
        <div class="custom-protocol">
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
            <ProtocolImportForm form />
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
                <ManualLink page="dialects.html" text="How to describe a protocol" />
            </p>
        </div>
    }
}

/// Creates a protocol from curl commands, a HAR file or an OpenAPI document.
#[component]
fn ProtocolImportForm(form: PlanFormState) -> impl IntoView {
    let text = RwSignal::new(String::new());
    let import_result = RwSignal::new(None::<Result<String, String>>);
    let engine = expect_context::<EngineClient>();
    let import_protocol = move |from: &str| {
        let request = ImportProtocol {
            draft_json: form.draft.with_untracked(json::to_compact_string),
            text: from.into(),
        };
        engine.send_request(request, move |reply| {
            import_result.try_set(Some(reply.and_then(|(draft, message)| {
                form.apply_edited_draft(
                    json::parse_json(draft.as_bytes()).map_err(|error| error.to_string())?,
                );
                text.try_set(String::new());
                Ok(message)
            })));
        });
    };
    let on_picked = move |files: Vec<InputFile>| {
        let Some(file) = files.into_iter().next() else { return };
        leptos::task::spawn_local(async move {
            match file.read_bytes().await {
                Ok(bytes) => import_protocol(&String::from_utf8_lossy(&bytes)),
                Err(read_error) => {
                    import_result.set(Some(Err(format!("{}: {read_error}", file.name))));
                }
            }
        });
    };
    view! {
        <details open class="node-lanes">
            <summary>"Make it from curl commands, a HAR file or an OpenAPI document"</summary>
            <div class="field field-wide">
                <label for="f-custom-import">"Paste it here"</label>
                <textarea
                    id="f-custom-import"
                    rows="5"
                    spellcheck="false"
                    placeholder="curl -X PUT https://node1.example/items/a -d 'text'"
                    prop:value=move || text.get()
                    on:input:target=move |event| text.set(event.target().value())
                ></textarea>
                <p class="hint">
                    "OpenAPI may be JSON or YAML. Developer tools save their network list as a HAR \
                     file. Write ${key} and ${value} where key and value belong."
                </p>
            </div>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    disabled=move || text.with(|t| t.trim().is_empty())
                    on:click=move |_| import_protocol(&text.get_untracked())
                >
                    "Create operations"
                </button>
                <FilePicker
                    label="Open a file"
                    accept=".har,.json,.yaml,.yml,.sh,.ps1,.bat,.md,.txt,application/json"
                    on_files=on_picked
                />
            </div>
            <div aria-live="polite">
                {move || {
                    import_result.get()
                        .map(|result| match result {
                            Ok(text) => view! { <p class="hint">{text}</p> }.into_any(),
                            Err(text) => view! { <p class="wrong">{text}</p> }.into_any(),
                        })
                }}
            </div>
        </details>
    }
}

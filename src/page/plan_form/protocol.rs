//! The protocol of the nodes: a built-in one, or one that the user defines.

use leptos::prelude::*;

use super::field::Area;
use crate::browser::files::Picked;
use crate::page::parts::{FilePicker, ManualLink};
use crate::page::state::Engine;
use crate::page::state::PlanForm;
use fwit_form::protocol::{about, starting_point, titles};
use fwit_messages::ImportProtocol;
use fwit_model::json;
use fwit_model::protocol::{BUILT_IN, CUSTOM, built_in};

/// Selects the protocol, and shows which systems it was tested with.
#[component]
pub fn ProtocolPicker(form: PlanForm) -> impl IntoView {
    let chosen = Memo::new(move |_| form.draft.with(|d| d.protocol.clone()));
    let is_custom = Memo::new(move |_| chosen.get() == CUSTOM);
    view! {
        <div class="field field-wide">
            <label for="f-cluster-dialect">"Protocol"</label>
            <select
                id="f-cluster-dialect"
                prop:value=move || chosen.get()
                on:change:target=move |event| form.speak(&event.target().value())
            >
                {titles()
                    .into_iter()
                    .map(|(name, title)| {
                        let selected = move || chosen.get() == name;
                        view! {
                            <option value=name selected=selected>
                                {title}
                            </option>
                        }
                    })
                    .collect_view()}
            </select>
            <p class="hint">{move || about(&chosen.get())}</p>
        </div>
        <Show when=move || is_custom.get()>
            <Custom form />
        </Show>
    }
}

/// The user's own protocol, as text.
#[component]
fn Custom(form: PlanForm) -> impl IntoView {
    let value = Signal::derive(move || form.draft.with(|d| d.custom.clone()));
    view! {
        <div class="custom-protocol">
            <div class="field field-wide">
                <label for="f-custom-from">"Start from"</label>
                <select
                    id="f-custom-from"
                    on:change:target=move |event| {
                        if let Some(text) = starting_point(&event.target().value()) {
                            form.edit(|d| {
                                d.custom = text;
                                d.take_protocol();
                            });
                        }
                        event.target().set_value("");
                    }
                >
                    <option value="">"choose to replace the text below"</option>
                    {BUILT_IN
                        .iter()
                        .filter_map(|name| built_in(name))
                        .map(|protocol| {
                            view! {
                                <option value=protocol.name().to_string()>
                                    {protocol.file().title.clone()}
                                </option>
                            }
                        })
                        .collect_view()}
                </select>
            </div>
            <Import form />
            <Area
                form
                field="cluster.custom"
                label="Protocol, JSON"
                value
                set=move |text: String| {
                    form.edit(|d| {
                        d.custom = text;
                        d.follow_protocol();
                    });
                }
                hint="Operations as requests, and rules for their answers."
            />
            <p class="hint">
                <ManualLink page="dialects.html" text="How to describe a protocol" />
            </p>
        </div>
    }
}

/// Creates a protocol from curl commands, a HAR file or an OpenAPI document.
#[component]
fn Import(form: PlanForm) -> impl IntoView {
    let text = RwSignal::new(String::new());
    let import_result = RwSignal::new(None::<Result<String, String>>);
    let engine = expect_context::<Engine>();
    let make = move |from: &str| {
        let question = ImportProtocol {
            draft_json: form.draft.with_untracked(json::write),
            text: from.into(),
        };
        engine.ask(question, move |reply| {
            import_result.try_set(Some(reply.and_then(|(draft, message)| {
                form.fill_draft(json::read(draft.as_bytes()).map_err(|error| error.to_string())?);
                text.try_set(String::new());
                Ok(message)
            })));
        });
    };
    let picked = move |files: Vec<Picked>| {
        let Some(file) = files.into_iter().next() else { return };
        leptos::task::spawn_local(async move {
            match file.read().await {
                Ok(bytes) => make(&String::from_utf8_lossy(&bytes)),
                Err(why) => import_result.set(Some(Err(format!("{}: {why}", file.name)))),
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
                    on:click=move |_| make(&text.get_untracked())
                >
                    "Create operations"
                </button>
                <FilePicker
                    label="Open a file"
                    accept=".har,.json,.yaml,.yml,.sh,.ps1,.bat,.md,.txt,application/json"
                    on_files=picked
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

//! Creates the requests of an HTTP API from curl commands, a HAR file or an OpenAPI document.

use fwit_plan::json;
use fwit_plan::protocol::MAX_OPERATIONS;
use fwit_plan::text_encoding::decode_text_file;
use fwit_request_import::OperationChoice;
use fwit_worker_protocol::{ImportProtocol, ListOperations};
use leptos::prelude::*;

use crate::browser::files::InputFile;
use crate::page::components::FilePicker;
use crate::page::state::{EngineClient, PlanFormState};

/// Maximum number of operations that the list shows at a time.
const MAX_SHOWN_CHOICES: usize = 300;

#[derive(Clone, Copy)]
struct ProtocolImporter {
    form: PlanFormState,
    engine: EngineClient,
    /// The OpenAPI document from which the user is choosing.
    document: StoredValue<String>,
    /// Its operations, and whether each is chosen.
    choices: RwSignal<Vec<(OperationChoice, bool)>>,
    /// The notes of the last import, or its error.
    result: RwSignal<Result<Vec<String>, String>>,
}

impl ProtocolImporter {
    /// Imports a text, or first lets the user choose from an OpenAPI document.
    fn open(self, text: String) {
        self.engine.send_request(ListOperations { text: text.clone() }, move |reply| match reply {
            Ok(Some(choices)) if !choices.is_empty() => {
                let fits =
                    choices.iter().filter(|choice| choice.risk.is_none()).count() <= MAX_OPERATIONS;
                let with_default = |choice: OperationChoice| {
                    let is_chosen = fits && choice.risk.is_none();
                    (choice, is_chosen)
                };
                self.document.try_set_value(text);
                self.choices.try_set(choices.into_iter().map(with_default).collect());
                self.result.try_set(Ok(Vec::new()));
            }
            _ => self.import(text, Vec::new()),
        });
    }

    fn import(self, text: String, only: Vec<String>) {
        let draft_json = self.form.draft.with_untracked(json::to_compact_string);
        self.engine.send_request(ImportProtocol { draft_json, text, only }, move |reply| {
            self.result.try_set(reply.and_then(|(draft, notes, credentials)| {
                self.form.apply_edited_draft(
                    json::parse_json(draft.as_bytes()).map_err(|error| error.to_string())?,
                );
                credentials.into_iter().for_each(|key| self.form.api_key.set(key));
                self.choices.try_set(Vec::new());
                Ok(notes)
            }));
        });
    }
}

#[component]
pub fn ProtocolImportForm(form: PlanFormState) -> impl IntoView {
    let text = RwSignal::new(String::new());
    let importer = ProtocolImporter {
        form,
        engine: expect_context(),
        document: StoredValue::default(),
        choices: RwSignal::default(),
        result: RwSignal::new(Ok(Vec::new())),
    };
    let on_picked = move |files: Vec<InputFile>| {
        let Some(file) = files.into_iter().next() else { return };
        leptos::task::spawn_local(async move {
            let bytes = file.read_bytes().await;
            match bytes.and_then(|bytes| {
                Ok(decode_text_file(&bytes).map_err(|error| error.to_string())?.into_owned())
            }) {
                Ok(text) => importer.open(text),
                Err(error) => drop(importer.result.try_set(Err(format!("{}: {error}", file.name)))),
            }
        });
    };
    let has_choices = Memo::new(move |_| !importer.choices.read().is_empty());
    view! {
        <div class="protocol-import">
            <div class="field field-wide">
                <label for="f-custom-import">"Paste a URL, curl commands, a HAR file or an OpenAPI document"</label>
                <textarea
                    id="f-custom-import"
                    rows="4"
                    spellcheck="false"
                    placeholder="TOKEN=$(curl https://api.example/login -d … | jq -r .token)\nID=$(curl https://api.example/items -H \"Authorization: Bearer $TOKEN\" -d … | jq -r .id)\ncurl https://api.example/items/$ID -H \"Authorization: Bearer $TOKEN\""
                    prop:value=move || text.get()
                    on:input:target=move |event| text.set(event.target().value())
                ></textarea>
            </div>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    disabled=move || text.with(|t| t.trim().is_empty())
                    on:click=move |_| importer.open(text.get_untracked())
                >
                    "Create operations"
                </button>
                <FilePicker
                    label="Open a file"
                    accept=".har,.json,.yaml,.yml,.sh,.ps1,.bat,.md,.txt,application/json"
                    on_files=on_picked
                />
                <span class="hint">"Nothing is run, and no secret enters the plan."</span>
            </div>
            <Show when=move || has_choices.get()>
                <OperationChooser importer />
            </Show>
            <div aria-live="polite" id="import-notes">
                {move || match importer.result.get() {
                    Ok(notes) => notes.into_iter().map(|note| view! { <p class="hint">{note}</p> }).collect_view().into_any(),
                    Err(text) => view! { <p class="wrong">{text}</p> }.into_any(),
                }}
            </div>
        </div>
    }
}

/// The operations of an OpenAPI document, each with a checkbox.
#[component]
fn OperationChooser(importer: ProtocolImporter) -> impl IntoView {
    let choices = importer.choices;
    let filter = RwSignal::new(String::new());
    let matching = Memo::new(move |_| {
        let (words, all) = (filter.read().to_lowercase(), choices.read());
        let matches = |choice: &OperationChoice| {
            let text = format!("{} {}", choice.label, choice.id).to_lowercase();
            words.split_whitespace().all(|word| text.contains(word))
        };
        all.iter()
            .enumerate()
            .filter(|(_, (choice, _))| matches(choice))
            .map(|(index, (choice, _))| (index, choice.clone()))
            .collect::<Vec<_>>()
    });
    let chosen = move || {
        choices
            .read()
            .iter()
            .filter(|(_, is_chosen)| *is_chosen)
            .map(|(choice, _)| choice.label.clone())
            .collect::<Vec<_>>()
    };
    let set_chosen = move |index: usize, is_chosen: bool| {
        choices.update(|all| all.get_mut(index).into_iter().for_each(|entry| entry.1 = is_chosen));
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
                    prop:checked=move || choices.read().get(index).is_some_and(|entry| entry.1)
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
                on:click=move |_| importer.import(importer.document.get_value(), chosen())
            >
                {move || format!("Use {} chosen", chosen().len())}
            </button>
        </fieldset>
    }
}

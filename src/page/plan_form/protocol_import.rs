//! Creates the requests of an HTTP API from curl commands, a HAR file or an OpenAPI document.

use fwit_plan::json;
use fwit_plan::protocol::MAX_OPERATIONS;
use fwit_plan::text_encoding::decode_text_file;
use fwit_request_import::OperationChoice;
use fwit_worker_protocol::{ImportProtocol, ListOperations};
use leptos::prelude::*;

use crate::browser::files::InputFile;
use crate::page::components::FilePicker;
use crate::page::state::{EngineClient, PastedText, PlanFormState};

/// Maximum number of operations that the list shows at a time.
const MAX_SHOWN_CHOICES: usize = 300;

#[derive(Clone, Copy)]
struct ProtocolImporter {
    form: PlanFormState,
    engine: EngineClient,
    /// The newest text. Replies about earlier ones are ignored.
    text: StoredValue<String>,
    /// The operations of an OpenAPI document, and whether each is chosen.
    choices: RwSignal<Vec<(OperationChoice, bool)>>,
    /// The notes of the last import, or its error.
    result: RwSignal<Result<Vec<String>, String>>,
}

impl ProtocolImporter {
    fn is_newest(self, text: &str) -> bool {
        self.text.try_with_value(|newest| newest == text).unwrap_or(false)
    }

    /// Imports a text, or first lets the user choose from an OpenAPI document.
    fn open(self, text: String) {
        self.text.set_value(text.clone());
        self.choices.set(Vec::new());
        if text.trim().is_empty() {
            self.result.set(Ok(Vec::new()));
            return self.form.pasted_text.set(PastedText::Applied);
        }
        self.form.pasted_text.set(PastedText::Importing);
        self.engine.send_request(ListOperations { text: text.clone() }, move |reply| match reply {
            _ if !self.is_newest(&text) => {}
            Ok(Some(choices)) if !choices.is_empty() => {
                let fits =
                    choices.iter().filter(|choice| choice.risk.is_none()).count() <= MAX_OPERATIONS;
                let with_default = |choice: OperationChoice| {
                    let is_chosen = fits && choice.risk.is_none();
                    (choice, is_chosen)
                };
                self.choices.set(choices.into_iter().map(with_default).collect());
                self.result.set(Ok(Vec::new()));
                self.form.pasted_text.set(PastedText::NeedsUser);
            }
            _ => self.import(Vec::new()),
        });
    }

    fn import(self, only: Vec<String>) {
        let (form, text, draft) =
            (self.form, self.text.get_value(), self.form.draft.get_untracked());
        let draft_json = json::to_compact_string(&draft);
        let request = ImportProtocol { draft_json, text: text.clone(), only: only.clone() };
        form.pasted_text.set(PastedText::Importing);
        self.engine.send_request(request, move |reply| {
            if !self.is_newest(&text) {
                return;
            }
            // The reply would undo an edit that was made in the meantime.
            if *form.draft.read_untracked() != draft {
                return self.import(only);
            }
            let result = reply.and_then(|(draft, notes, credentials)| {
                let draft =
                    json::parse_json(draft.as_bytes()).map_err(|error| error.to_string())?;
                // The address may be half typed.
                form.may_probe.set(false);
                form.api_key.set(credentials.unwrap_or_default());
                form.apply_edited_draft(draft);
                self.choices.set(Vec::new());
                Ok(notes)
            });
            form.pasted_text.set(if result.is_ok() {
                PastedText::Applied
            } else {
                PastedText::NeedsUser
            });
            self.result.set(result);
        });
    }
}

#[component]
pub fn ProtocolImportForm(form: PlanFormState) -> impl IntoView {
    on_cleanup(move || {
        form.pasted_text.try_set(PastedText::Applied);
    });
    let importer = ProtocolImporter {
        form,
        engine: expect_context(),
        text: StoredValue::default(),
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
                Ok(text) if !importer.text.is_disposed() => importer.open(text),
                Ok(_) => {}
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
                    on:input:target=move |event| importer.open(event.target().value())
                ></textarea>
            </div>
            <div class="row">
                <FilePicker
                    label="Open a file"
                    accept=".har,.json,.yaml,.yml,.sh,.ps1,.bat,.md,.txt,application/json"
                    on_files=on_picked
                />
                <span class="hint">"It replaces the servers, requests and credentials below."</span>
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
                on:click=move |_| importer.import(chosen())
            >
                {move || format!("Use {} chosen", chosen().len())}
            </button>
        </fieldset>
    }
}

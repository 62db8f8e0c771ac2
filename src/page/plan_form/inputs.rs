//! The form's inputs that a plan never contains: the API key and data files.

use fwit_page_forms::credentials::{
    Credentials, SINGLE_USER_FILE, SingleUser, accepts_single_user, describe_receivers, expects_key,
};
use fwit_plan::plan::{BaseUrl, DataFileEntry, PlanDraft, RowOrder};
use fwit_plan::protocol::{Login, LoginCredentials, Protocol};
use fwit_plan::secret::invalid_api_key_message;
use fwit_run_file::text_format::format_count_with_noun;
use leptos::prelude::*;

use crate::browser::files::InputFile;
use crate::page::components::FilePicker;
use crate::page::state::{EngineClient, PlanFormState, read_data_file};

#[derive(Clone, Copy, PartialEq)]
struct KeyLabels {
    label: &'static str,
    /// Says what the field takes.
    placeholder: &'static str,
}

fn describe_key(protocol: Option<&Protocol>) -> KeyLabels {
    let Some(credentials) = protocol.and_then(Protocol::login).map(Login::credentials) else {
        return KeyLabels { label: "API key", placeholder: protocol.map_or("", describe_api_key) };
    };
    let placeholder = match credentials {
        LoginCredentials::UserAndPassword => "user:password",
        LoginCredentials::UserPasswordAndSecret => "user:password:client_secret",
        LoginCredentials::Key => "the login's secret",
        LoginCredentials::None => "the login needs none",
    };
    KeyLabels { label: "Credentials", placeholder }
}

/// For a protocol without a login.
fn describe_api_key(protocol: &Protocol) -> &'static str {
    if protocol.signs_requests() {
        "ACCESS_KEY:SECRET"
    } else if protocol.has_optional_login() {
        "token or user:password"
    } else if protocol.source_file().auth.as_ref().is_some_and(|auth| auth.prefix == "Bearer ") {
        "sent as a Bearer token"
    } else {
        ""
    }
}

/// The key is entered for the origins of these plans.
#[component]
pub fn ApiKeyField(drafts: Signal<Vec<PlanDraft>>) -> impl IntoView {
    let credentials = expect_context::<PlanFormState>().credentials;
    let key = Memo::new(move |_| credentials.read().key_for(&drafts.read()).unwrap_or_default());
    let labels = Memo::new(move |_| {
        describe_key(drafts.read().first().and_then(PlanDraft::resolve_protocol).as_deref())
    });
    let problem = Memo::new(move |_| invalid_api_key_message(key.read().trim()));
    view! {
        <div class="field field-key" class:field-wrong=move || problem.read().is_some()>
            <label for="f-api-key">{move || labels.get().label}</label>
            <input
                type="password"
                id="f-api-key"
                autocomplete="off"
                placeholder=move || labels.get().placeholder
                aria-describedby="f-api-key-hint"
                aria-invalid=move || problem.read().is_some().to_string()
                prop:value=key
                on:input:target=move |event| credentials.set(Credentials::new(event.target().value(), &drafts.get_untracked()))
            />
            <p class="hint" id="f-api-key-hint">{move || format!("Kept in memory, never saved, and sent only to {}.", describe_receivers(&drafts.read()))}</p>
            <div class="problems" role="alert">
                {move || problem.get().map(|problem| view! { <p>{format!("It {problem}.")}</p> })}
            </div>
        </div>
    }
}

/// The methods track what they depend on.
#[derive(Clone, Copy)]
pub(super) struct KeyStatus {
    form: PlanFormState,
    /// Whether there is a key for the form's nodes.
    has_key: Memo<bool>,
}

impl KeyStatus {
    pub fn new(form: PlanFormState) -> KeyStatus {
        let has_key =
            Memo::new(move |_| form.credentials.read().key_for(&[form.draft.get()]).is_some());
        KeyStatus { form, has_key }
    }

    /// Whether the key was found in the text of the box.
    pub fn has_pasted_token(self) -> bool {
        self.has_key.get() && self.form.credentials.read().is_pasted
    }

    /// The field stays while it has a key, so that it does not vanish while the user types.
    pub fn needs_field(self, is_shown: bool) -> bool {
        let stays = is_shown && self.has_key.get() && !self.has_pasted_token();
        self.is_key_asked_for() || stays
    }

    /// By the protocol, or by a node's response to its probe.
    fn is_key_asked_for(self) -> bool {
        let draft = self.form.draft.read();
        let protocol_asks = expects_key(&draft) && !self.has_pasted_token();
        protocol_asks || self.form.node_statuses.read().asks_for_key(&draft)
    }
}

/// Asks for what an HTTP API needs from the user besides the credentials.
#[component]
pub fn HttpApiInputs(draft: RwSignal<PlanDraft>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let protocol = Memo::new(move |_| draft.with(PlanDraft::resolve_protocol));
    let file_names = move || {
        protocol
            .read()
            .iter()
            .flat_map(|protocol| protocol.data_file_names())
            .map(String::from)
            .collect::<Vec<_>>()
    };
    let unconfirmed_origin = Memo::new(move |_| {
        let origin = BaseUrl::parse(protocol.get()?.login()?.origin()?).ok()?.origin();
        Some(origin).filter(|origin| !engine.inputs.read().is_confirmed(origin))
    });
    let confirmation = move |origin: String| {
        view! {
            <p class="note note-warn">
                {format!("The login sends your credentials to {origin}. ")}
                <button type="button" class="button" on:click=move |_| engine.inputs.update(|inputs| inputs.confirm_origins(std::slice::from_ref(&origin)))>"Trust this origin"</button>
            </p>
        }
    };
    view! {
        {move || unconfirmed_origin.get().map(confirmation)}
        <For each=file_names key=String::clone let:name>
            <DataFileField draft name />
        </For>
    }
}

const ROW_ORDERS: [(RowOrder, &str); 4] = [
    (RowOrder::Sequential, "rows in order"),
    (RowOrder::Random, "rows at random"),
    (RowOrder::Zipfian, "first rows most often"),
    (RowOrder::PerClient, "one row per client"),
];

/// The field for one data file of an HTTP API.
#[component]
fn DataFileField(draft: RwSignal<PlanDraft>, name: String) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let name = StoredValue::new(name);
    let entry = Memo::new(move |_| {
        draft.read().file().data.get(&name.get_value()).cloned().unwrap_or_default()
    });
    let asks_for_user = Memo::new(move |_| {
        accepts_single_user(&draft.read(), &name.get_value())
            && !engine.inputs.read().has_file(&name.get_value(), &entry.read())
    });
    let error = RwSignal::new(None::<String>);
    let form = expect_context::<PlanFormState>();
    // A rerun's dialog has a draft of its own.
    let set_entry = move |name: &str, entry: DataFileEntry| {
        let change = |draft: &mut PlanDraft| draft.set(&format!("data.{name}"), entry);
        if draft == form.draft {
            form.edit("the data file", |it, _| change(it));
        } else {
            draft.update(change);
        }
    };
    let on_picked = move |files: Vec<InputFile>| {
        let Some(file) = files.into_iter().next() else { return };
        let name = name.get_value();
        let protocol_json =
            fwit_plan::json::to_compact_string(&draft.read_untracked().protocol_file());
        leptos::task::spawn_local(async move {
            let file = match read_data_file(&name, &file).await {
                Ok(file) => file,
                Err(message) => return drop(error.try_set(Some(message))),
            };
            engine.add_data_file(protocol_json, file, move |result| {
                error.try_set(result.as_ref().err().cloned());
                if let Ok(described) = result {
                    let order =
                        draft.try_with_untracked(|it| Some(it.file().data.get(&name)?.order));
                    set_entry(
                        &name,
                        DataFileEntry { order: order.flatten().unwrap_or_default(), ..described },
                    );
                }
            });
        });
    };
    let status = move || match entry.get() {
        _ if asks_for_user.get()
            && ["", SINGLE_USER_FILE].contains(&entry.read().file.as_str()) =>
        {
            "Optional: the columns name and password, with a row for each client.".into()
        }
        entry if entry.file.is_empty() => "No file is chosen.".into(),
        entry if !engine.inputs.read().has_file(&name.get_value(), &entry) => {
            format!("Choose {} again: files are not saved.", entry.file)
        }
        DataFileEntry { file, rows: 0, bytes, .. } => {
            format!("{file}, {}", format_count_with_noun(bytes, "byte"))
        }
        DataFileEntry { file, rows, .. } => {
            format!("{file}, {}", format_count_with_noun(rows, "row"))
        }
    };
    let set_order = move |label: String| {
        let order = ROW_ORDERS
            .into_iter()
            .find(|(_, other)| *other == label)
            .map(|(order, _)| order)
            .unwrap_or_default();
        set_entry(&name.get_value(), DataFileEntry { order, ..entry.get_untracked() });
    };
    view! {
        {move || asks_for_user.get().then(|| render_single_user(draft, engine))}
        <div class="row data-file" role="group" aria-label=format!("Data file {}", name.get_value())>
            <strong>"Data file " <code>{name.get_value()}</code></strong>
            <FilePicker label="Choose file" class="button" on_files=on_picked />
            <select aria-label="Order of the rows" hidden=move || asks_for_user.get() || entry.read().rows == 0 on:change:target=move |event| set_order(event.target().value())>
                {ROW_ORDERS.map(|(order, label)| view! { <option prop:selected=move || entry.read().order == order>{label}</option> })}
            </select>
            <span class="hint" aria-live="polite">{status}</span>
            <p class="wrong" role="alert">{error}</p>
        </div>
    }
}

fn render_single_user(draft: RwSignal<PlanDraft>, engine: EngineClient) -> AnyView {
    let field = move |id: &'static str,
                      label: &'static str,
                      kind: &'static str,
                      part: fn(&mut SingleUser) -> &mut Credentials| {
        let value = move || {
            part(&mut engine.inputs.read().user.clone()).key_for(&[draft.get()]).unwrap_or_default()
        };
        let set = move |text| {
            *part(&mut engine.inputs.write().user) =
                Credentials::new(text, &[draft.get_untracked()]);
        };
        view! { <label class="field">{label}<input type=kind id=id autocomplete="off" prop:value=value on:input:target=move |event| set(event.target().value()) /></label> }
    };
    view! {
        <div class="row single-user">
            {field("f-user", "User", "text", |user| &mut user.name)}
            {field("f-password", "Password", "password", |user| &mut user.password)}
            <p class="hint">{move || format!("All clients log in as this user. Kept in memory, and sent only to {}.", describe_receivers(&[draft.get()]))}</p>
        </div>
    }.into_any()
}

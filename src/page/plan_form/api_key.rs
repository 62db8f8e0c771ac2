//! The field for an API key or the credentials of a login.

use fwit_page_forms::credentials::Credentials;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::{Login, LoginCredentials, Protocol};
use fwit_plan::secret::invalid_api_key_message;
use leptos::prelude::*;

use crate::page::state::PlanFormState;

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
            <p class="hint" id="f-api-key-hint">"Kept in memory, never saved, and sent only to these hosts."</p>
            <div class="problems" role="alert">
                {move || problem.get().map(|problem| view! { <p>{format!("It {problem}.")}</p> })}
            </div>
        </div>
    }
}

//! The field for an API key or the credentials of a login.

use fwit_page_forms::credentials::Credentials;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::{Login, LoginCredentials, Protocol};
use fwit_plan::secret::invalid_api_key_message;
use leptos::prelude::*;

use crate::page::state::PlanFormState;

/// The field's label, and what it takes.
fn describe_key(protocol: Option<&Protocol>) -> (&'static str, &'static str) {
    match protocol.and_then(Protocol::login).map(Login::credentials) {
        Some(LoginCredentials::UserAndPassword) => ("Credentials", "user:password"),
        Some(LoginCredentials::UserPasswordAndSecret) => {
            ("Credentials", "user:password:client_secret")
        }
        Some(LoginCredentials::Key) => ("Credentials", "the login's secret"),
        Some(LoginCredentials::None) => ("Credentials", "the login needs none"),
        None if protocol.is_some_and(Protocol::signs_requests) => ("API key", "ACCESS_KEY:SECRET"),
        None if protocol.is_some_and(Protocol::has_optional_login) => {
            ("API key", "token or user:password")
        }
        None if protocol
            .and_then(|protocol| protocol.source_file().auth.as_ref())
            .is_some_and(|auth| auth.prefix == "Bearer ") =>
        {
            ("API key", "sent as a Bearer token")
        }
        None => ("API key", ""),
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
            <label for="f-api-key">{move || labels.get().0}</label>
            <input
                type="password"
                id="f-api-key"
                autocomplete="off"
                placeholder=move || labels.get().1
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

//! Rejects a login that would expose a secret, in a server's log or in a saved plan.

use serde_json::Value;

use super::compiler::ProtocolCompiler;
use super::file::RequestSpec;
use super::placeholder::{CLIENT_SECRET_PLACEHOLDER, PASSWORD_PLACEHOLDER};
use super::request::RequestTemplate;
use super::template_text::mentions_any_placeholder;
use crate::secret::is_credential_name;

/// Existing plans have literal values in fields whose names end like this. They get a warning.
const TOLERATED_SECRET_SUFFIXES: [&str; 2] = ["jwt", "assertion"];

impl ProtocolCompiler {
    pub(super) fn reject_exposed_secrets(&mut self, spec: &RequestSpec, request: &RequestTemplate) {
        let has_password_in_url = request.path.placeholders().iter().any(|(found, _)| {
            found.has_name(PASSWORD_PLACEHOLDER) || found.has_name(CLIENT_SECRET_PLACEHOLDER)
        });
        if has_password_in_url {
            let text = "a password is not allowed in a URL, because servers log it: send it in the \
                        body or a header";
            self.add_problem("login.request.path", text);
        }
        if let Some(name) = find_literal_secret(spec) {
            let text = format!(
                "“{name}” would be saved with the plan: write ${{password}}, ${{client_secret}} or \
                 ${{api_key}} in its place, and pass the secret in the Credentials field or with \
                 --key-env"
            );
            self.add_problem("login.request", text);
        }
    }
}

/// The name of a header or field that has a secret instead of a placeholder.
fn find_literal_secret(request: &RequestSpec) -> Option<&str> {
    let (name, _) = named_values(request).into_iter().find(|(name, value)| {
        let lower = name.to_ascii_lowercase();
        let is_tolerated = TOLERATED_SECRET_SUFFIXES.iter().any(|end| lower.ends_with(end));
        !is_tolerated
            && is_credential_name(name)
            && !value.is_empty()
            && !mentions_any_placeholder(value)
    })?;
    Some(name)
}

/// The names and values of a request's headers, parts, query parameters and body fields.
fn named_values(request: &RequestSpec) -> Vec<(&str, &str)> {
    let mut fields: Vec<(&str, &str)> = Vec::new();
    fields.extend(request.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    fields.extend(request.multipart.iter().map(|part| (part.name.as_str(), part.value.as_str())));
    fields.extend(form_fields(&request.path));

    // A text without a name, such as the whole body, may be a form.
    let mut pending: Vec<(&str, &Value)> = request.body.iter().map(|body| ("", body)).collect();
    while let Some((name, value)) = pending.pop() {
        match value {
            Value::String(text) if name.is_empty() => fields.extend(form_fields(text)),
            Value::String(text) => fields.push((name, text.as_str())),
            Value::Array(items) => pending.extend(items.iter().map(|item| (name, item))),
            Value::Object(members) => {
                pending.extend(members.iter().map(|(name, value)| (name.as_str(), value)));
            }
            _ => {}
        }
    }
    fields
}

fn form_fields(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split(['?', '&']).filter_map(|field| field.split_once('='))
}

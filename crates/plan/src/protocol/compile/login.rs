//! Compiles a protocol's login, and finds its secrets.

use fwit_quantities::sample::RequestOutcome;
use serde_json::Value;

use super::{ProtocolCompiler, RequestContext};
use crate::protocol::file::{CaptureSpec, LoginSpec, ProtocolFile, RequestSpec, ResponseRuleSpec};
use crate::protocol::login::Login;
use crate::protocol::login_headers::is_shared_with_login;
use crate::protocol::placeholder::{
    CLIENT_SECRET_PLACEHOLDER, PASSWORD_PLACEHOLDER, PlaceholderScope, RUN_PLACEHOLDER,
    TemplateVariable, USER_PLACEHOLDER,
};
use crate::protocol::request::RequestTemplate;
use crate::protocol::response_rules::ResponseRule;
use crate::protocol::template_text::mentions_any_placeholder;
use crate::secret::is_credential_name;

/// Existing plans have literal values in fields whose names end like this. They get a warning.
const TOLERATED_SECRET_SUFFIXES: [&str; 2] = ["jwt", "assertion"];

impl ProtocolCompiler {
    /// Compiles the login of a protocol.
    pub(super) fn compile_login(&mut self, spec: &LoginSpec, file: &ProtocolFile) -> Option<Login> {
        self.check_login_token(spec, file);
        let rules = self.compile_response_rules("login.answers", &spec.response_rules);
        let request = self.compile_login_request(spec, &rules)?;
        self.reject_key_placeholders("login.request", &request);
        self.reject_exposed_secrets(&spec.request, &request);

        let rejections = Vec::from_iter(spec.renew_on.iter().map(|rejection| ResponseRuleSpec {
            status: Some(rejection.status.clone()),
            when: rejection.when.clone(),
            class: RequestOutcome::Rejected.name().into(),
        }));
        let token_rejections = self.compile_response_rules("login.renew_on", &rejections);
        Some(Login { spec: spec.clone(), request, rules, token_rejections })
    }

    /// Checks where the token comes from, and that later requests can send it.
    fn check_login_token(&mut self, spec: &LoginSpec, file: &ProtocolFile) {
        if spec.token.is_none() && !file.keeps_cookies() {
            self.add_problem("login.token", r#"is missing: write where the response has it, such as {"pointer": "/token"}, or set "cookies": true"#);
        }
        let is_cookie_enough =
            file.keeps_cookies() && matches!(spec.token, None | Some(CaptureSpec::Cookie(_)));
        if file.auth.as_ref().is_none_or(|auth| auth.basic) && !is_cookie_enough {
            self.add_problem("auth", r#"a login needs the token's header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        if let Some(place) = &spec.token {
            self.check_capture_place("login.token", place);
        }
    }

    fn compile_login_request(
        &mut self,
        spec: &LoginSpec,
        rules: &[ResponseRule],
    ) -> Option<RequestTemplate> {
        let mut names =
            [USER_PLACEHOLDER, PASSWORD_PLACEHOLDER, CLIENT_SECRET_PLACEHOLDER, RUN_PLACEHOLDER]
                .map(String::from)
                .to_vec();
        names.extend_from_slice(self.setup_values.of_clients());
        let mut context = RequestContext {
            placeholders: PlaceholderScope { is_dynamic: true, has_repetitions: true, names },
            special_variable: Some(TemplateVariable::ApiKey),
            escapes_text_bodies: true,
            keeps_cookies: self.keeps_cookies_in_passes,
            ..self.context().clone()
        };
        context.shared_headers.retain(|_, value| is_shared_with_login(value));

        let tested_headers = Vec::from_iter(rules.iter().filter_map(ResponseRule::tested_header));
        let places = Vec::from_iter(spec.token.iter().chain(&tested_headers));
        self.with_context(context, |compiler| {
            compiler.compile_capturing_request("login.request", &spec.request, &places)
        })
    }

    /// Rejects a login that would expose a secret, in a server's log or in a saved plan.
    fn reject_exposed_secrets(&mut self, spec: &RequestSpec, request: &RequestTemplate) {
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

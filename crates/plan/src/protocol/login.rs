//! A protocol's login: its request, and the token and lifetime in its response.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, parse_decimal};
use serde_json::Value;

use super::capture::CaptureSource;
use super::exchange::{ProtocolRequest, ProtocolResponse};
use super::file::{CaptureSpec, LoginSpec};
use super::placeholder::{
    CLIENT_SECRET_PLACEHOLDER, DynamicValues, PASSWORD_PLACEHOLDER, Placeholder, RUN_PLACEHOLDER,
    TemplateVariable, USER_PLACEHOLDER,
};
use super::request::RequestTemplate;
use super::response_body::ResponseBody;
use super::response_rules::{ResponseRule, find_failing_rule};
use super::template::TemplateValues;

/// Where OAuth 2, Vault and Nacos have a token's lifetime in seconds.
const LIFETIME_POINTERS: [&str; 4] =
    ["/expires_in", "/expiresIn", "/auth/lease_duration", "/tokenTtl"];

#[derive(Clone, Debug, PartialEq)]
pub struct Login {
    pub(super) spec: LoginSpec,
    pub(super) request: RequestTemplate,
    pub(super) rules: Vec<ResponseRule>,
    pub(super) token_rejections: Vec<ResponseRule>,
}

/// What a login needs in the Credentials field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginCredentials {
    None,
    /// One secret, for `${api_key}`.
    Key,
    /// `user:password`.
    UserAndPassword,
    /// `user:password:secret`. Only the password may contain colons.
    UserPasswordAndSecret,
}

impl LoginCredentials {
    /// The values of the login's placeholders. `None` if the key has too few parts.
    pub fn split(self, key: &str) -> Option<Vec<(&'static str, &str)>> {
        let (pair, secret) = match self {
            LoginCredentials::None | LoginCredentials::Key => return Some(Vec::new()),
            LoginCredentials::UserAndPassword => (key, ""),
            LoginCredentials::UserPasswordAndSecret => key.rsplit_once(':')?,
        };
        let (user, password) = pair.split_once(':')?;
        Some(vec![
            (USER_PLACEHOLDER, user),
            (PASSWORD_PLACEHOLDER, password),
            (CLIENT_SECRET_PLACEHOLDER, secret),
        ])
    }
}

impl Login {
    /// The login server's address, if that is not a node.
    pub fn origin(&self) -> Option<&str> {
        self.spec.origin.as_deref()
    }

    /// Method and path, with placeholders instead of credentials.
    pub fn label(&self) -> String {
        self.spec.request.label()
    }

    /// `None` if the login only sets cookies.
    pub fn token_place(&self) -> Option<&CaptureSpec> {
        self.spec.token.as_ref()
    }

    /// The class that a rule of the login gives its response. The status 0 stands for a redirect
    /// that a browser hides.
    pub fn classify(&self, response: &ProtocolResponse) -> Option<RequestOutcome> {
        let body = &mut ResponseBody::of_response(response);
        self.rules.iter().find_map(|rule| rule.classify_possible_redirect(response.status, body))
    }

    /// The rule that makes an error of a response whose status shows none, as JSON.
    pub fn failing_rule(&self, response: &ProtocolResponse) -> Option<&str> {
        find_failing_rule(&self.rules, response)
    }

    /// Whether its request differs between clients, if these data files have a row for each.
    pub fn depends_on_client(&self, has_row_per_client: impl Fn(&str) -> bool) -> bool {
        let shared_names =
            [USER_PLACEHOLDER, PASSWORD_PLACEHOLDER, CLIENT_SECRET_PLACEHOLDER, RUN_PLACEHOLDER];
        self.request.placeholders().any(|(found, _)| match found {
            Placeholder::Column { file, .. } => has_row_per_client(file),
            Placeholder::Named(name) => !shared_names.contains(&name.as_str()),
            _ => false,
        })
    }

    /// Whether a response to another request means that a new token is needed.
    pub fn is_token_rejection(&self, response: &ProtocolResponse) -> bool {
        let body = &mut ResponseBody::of_response(response);
        response.status == 401
            || self
                .token_rejections
                .iter()
                .any(|rule| rule.classify(response.status, body).is_some())
    }

    pub fn credentials(&self) -> LoginCredentials {
        let uses = |name: &str| self.request.placeholders().any(|(found, _)| found.has_name(name));
        if uses(CLIENT_SECRET_PLACEHOLDER) {
            LoginCredentials::UserPasswordAndSecret
        } else if uses(USER_PLACEHOLDER) || uses(PASSWORD_PLACEHOLDER) {
            LoginCredentials::UserAndPassword
        } else if self.request.uses_variable(TemplateVariable::ApiKey) {
            LoginCredentials::Key
        } else {
            LoginCredentials::None
        }
    }

    /// `dynamic` provides the user name and the password.
    pub fn build_request(&self, api_key: &str, dynamic: &dyn DynamicValues) -> ProtocolRequest<'_> {
        let values =
            TemplateValues { api_key, dynamic: Some(dynamic), ..TemplateValues::default() };
        ProtocolRequest { safe: true, ..self.request.render(&values) }
    }

    /// The token of a successful response, and its lifetime if that is known. The token is empty if
    /// the login only sets cookies.
    pub fn read_token(
        &self,
        text: Option<&str>,
        headers: &[(String, String)],
        unix_time_ms: i64,
    ) -> Result<(String, Option<Micros>), String> {
        let mut response = CaptureSource::new(text, headers);
        let Some(place) = &self.spec.token else {
            let lifetime_s = self.spec.lifetime_s.filter(|seconds| *seconds > 0);
            return Ok((
                String::new(),
                lifetime_s.map(|seconds| Micros::from_secs(seconds.into())),
            ));
        };
        let token = response.capture_value(place, "token")?;
        let token = token.strip_prefix("Bearer ").unwrap_or(&token).to_string();
        if token.starts_with(['{', '[']) || !token.chars().all(|c| c == ' ' || c.is_ascii_graphic())
        {
            return Err(format!("the value at {place} is not a token that fits into a header"));
        }
        let stated = |pointer: &&str| {
            parse_decimal(
                &response.capture_value(&CaptureSpec::Pointer((*pointer).into()), "").ok()?,
            )
        };
        let seconds = self
            .spec
            .lifetime_s
            .map(f64::from)
            .or_else(|| LIFETIME_POINTERS.iter().find_map(stated))
            .or_else(|| jwt_lifetime_s(&token, unix_time_ms));
        Ok((token, seconds.filter(|s| (1.0..1e9).contains(s)).map(Micros::from_secs)))
    }
}

/// The time from `iat` to `exp` of a JSON Web Token. Without `iat`, this machine's clock is used.
fn jwt_lifetime_s(token: &str, unix_time_ms: i64) -> Option<f64> {
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = crate::json::parse_json(&claims).ok()?;
    let issued = claims.get("iat").and_then(Value::as_f64).unwrap_or(unix_time_ms as f64 / 1e3);
    Some(claims.get("exp")?.as_f64()? - issued)
}

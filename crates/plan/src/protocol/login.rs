//! A protocol's login: its request, and the token and lifetime in its response.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, parse_decimal};
use serde_json::Value;

use super::capture::CaptureSource;
use super::encoding::PlaceholderEncoding;
use super::file::{AuthSpec, CaptureSpec, LoginSpec, TokenRejectionSpec};
use super::placeholder::{
    CLIENT_SECRET_PLACEHOLDER, DynamicValues, PASSWORD_PLACEHOLDER, Placeholder, RUN_PLACEHOLDER,
    TemplateVariable, USER_PLACEHOLDER,
};
use super::request::{ProtocolRequest, ProtocolResponse, RequestTemplate};
use super::response_rules::{ResponseBody, ResponseRule, find_failing_rule};
use super::template::{TemplateValues, TextTemplate};
use super::{CUSTOM_PROTOCOL, Operation, Protocol};
use crate::secret::{LiteralSecret, describe_missing_secrets, redact_plan_secrets};

/// Where OAuth 2, Vault and Nacos have a token's lifetime in seconds.
const LIFETIME_POINTERS: [&str; 4] =
    ["/expires_in", "/expiresIn", "/auth/lease_duration", "/tokenTtl"];

const TOKEN_HEADER: &str = "X-Vault-Token";
/// Where the response to a login has the token.
const TOKEN_POINTER: &str = "/auth/client_token";
/// Precedes the key in those paths of KV 2 that address its newest version.
const VERSIONED_DATA_SEGMENT: &str = "/data/";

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
    /// What the login needs, if the key is not that.
    pub fn describe_missing(self, key: Option<&str>) -> Option<&'static str> {
        let needed = match self {
            LoginCredentials::None => return None,
            LoginCredentials::Key => "a secret",
            LoginCredentials::UserAndPassword => "credentials in the form user:password",
            LoginCredentials::UserPasswordAndSecret => {
                "credentials in the form user:password:client_secret"
            }
        };
        key.and_then(|key| self.split(key)).is_none().then_some(needed)
    }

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
    pub(crate) fn depends_on_client(&self, has_row_per_client: impl Fn(&str) -> bool) -> bool {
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

impl Protocol {
    /// The login, unless it is optional.
    pub fn login(&self) -> Option<&Login> {
        self.login_for_key(None)
    }

    /// The login that a run with this key sends.
    pub fn login_for_key(&self, key: Option<&str>) -> Option<&Login> {
        let is_sent = || !self.has_optional_login() || key.is_some_and(|key| key.contains(':'));
        self.login.as_ref().filter(|_| is_sent())
    }

    pub fn has_optional_login(&self) -> bool {
        self.file.login.as_ref().is_some_and(|login| login.optional)
    }

    /// Whether the key is used for AWS Signature Version 4.
    pub fn signs_requests(&self) -> bool {
        self.file.auth.as_ref().is_some_and(|auth| auth.sigv4)
    }

    /// Name and value of the header with the API key. `None` if the protocol has none, or
    /// if the key is only for its login or for signatures.
    pub fn auth_header(&self, api_key: &str) -> Option<(&str, String)> {
        self.token_header(api_key)
            .filter(|_| self.login_for_key(Some(api_key)).is_none() && !self.signs_requests())
    }

    /// Name and value of the header with a login's token, or with an API key.
    pub fn token_header(&self, api_key: &str) -> Option<(&str, String)> {
        let AuthSpec { header, prefix, basic, .. } = self.file.auth.as_ref()?;
        let value = if *basic {
            let credentials =
                TextTemplate::parse("Basic ${api_key|base64}", PlaceholderEncoding::Raw);
            credentials
                .ok()?
                .render(&TemplateValues { api_key, ..TemplateValues::default() })
                .into_owned()
        } else {
            format!("{prefix}{api_key}")
        };
        Some((header, value))
    }

    /// Whether its operations themselves have a cookie or another credential.
    pub fn has_credentials_in_requests(&self) -> bool {
        let mut names = self.headers_of_operations().map(|(name, _)| name);
        names.any(|name| crate::secret::is_secret_header(name))
            || !self.literal_secrets().is_empty()
    }

    /// The credentials that are written into its requests.
    pub fn literal_secrets(&self) -> Vec<LiteralSecret> {
        if self.name != CUSTOM_PROTOCOL {
            return Vec::new();
        }
        let text = crate::json::to_compact_string(&self.file);
        redact_plan_secrets(&mut crate::json::parse_json(text.as_bytes()).unwrap_or_default())
    }

    /// Why no request may be sent: the protocol is from a result or a link, and has masks.
    pub fn describe_missing_secrets(&self) -> Option<String> {
        (self.name == CUSTOM_PROTOCOL).then(|| describe_missing_secrets(&self.file))?
    }

    /// Whether a delete only hides the newest version of its key, as in Vault's KV 2.
    pub fn delete_keeps_versions(&self, delete: &Operation) -> bool {
        let is_vault = self
            .file
            .auth
            .as_ref()
            .is_some_and(|auth| auth.header.eq_ignore_ascii_case(TOKEN_HEADER));
        let mut specs = self.file.operations.iter();
        is_vault
            && specs.any(|spec| {
                spec.name == delete.name && spec.request.path.contains(VERSIONED_DATA_SEGMENT)
            })
    }
}

/// The response to an expired token, if `token` shows that a login is Vault's. It is not 401.
pub(super) fn vault_token_rejection(token: &CaptureSpec) -> Option<TokenRejectionSpec> {
    let is_vault = matches!(token, CaptureSpec::Pointer(pointer) if pointer == TOKEN_POINTER);
    is_vault.then(|| TokenRejectionSpec { status: "403".into(), when: None })
}

//! How the requests of a protocol get their credentials.

use super::encoding::PlaceholderEncoding;
use super::file::AuthSpec;
use super::login::Login;
use super::template::{TemplateValues, TextTemplate};
use super::{CUSTOM_PROTOCOL, Protocol};
use crate::secret::{LiteralSecret, redact_plan_secrets};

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
        names.any(|name| crate::secret::is_secret_name(name) || name.eq_ignore_ascii_case("cookie"))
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
}

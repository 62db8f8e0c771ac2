//! Chooses the header that carries the API key. Values of secrets never enter a protocol.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::protocol::encode_query_value;
use fwit_plan::protocol::file::AuthSpec;
use fwit_plan::secret::{AUTH_SCHEMES, is_csrf_name, is_literal_secret};

use super::{ImportedRequest, VARIABLE_START};
use crate::notes::{NoteKind, Notes};

/// The headers with secrets, and the number of requests that send each.
#[derive(Debug, Default)]
pub(super) struct AuthHeaderCounts(Vec<(AuthSpec, usize)>);

impl AuthHeaderCounts {
    /// Adds the secrets of one request. A request has one API key: `Authorization`, if there is
    /// one.
    pub(super) fn add_request_headers(&mut self, found: &[AuthSpec], notes: &mut Notes) {
        let is_first = |auth: &&AuthSpec| auth.header.eq_ignore_ascii_case("authorization");
        let Some(key) = found.iter().find(is_first).or(found.first()).cloned() else { return };
        for other in found.iter().filter(|other| other.header != key.header) {
            notes.push(dropped_header_note(other, &key));
        }
        if found.iter().filter(|other| other.header == key.header).count() > 1 {
            notes.push(format!("{} is given twice: fwit sends one API key.", key.header));
        }
        match self.0.iter_mut().find(|(known, _)| *known == key) {
            Some((_, count)) => *count += 1,
            None => self.0.push((key, 1)),
        }
    }

    /// The header that most requests send.
    pub(super) fn into_most_common(self, notes: &mut Notes) -> Option<AuthSpec> {
        let rank = |(auth, count): &(AuthSpec, usize)| {
            (*count, auth.header.eq_ignore_ascii_case("authorization"))
        };
        let best_rank = self.0.iter().map(rank).max()?;
        let key = self.0.iter().find(|entry| rank(entry) == best_rank)?.0.clone();
        let hint = if key.basic { " (user:password)" } else { "" };
        let note = format!("Type the API key{hint}: it is sent in {}.", key.header);
        notes.add_front(NoteKind::AsksForCredentials, note);
        for (other, _) in self.0.iter().filter(|(other, _)| other.header != key.header) {
            notes.push(dropped_header_note(other, &key));
        }
        Some(key)
    }
}

fn dropped_header_note(dropped: &AuthSpec, retained: &AuthSpec) -> String {
    format!("{} was left out: fwit sends one API key, in {}.", dropped.header, retained.header)
}

/// The API key or `user:password` that the source contained, for the form's Credentials field.
#[derive(Clone, PartialEq, Eq)]
pub struct ImportedCredentials(pub String);

impl std::fmt::Debug for ImportedCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ImportedCredentials")
    }
}

impl ImportedCredentials {
    /// `None` for a variable or a placeholder.
    pub(super) fn new(text: &str) -> Option<ImportedCredentials> {
        let is_literal = !text.is_empty()
            && !text.contains("${")
            && !text.contains(['…', '•', '<', VARIABLE_START]);
        is_literal.then(|| ImportedCredentials(text.into()))
    }

    /// From the header that `auth` describes.
    pub(super) fn from_headers(
        headers: &[(String, String)],
        auth: &AuthSpec,
    ) -> Option<ImportedCredentials> {
        let (_, value) =
            headers.iter().find(|(name, value)| auth_spec_from_header(name, value) == *auth)?;
        if !auth.basic {
            return Self::new(value.trim().strip_prefix(&auth.prefix)?.trim());
        }
        let encoded = value.split_whitespace().nth(1)?;
        let decoded = String::from_utf8(BASE64.decode(encoded).ok()?).ok()?;
        Self::new(&decoded)
    }
}

/// The header's value for `user:password`, or a stand-in if a variable or a prompt supplies a part.
pub(super) fn basic_authorization(credentials: &str) -> String {
    match credentials.contains(':') && !credentials.contains(VARIABLE_START) {
        true => format!("Basic {}", BASE64.encode(credentials)),
        false => "Basic …".into(),
    }
}

/// How a header sends its secret.
pub fn auth_spec_from_header(name: &str, value: &str) -> AuthSpec {
    let name = name.trim();
    // A variable after the scheme has already been removed. The first word of a key must not be
    // mistaken for a scheme and kept.
    let is_scheme =
        |scheme: &str| scheme.len() < 20 && scheme.bytes().all(|b| b.is_ascii_alphabetic());
    let scheme = value.split_whitespace().next().filter(|scheme| {
        AUTH_SCHEMES.contains(&scheme.to_ascii_lowercase().as_str())
            || name.eq_ignore_ascii_case("authorization")
                && value.trim().contains(' ')
                && is_scheme(scheme)
    });
    let basic = scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case("basic"));
    let prefix = scheme.filter(|_| !basic).map(|scheme| format!("{scheme} ")).unwrap_or_default();
    AuthSpec { header: name.into(), prefix, basic, sigv4: false }
}

/// Removes the secrets of all requests' headers from the paths, bodies and other headers, whatever
/// their fields are called.
pub(super) fn remove_header_secrets_elsewhere(requests: &mut [ImportedRequest], notes: &mut Notes) {
    /// A shorter key, such as `test`, also occurs by chance.
    const MIN_SECRET_BYTES: usize = 12;
    /// Bounds the time for a recording in which each request has its own signature.
    const MAX_SECRETS: usize = 100;
    let mut secrets = BTreeMap::new();
    let headers = requests.iter().flat_map(|raw| {
        raw.headers.iter().filter(|(name, _)| !(raw.has_cookies && is_csrf_name(name)))
    });
    for (name, value) in headers {
        let secret = value.split_whitespace().last().unwrap_or_default();
        if secret.len() >= MIN_SECRET_BYTES
            && secrets.len() < MAX_SECRETS
            && is_literal_secret(name, secret)
        {
            secrets.extend(
                [secret.to_string(), encode_query_value(secret)].map(|form| (form, name.clone())),
            );
        }
    }
    for raw in requests {
        let headers =
            raw.headers.iter_mut().filter(|(name, value)| !is_literal_secret(name, value));
        for text in headers.map(|(_, value)| value).chain([&mut raw.path]).chain(&mut raw.body) {
            for (secret, name) in &secrets {
                if text.contains(secret) {
                    *text = text.replace(secret, "left-out");
                    notes.push(format!("The value of {name} also occurs elsewhere in the requests. It became “left-out”."));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_json_web_token_is_a_secret_in_any_field() {
        let command = r#"curl 'a:1/b?r=eyJhb.eyJzd.c2ln' --json '{"refresh":"eyJhb.eyJzd.c2ln"}'"#;
        assert!(!format!("{:?}", crate::import_protocol(command).unwrap()).contains("eyJ"));
    }

    #[test]
    fn secrets_are_removed_from_fields_with_any_name() {
        let command = r#"curl 'http://a/b;jsessionid=SECRET1?t=SECRET2-12345' -H 'Authorization: Bearer SECRET2-12345' --json '["SECRET2-12345","pg://u:SECRET3@h/x"]'"#;
        let text = format!("{:?}", crate::import_protocol(command).unwrap());
        assert!(!text.to_uppercase().contains("SECRET") && text.contains("pg://u:@h/x"), "{text}");
    }
}

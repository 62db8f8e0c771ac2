//! Chooses the header that carries the API key. Values of secrets are never kept.

use super::ImportedRequest;
use crate::protocol::encode_query_value;
use crate::protocol::file::AuthSpec;
use crate::secret::is_literal_secret;
use std::collections::BTreeMap;

/// Authentication schemes that precede the key, in `Authorization` and in other headers.
const AUTH_SCHEMES: [&str; 6] = ["basic", "bearer", "token", "apikey", "jwt", "key"];

/// The headers with secrets, and the number of requests that send each.
#[derive(Debug, Default)]
pub(super) struct AuthHeaderCounts(Vec<(AuthSpec, usize)>);

impl AuthHeaderCounts {
    /// Adds the secrets of one request. A request has one API key: `Authorization`, if there is
    /// one.
    pub(super) fn add_request_headers(&mut self, found: &[AuthSpec], notes: &mut Vec<String>) {
        let is_first = |auth: &&AuthSpec| auth.header.eq_ignore_ascii_case("authorization");
        let Some(key) = found.iter().find(is_first).or(found.first()).cloned() else { return };
        for other in found.iter().filter(|other| other.header != key.header) {
            notes.push(dropped_header_note(other, &key));
        }
        match self.0.iter_mut().find(|(known, _)| *known == key) {
            Some((_, count)) => *count += 1,
            None => self.0.push((key, 1)),
        }
    }

    /// The header that most requests send.
    pub(super) fn into_most_common(self, notes: &mut Vec<String>) -> Option<AuthSpec> {
        let rank = |(auth, count): &(AuthSpec, usize)| {
            (*count, auth.header.eq_ignore_ascii_case("authorization"))
        };
        let best_rank = self.0.iter().map(rank).max()?;
        let key = self.0.iter().find(|entry| rank(entry) == best_rank)?.0.clone();
        let hint = if key.basic { " (user:password)" } else { "" };
        let note = format!("Type the API key{hint}: it is sent in {}.", key.header);
        notes.insert(0, note);
        for (other, _) in self.0.iter().filter(|(other, _)| other.header != key.header) {
            notes.push(dropped_header_note(other, &key));
        }
        Some(key)
    }
}

fn dropped_header_note(dropped: &AuthSpec, retained: &AuthSpec) -> String {
    format!("{} was left out: fwit sends one API key, in {}.", dropped.header, retained.header)
}

/// How a header sends its secret.
pub(super) fn auth_spec_from_header(name: &str, value: &str) -> AuthSpec {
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
pub(super) fn remove_header_secrets_elsewhere(
    requests: &mut [ImportedRequest],
    notes: &mut Vec<String>,
) {
    /// A shorter key, such as `test`, also occurs by chance.
    const MIN_SECRET_BYTES: usize = 12;
    /// Bounds the time for a recording in which each request has its own signature.
    const MAX_SECRETS: usize = 100;
    let mut secrets = BTreeMap::new();
    for (name, value) in requests.iter().flat_map(|raw| &raw.headers) {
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
    fn secrets_are_removed_from_fields_with_any_name() {
        let command = r#"curl 'http://a/b;jsessionid=SECRET1?t=SECRET2-12345' -H 'Authorization: Bearer SECRET2-12345' --json '["SECRET2-12345","pg://u:SECRET3@h/x"]'"#;
        let text = format!("{:?}", crate::protocol::import::import_protocol(command).unwrap());
        assert!(!text.to_uppercase().contains("SECRET") && text.contains("pg://u:@h/x"), "{text}");
    }
}

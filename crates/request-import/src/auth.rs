//! Chooses the header that carries the API key. Values of secrets never enter a protocol.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::data::COOKIE;
use fwit_plan::protocol::file::AuthSpec;
use fwit_plan::secret::AUTH_SCHEMES;

use crate::notes::{NoteKind, Notes};
use crate::variable_markers::VARIABLE_START;

/// The headers with secrets, and the number of requests that send each.
#[derive(Debug, Default)]
pub(crate) struct AuthHeaderCounts(Vec<(AuthSpec, usize)>);

impl AuthHeaderCounts {
    /// Adds the secrets of one request. A request has one API key: `Authorization`, if there is
    /// one.
    pub(super) fn add_request_headers(&mut self, found: &[AuthSpec], notes: &mut Notes) {
        let is_first = |auth: &&AuthSpec| auth.header.eq_ignore_ascii_case("authorization");
        let Some(key) = found.iter().find(is_first).or(found.first()).cloned() else { return };
        for other in found.iter().filter(|other| is_dropped(other, &key)) {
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

    /// The header that most requests send. Cookies are the key only if there is no other.
    pub(super) fn into_most_common(self, notes: &mut Notes) -> Option<AuthSpec> {
        let rank = |(auth, count): &(AuthSpec, usize)| {
            (*auth != cookie_auth(), *count, auth.header.eq_ignore_ascii_case("authorization"))
        };
        let best_rank = self.0.iter().map(rank).max()?;
        let key = self.0.iter().find(|entry| rank(entry) == best_rank)?.0.clone();
        let hint = if key.basic { " (user:password)" } else { "" };
        let note = format!("Type the API key{hint}: it is sent in {}.", key.header);
        notes.push_front(NoteKind::AsksForCredentials, note);
        for (other, _) in self.0.iter().filter(|(other, _)| is_dropped(other, &key)) {
            notes.push(dropped_header_note(other, &key));
        }
        Some(key)
    }
}

/// Pasted cookies as the API key.
pub(crate) fn cookie_auth() -> AuthSpec {
    AuthSpec { header: COOKIE.into(), prefix: String::new(), basic: false, sigv4: false }
}

/// Pasted cookies are sent beside any other key.
fn is_dropped(secret: &AuthSpec, key: &AuthSpec) -> bool {
    secret.header != key.header && *secret != cookie_auth()
}

fn dropped_header_note(dropped: &AuthSpec, retained: &AuthSpec) -> String {
    format!("{} was left out: fwit sends one API key, in {}.", dropped.header, retained.header)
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

/// The value of the header that sends the run's API key as `auth` describes.
pub(crate) fn api_key_template(auth: &AuthSpec) -> String {
    if auth.basic {
        "Basic ${api_key|base64}".into()
    } else {
        format!("{}${{api_key}}", auth.prefix)
    }
}

/// The header's value for `user:password`, or a stand-in if a variable or a prompt supplies a part.
pub(crate) fn basic_authorization(credentials: &str) -> String {
    match credentials.contains(':') && !credentials.contains(VARIABLE_START) {
        true => format!("Basic {}", BASE64.encode(credentials)),
        false => "Basic …".into(),
    }
}

//! Finds the credentials in imported requests, and keeps them apart from the protocol.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::data::COOKIE;
use fwit_plan::protocol::encode_query_value;
use fwit_plan::protocol::file::{AuthSpec, ProtocolFile};
use fwit_plan::secret::{is_csrf_name, is_literal_secret, is_secret_header};

use crate::fields::{auth_spec_from_header, list_query_and_body_fields};
use crate::imported_request::ImportedRequest;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{Placeholders, VARIABLE_START};

/// The API key or `user:password` that the source contained, for the form's Credentials field. It
/// is kept apart from the protocol.
#[derive(Clone, PartialEq, Eq)]
pub struct ImportedCredentials(pub String);

impl std::fmt::Debug for ImportedCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ImportedCredentials")
    }
}

impl ImportedCredentials {
    /// `None` for a variable or a placeholder.
    pub(crate) fn new(text: &str) -> Option<ImportedCredentials> {
        let is_literal = !text.is_empty()
            && !text.has_placeholder()
            && !text.contains(['…', '•', '<', VARIABLE_START]);
        is_literal.then(|| ImportedCredentials(text.into()))
    }

    /// From the header that `auth` describes.
    pub(crate) fn from_headers(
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

/// Chooses the header that carries the API key. Values of secrets never enter a protocol.
///
/// The headers with secrets, and the number of requests that send each.
#[derive(Debug, Default)]
pub(crate) struct AuthHeaderCounts(Vec<(AuthSpec, usize)>);

impl AuthHeaderCounts {
    /// Adds the secrets of one request. A request has one API key: `Authorization`, if there is
    /// one.
    pub(crate) fn add_request_headers(&mut self, found: &[AuthSpec], notes: &mut Notes) {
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
    pub(crate) fn into_most_common(self, notes: &mut Notes) -> Option<AuthSpec> {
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

/// Whether the imported requests may have cookies, which only the native engine can send. They are
/// the credentials of a native run, so they never enter a protocol.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PastedCookies {
    #[default]
    LeftOut,
    Kept,
}

/// The pasted `cookies`, if the protocol sends its key in another header and has no cookie jars.
pub(crate) fn cookies_beside_key(
    file: &ProtocolFile,
    cookies: Option<ImportedCredentials>,
    notes: &mut Notes,
) -> Option<ImportedCredentials> {
    let key_header = &file.auth.as_ref()?.header;
    if cookies.is_none() || file.keeps_cookies() || key_header.eq_ignore_ascii_case(COOKIE) {
        return None;
    }
    notes.push(format!(
        "The native engine sends the cookies beside {key_header}. Paste them again after a reload."
    ));
    cookies
}

/// Replaces each request's cookies by [`ImportedRequest::has_cookies`]. Returns those of the last
/// request, because a recording may begin before the login.
pub(crate) fn take_cookies(requests: &mut [ImportedRequest]) -> Option<ImportedCredentials> {
    let mut credentials = None;
    for request in requests {
        let cookies =
            request.headers.extract_if(.., |(name, _)| name.trim().eq_ignore_ascii_case(COOKIE));
        let cookies = Vec::from_iter(cookies.map(|(_, value)| value.trim().to_owned()));
        request.has_cookies = !cookies.is_empty();
        credentials = ImportedCredentials::new(&cookies.join("; ")).or(credentials);
    }
    credentials
}

/// Removes the secrets of all requests' headers from the paths, bodies and other headers, whatever
/// their fields are called, and those of queries and bodies from all headers.
pub(crate) fn remove_header_secrets_elsewhere(requests: &mut [ImportedRequest], notes: &mut Notes) {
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
    let fields = requests.iter().flat_map(list_query_and_body_fields).filter(|(name, value)| {
        value.len() >= MIN_SECRET_BYTES && is_literal_secret(name, value) && !is_csrf_name(name)
    });
    let fields = BTreeMap::from_iter(fields.map(|(name, value)| (value, name)));
    for raw in requests {
        for (secret, name) in fields.iter().take(MAX_SECRETS) {
            for form in [secret.clone(), encode_query_value(secret)] {
                let headers = raw.headers.iter_mut();
                let has_copy = |(header, value): &&mut (String, String)| {
                    value.contains(&form) && !is_secret_header(header)
                };
                for (header, value) in headers.filter(has_copy) {
                    *value = value.replace(&form, "");
                    notes.push(format!(
                        "The value of {name} was left out of the header {header} too."
                    ));
                }
            }
        }
        let headers =
            raw.headers.iter_mut().filter(|(name, value)| !is_literal_secret(name, value));
        for text in headers.map(|(_, value)| value).chain([&mut raw.path]).chain(&mut raw.body) {
            for (secret, name) in &secrets {
                if text.contains(secret) {
                    *text = text.replace(secret, "left-out");
                    raw.evidence
                        .missing_part
                        .get_or_insert_with(|| format!("a copy of the value of {name}"));
                    notes.push(format!("The value of {name} also occurs elsewhere in the requests. It became “left-out”."));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{ImportOptions, ImportedProtocol};

    fn import_requests(text: &str, cookies: PastedCookies) -> Result<ImportedProtocol, String> {
        crate::import_requests(text, &ImportOptions { cookies, ..ImportOptions::default() })
    }

    #[test]
    fn cookies_become_the_credentials_and_their_csrf_token_stays() {
        let token = "0123456789abcdefXYZ";
        let text = format!(
            "curl a:1/admin/ -H 'Cookie: theme=dark'\n\
             curl a:1/admin/add -b 'shop=SECRET1; seen=12:30; csrftoken={token}' -b id=SECRET2 \
             -H 'X-CSRFToken: {token}' -d 'csrfmiddlewaretoken={token}&name=a'"
        );
        let imported = import_requests(&text, PastedCookies::Kept).unwrap();
        let cookies = format!("shop=SECRET1; seen=12:30; csrftoken={token}; id=SECRET2");
        assert_eq!(imported.credentials, ImportedCredentials::new(&cookies));
        let file = json!(imported.file);
        let post = &file["operations"][1]["request"];
        assert_eq!(file["auth"], json!({ "header": "Cookie" }));
        assert_eq!(post["headers"]["X-CSRFToken"], token);
        assert_eq!(post["body"], format!("csrfmiddlewaretoken={token}&name=a"));
        let masked = imported.mask_secrets(&text);
        assert!(!format!("{file}{masked}").contains("SECRET"), "{masked}");
        let again = import_requests(&masked, PastedCookies::Kept).unwrap();
        assert_eq!((again.file, again.credentials), (imported.file, None));

        let for_browser = import_requests(&text, PastedCookies::LeftOut).unwrap();
        assert!(
            !format!("{}{}", json!(for_browser.file), for_browser.mask_secrets(&text))
                .contains("SECRET")
        );
        assert!(
            for_browser.file.auth.is_none()
                && for_browser.notes.concat().contains("fwit serve --native")
        );
    }

    #[test]
    fn cookies_are_kept_beside_another_key() {
        let text = "curl a:1/a -b id=SECRET1\ncurl a:1/b -b id=SECRET1\ncurl a:1/c -b id=SECRET1 -H 'X-Api-Key: SECRET2'";
        for order in [crate::RequestOrder::Ignored, crate::RequestOrder::Kept] {
            let options = ImportOptions { cookies: PastedCookies::Kept, order, only: Vec::new() };
            let imported = crate::import_requests(text, &options).unwrap();
            assert_eq!(imported.credentials, ImportedCredentials::new("SECRET2"));
            assert_eq!(imported.cookies, ImportedCredentials::new("id=SECRET1"));
            let shown = format!("{imported:?}{}", imported.mask_secrets(text));
            assert!(!shown.contains("SECRET") && !shown.contains("left out"), "{shown}");
        }
    }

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

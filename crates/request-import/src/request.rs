//! Converts an imported request to a protocol's request, without its secrets.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::{AuthSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, NODE_PLACEHOLDER, is_forbidden_header};
use fwit_plan::secret::{has_placeholder, is_csrf_name, is_literal_secret, is_token_header};
use serde_json::Value;

use crate::credentials::{AuthHeaderCounts, cookie_auth};
use crate::fields::auth_spec_from_header;
use crate::imported_request::ImportedRequest;
use crate::json_values::{parse_json_object_or_array, parse_lenient_json};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::Placeholders;
use crate::urls::{RedactedPath, encode_and_redact_path};

/// Converts a request. Its secrets are removed, and their headers are added to `auth_headers`.
/// Its evidence then says what it lacks.
pub(crate) fn to_redacted_request_spec(
    method: HttpMethod,
    raw: &mut ImportedRequest,
    auth_headers: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> RequestSpec {
    let RedactedPath { path, removed } = encode_and_redact_path(&raw.path, &raw.passwords, notes);
    let SortedHeaders { mut headers, mut content_type, mut secrets } = sort_headers(raw, notes);
    secrets.extend(raw.has_cookies.then(cookie_auth));
    auth_headers.add_request_headers(&secrets, notes);
    let body = raw.body.as_ref().filter(|body| !body.is_empty());
    if body.is_some() && !method.has_body() {
        notes.push(format!(
            "A browser sends no body with {method}, so {method} {} needs --native. If the server \
             takes the same request with POST, choose POST.",
            path,
            method = method.name()
        ));
    }
    let body = body.map(|text| body_value(text, content_type.as_deref(), notes));

    // Some servers refuse a request without a type, even if it has no body.
    let without_body = content_type.take_if(|_| body.is_none());
    headers.extend(without_body.map(|kind| ("Content-Type".to_string(), kind)));
    let mut request = RequestSpec {
        content_type: content_type.filter(|_| body.is_some()),
        body,
        headers,
        ..RequestSpec::new(method, path)
    };
    // The source has sent it without a type, so it must not become `application/json`.
    if request.has_untyped_json(&BTreeMap::new()) && !raw.is_generated() {
        request.content_type = Some("text/plain;charset=UTF-8".into());
    }
    if let Some(name) = redact_body_secrets(&mut request, raw, notes).or(removed) {
        raw.evidence.missing_part.get_or_insert(format!("the value of {name}"));
    }
    request
}

/// JSON is easier to edit as a value. It stays text where its line breaks matter.
fn body_value(text: &str, content_type: Option<&str>, notes: &mut Notes) -> Value {
    let is_text = content_type.is_some_and(|kind| {
        ["ndjson", "jsonl", "octet-stream"].iter().any(|name| kind.contains(name))
    });
    let json = parse_lenient_json(text).filter(|_| !is_text && !text.contains("\"$repeat\""));
    if json.is_some() && text.contains('“') && parse_json_object_or_array(text).is_none() {
        notes.push("The typographic quotes in a body became plain ones.".into());
    }
    json.unwrap_or_else(|| Value::String(text.into()))
}

/// Removes the values of secrets from a body. Returns the name of the first.
fn redact_body_secrets(
    request: &mut RequestSpec,
    raw: &ImportedRequest,
    notes: &mut Notes,
) -> Option<String> {
    let mut removed = None;
    edit_body_fields(request, &mut |name, value| {
        let is_password = raw.passwords.is_in_body_field(name, value)
            && !value.is_empty()
            && !has_placeholder(value);
        if is_password || is_literal_secret(name, value) && !(raw.has_cookies && is_csrf_name(name))
        {
            removed.get_or_insert_with(|| name.to_owned());
            value.clear();
            notes.push_with_kind(NoteKind::RemovedSecret, format!(
                "The value of {name} in a body was left out: everybody who gets the plan can read \
                 it. Type it in if that is fine."
            ));
        }
    });
    removed
}

/// Headers that a browser adds by itself, so they are left out of its recordings. Conditional
/// headers are included, because their responses have no content.
const BROWSER_MANAGED_HEADERS: [&str; 8] = [
    "accept-language",
    "cache-control",
    "if-modified-since",
    "if-none-match",
    "pragma",
    "priority",
    "upgrade-insecure-requests",
    "user-agent",
];

const COOKIES_LEFT_OUT_NOTE: &str = "A page can't set cookies: they were left out. Paste the requests into the page of `fwit serve --native`, or pass the cookies with -H.";

/// What becomes of one header of an imported request.
enum HeaderRole {
    ContentType,
    /// It is kept as it is, and replaces an earlier one of its name.
    Verbatim,
    Cookie,
    /// A CSRF token whose cookie is not sent.
    OrphanedCsrfToken,
    Secret,
    /// `Host`, with another value than the request's address.
    OtherHost,
    /// fwit sends the same by itself.
    Implied,
    SetByBrowser,
    /// It is kept, and joined with an earlier one of its name.
    Ordinary,
}

/// `value` and `name` are trimmed.
fn classify_header(
    name: &str,
    value: &str,
    raw: &ImportedRequest,
    is_from_browser: bool,
) -> HeaderRole {
    let lower = name.to_ascii_lowercase();
    match lower.as_str() {
        "content-type" => HeaderRole::ContentType,
        "cookie" => HeaderRole::Cookie,
        _ if raw.is_step && is_template(value) => HeaderRole::Verbatim,
        _ if raw.has_cookies && is_csrf_name(name) => HeaderRole::Verbatim,
        _ if is_csrf_name(name) => HeaderRole::OrphanedCsrfToken,
        // Jira's `X-Atlassian-Token: no-check` is a constant.
        _ if is_token_header(name) && value != "no-check" => HeaderRole::Secret,
        "host" if !raw.origin.is_empty() && !raw.origin.ends_with(value) => HeaderRole::OtherHost,
        "host" | "content-length" => HeaderRole::Implied,
        "accept" if value == "*/*" => HeaderRole::Implied,
        _ if is_forbidden_header(&lower) => HeaderRole::SetByBrowser,
        other if is_from_browser && BROWSER_MANAGED_HEADERS.contains(&other) && value != "*" => {
            HeaderRole::SetByBrowser
        }
        _ => HeaderRole::Ordinary,
    }
}

/// Whether a request was recorded by a browser, or copied from one.
fn is_from_browser(raw: &ImportedRequest) -> bool {
    raw.is_recorded()
        || raw.headers.iter().any(|(name, _)| {
            name.to_ascii_lowercase().starts_with("sec-fetch-")
                || name.eq_ignore_ascii_case("sec-ch-ua")
        })
}

struct SortedHeaders {
    /// Those that the protocol keeps.
    headers: BTreeMap<String, String>,
    content_type: Option<String>,
    secrets: Vec<AuthSpec>,
}

fn sort_headers(raw: &ImportedRequest, notes: &mut Notes) -> SortedHeaders {
    let is_from_browser = is_from_browser(raw);
    let mut headers = BTreeMap::<String, String>::new();
    let mut content_type = None;
    let mut secrets: Vec<_> = raw.auth.iter().cloned().collect();
    let mut spellings = BTreeMap::new();
    for (name, value) in &raw.headers {
        let name = name.trim();
        let value = value.trim();
        match classify_header(name, value, raw, is_from_browser) {
            HeaderRole::ContentType => {
                content_type = Some(value.to_string()).filter(|kind| !kind.is_empty());
            }
            HeaderRole::Verbatim => {
                headers.insert(name.into(), value.into());
            }
            HeaderRole::Cookie => notes.push(COOKIES_LEFT_OUT_NOTE.into()),
            HeaderRole::OrphanedCsrfToken => notes.push(format!(
                "{name} was left out: it belongs to a cookie, and a page can't set cookies."
            )),
            HeaderRole::Secret => secrets.push(auth_spec_from_header(name, value)),
            HeaderRole::OtherHost => notes.push(format!(
                "A page can't set the header Host: {value}. The requests go to the site {}.",
                raw.origin
            )),
            HeaderRole::Implied => {}
            HeaderRole::SetByBrowser => notes.record_omitted_header(name),
            HeaderRole::Ordinary => {
                if name.eq_ignore_ascii_case("idempotency-key") && !value.has_placeholder() {
                    notes.push(format!(
                        "{name} is the same in all requests: the server may do only the first."
                    ));
                }
                let first_spelling = spellings.entry(name.to_ascii_lowercase()).or_insert(name);
                match headers.get_mut(*first_spelling) {
                    Some(list) => list.extend([", ", value]),
                    None => drop(headers.insert(name.to_string(), value.to_string())),
                }
            }
        }
    }
    SortedHeaders { headers, content_type, secrets }
}

/// Whether a header has a value of its pass, the run's key or the node's origin.
fn is_template(value: &str) -> bool {
    value.has_marker() || value.contains("${api_key") || value.starts_with(NODE_PLACEHOLDER)
}

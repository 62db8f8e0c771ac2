//! Converts an imported request to a protocol's request: decides which headers stay, and whether
//! the body is JSON.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::keep_digits_of_body;
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::protocol::is_forbidden_header;
use fwit_plan::secret::{is_csrf_name, is_literal_secret, is_secret_name};
use serde_json::Value;

use super::ImportedRequest;
use super::auth::{AuthHeaderCounts, auth_spec_from_header};
use crate::cookies::cookie_auth;
use crate::notes::{NoteKind, Notes};
use crate::response_variables::RESPONSE_VARIABLE_PREFIX;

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

/// Converts a request. Its secrets are removed, and their headers are added to `auth_headers`.
pub(super) fn to_redacted_request_spec(
    method: HttpMethod,
    raw: &ImportedRequest,
    auth_headers: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> RequestSpec {
    let mut headers = BTreeMap::<String, String>::new();
    let mut content_type = None;
    let is_from_browser = raw.is_recorded
        || raw.headers.iter().any(|(name, _)| {
            name.to_ascii_lowercase().starts_with("sec-fetch-")
                || name.eq_ignore_ascii_case("sec-ch-ua")
        });
    let mut spellings = BTreeMap::new();
    let mut secrets: Vec<_> = raw.auth.iter().cloned().collect();
    for (name, value) in &raw.headers {
        let name = name.trim();
        let value = value.trim();
        let lower = name.to_ascii_lowercase();
        if lower == "content-type" {
            content_type = Some(value.to_string()).filter(|kind| !kind.is_empty());
        } else if raw.is_step && is_template(value) && lower != "cookie" {
            headers.insert(name.into(), value.into());
        } else if lower == "cookie" {
            notes.push(
                "A page can't set cookies: they were left out. Paste the requests into the page of `fwit serve --native`, or pass the cookies with -H."
                    .into(),
            );
        } else if is_csrf_name(name) && raw.has_cookies {
            headers.insert(name.into(), value.into());
        } else if lower.contains("csrf") || lower.contains("xsrf") {
            notes.push(format!(
                "{name} was left out: it belongs to a cookie, and a page can't set cookies."
            ));
        } else if is_secret_name(name) && value != "no-check" {
            // Jira's `X-Atlassian-Token: no-check` is a constant.
            secrets.push(auth_spec_from_header(name, value));
        } else if lower == "host" && !raw.origin.is_empty() && !raw.origin.ends_with(value) {
            notes.push(format!(
                "A page can't set the header Host: {value}. The requests go to the site {}.",
                raw.origin
            ));
        } else if ["host", "content-length"].contains(&lower.as_str())
            || (&*lower, value) == ("accept", "*/*")
        {
            // fwit sends the same.
        } else if is_forbidden_header(&lower)
            || is_from_browser && BROWSER_MANAGED_HEADERS.contains(&lower.as_str()) && value != "*"
        {
            notes.add(NoteKind::OmittedHeader, lower.clone());
        } else {
            if lower == "idempotency-key" && !value.contains("${") {
                notes.push(format!(
                    "{name} is the same in all requests: the server may do only the first."
                ));
            }
            let first_spelling = spellings.entry(lower).or_insert(name);
            match headers.get_mut(*first_spelling) {
                Some(list) => list.extend([", ", value]),
                None => drop(headers.insert(name.to_string(), value.to_string())),
            }
        }
    }
    secrets.extend(raw.has_cookies.then(cookie_auth));
    auth_headers.add_request_headers(&secrets, notes);
    let body = raw.body.as_ref().filter(|body| !body.is_empty());
    if body.is_some() && !method.has_body() {
        notes.push(format!(
            "A browser sends no body with {method}, so {method} {} needs --native. If the server \
             takes the same request with POST, choose POST.",
            raw.path,
            method = method.name()
        ));
    }
    // JSON is easier to edit as a value. It stays text where its line breaks matter.
    let is_text = content_type.as_ref().is_some_and(|kind| {
        ["ndjson", "jsonl", "octet-stream"].iter().any(|name| kind.contains(name))
    });
    let body = body.map(|text| {
        let json = parse_lenient_json(text).filter(|_| !is_text && !text.contains("\"$repeat\""));
        if json.is_some() && text.contains('“') && parse_json_object_or_array(text).is_none() {
            notes.push("The typographic quotes in a body became plain ones.".into());
        }
        json.unwrap_or_else(|| Value::String(text.clone()))
    });

    // Some servers refuse a request without a type, even if it has no body.
    let without_body = content_type.take_if(|_| body.is_none());
    headers.extend(without_body.map(|kind| ("Content-Type".to_string(), kind)));
    let mut request = RequestSpec {
        content_type: content_type.filter(|_| body.is_some()),
        body,
        headers,
        ..RequestSpec::new(method, &raw.path)
    };
    // The source has sent it without a type, so it must not become `application/json`.
    if request.has_untyped_json(&BTreeMap::new()) && !raw.is_generated {
        request.content_type = Some("text/plain;charset=UTF-8".into());
    }
    redact_body_secrets(&mut request, raw.has_cookies, notes);
    request
}

/// Whether a header has a value of its pass, or the run's key.
fn is_template(value: &str) -> bool {
    value.contains(&format!("${{{RESPONSE_VARIABLE_PREFIX}")) || value.contains("${api_key")
}

/// Removes the values of secrets from a body.
fn redact_body_secrets(request: &mut RequestSpec, has_cookies: bool, notes: &mut Notes) {
    edit_body_fields(request, &mut |name, value| {
        if is_literal_secret(name, value) && !(has_cookies && is_csrf_name(name)) {
            value.clear();
            notes.add(NoteKind::RemovedSecret, format!(
                "The value of {name} in a body was left out: everybody who gets the plan can read \
                 it. Type it in if that is fine."
            ));
        }
    });
}

pub(super) fn merge_header_notes(notes: &mut Notes) {
    let names = BTreeSet::from_iter(notes.take(NoteKind::OmittedHeader));
    if !names.is_empty() {
        notes.push(format!(
            "Headers that a browser sets by itself were left out: {}. With --native, you can add them.",
            Vec::from_iter(names).join(", ")
        ));
    }
}

fn parse_json_object_or_array(text: &str) -> Option<Value> {
    let json = fwit_plan::json::parse_json(keep_digits_of_body(text).as_bytes()).ok();
    json.filter(|json: &Value| {
        (json.is_object() || json.is_array())
            && count_object_members(json) == count_colons_outside_strings(text)
    })
}

/// Parses a text as a JSON array or object. Typographic quotes are read as plain ones, and unquoted
/// placeholders get quotes. An object with duplicate member names gives `None`, because a `Value`
/// can't represent it.
pub(super) fn parse_lenient_json(text: &str) -> Option<Value> {
    if !text.trim_start().starts_with(['{', '[']) {
        return None;
    }
    let read = parse_json_object_or_array;
    let plain = |text: &str| text.replace(['“', '”', '„'], "\"");
    read(text)
        .or_else(|| read(&quote_bare_placeholders(text)).filter(|_| text.contains("${")))
        .or_else(|| read(&quote_bare_placeholders(&plain(text))).filter(|_| text.contains('“')))
}

/// The number of members of all objects in a value.
fn count_object_members(json: &Value) -> usize {
    match json {
        Value::Array(list) => list.iter().map(count_object_members).sum(),
        Value::Object(fields) => {
            fields.len() + fields.values().map(count_object_members).sum::<usize>()
        }
        _ => 0,
    }
}

/// The number of colons in a JSON text that are outside of its strings.
fn count_colons_outside_strings(text: &str) -> usize {
    chars_outside_strings(text).filter(|(_, c)| *c == ':').count()
}

/// The characters of a JSON text that are outside of its strings, with their positions.
fn chars_outside_strings(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut inside = false;
    let mut escaped = false;
    text.char_indices().filter(move |(_, c)| {
        let quote = *c == '"' && !escaped;
        escaped = *c == '\\' && !escaped;
        inside ^= quote;
        !inside && !quote
    })
}

/// Quotes the placeholders that are outside of JSON strings.
fn quote_bare_placeholders(text: &str) -> String {
    let starts = chars_outside_strings(text).filter(|(at, _)| text[*at..].starts_with("${"));
    let mut out = String::new();
    let mut done = 0;
    for (at, _) in starts {
        if at < done {
            continue;
        }
        let Some(end) = text[at..].find('}').map(|end| at + end + 1) else { break };
        let name = &text[at + 2..end - 1];
        // Keys and values are always strings. Others keep the type that the user intended.
        let encoder =
            if ["key", "value"].contains(&name) || name.contains('|') { "" } else { "|typed" };
        out += &format!("{}\"${{{name}{encoder}}}\"", &text[done..at]);
        done = end;
    }
    out + &text[done..]
}

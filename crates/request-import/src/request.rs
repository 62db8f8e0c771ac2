//! Converts an imported request to a protocol's request, without its secrets.

mod headers;

use std::collections::BTreeMap;

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::secret::{is_csrf_name, is_literal_secret};
use serde_json::Value;

use self::headers::{SortedHeaders, sort_headers};
use crate::auth::{AuthHeaderCounts, cookie_auth};
use crate::imported_request::ImportedRequest;
use crate::lenient_json::{parse_json_object_or_array, parse_lenient_json};
use crate::notes::{NoteKind, Notes};

/// Converts a request. Its secrets are removed, and their headers are added to `auth_headers`.
pub(crate) fn to_redacted_request_spec(
    method: HttpMethod,
    raw: &ImportedRequest,
    auth_headers: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> RequestSpec {
    let SortedHeaders { mut headers, mut content_type, mut secrets } = sort_headers(raw, notes);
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
    let body = body.map(|text| body_value(text, content_type.as_deref(), notes));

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

/// Removes the values of secrets from a body.
fn redact_body_secrets(request: &mut RequestSpec, has_cookies: bool, notes: &mut Notes) {
    edit_body_fields(request, &mut |name, value| {
        if is_literal_secret(name, value) && !(has_cookies && is_csrf_name(name)) {
            value.clear();
            notes.push_with_kind(NoteKind::RemovedSecret, format!(
                "The value of {name} in a body was left out: everybody who gets the plan can read \
                 it. Type it in if that is fine."
            ));
        }
    });
}

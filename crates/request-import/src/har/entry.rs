//! Reads the fields of a HAR entry. Recorders omit fields or give them other types, so each is read
//! on its own.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

pub(super) fn text_at<'a>(entry: &'a Value, pointer: &str) -> Option<&'a str> {
    entry.pointer(pointer).and_then(Value::as_str)
}

pub(super) fn response_mime_type(entry: &Value) -> &str {
    text_at(entry, "/response/content/mimeType").unwrap_or_default()
}

pub(super) fn is_page(entry: &Value) -> bool {
    text_at(entry, "/_resourceType") == Some("document")
        || response_mime_type(entry).starts_with("text/html")
}

/// The value of a request's header. `name` is in lower case.
pub(super) fn request_header<'a>(entry: &'a Value, name: &str) -> Option<&'a str> {
    let headers = entry.pointer("/request/headers").and_then(Value::as_array)?;
    let named = |header: &&Value| {
        header.get("name").and_then(Value::as_str).is_some_and(|n| n.eq_ignore_ascii_case(name))
    };
    headers.iter().find(named)?.get("value")?.as_str()
}

pub(super) fn response_body(entry: &Value) -> String {
    let get_str = |at: &str| entry.pointer(at).and_then(Value::as_str).unwrap_or_default();
    let text = get_str("/response/content/text");
    let decoded =
        STANDARD.decode(text).ok().filter(|_| get_str("/response/content/encoding") == "base64");
    String::from_utf8_lossy(decoded.as_deref().unwrap_or(text.as_bytes())).into()
}

pub(super) fn response_headers(entry: &Value) -> Vec<(&str, &str)> {
    let headers =
        entry.pointer("/response/headers").and_then(Value::as_array).into_iter().flatten();
    headers
        .filter_map(|header| Some((header["name"].as_str()?, header["value"].as_str()?)))
        .collect()
}

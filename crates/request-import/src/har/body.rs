//! Restores the body of a recorded request.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use fwit_plan::protocol::encode_query_value;
use serde_json::Value;

use crate::escaping::escape_unintended_placeholders;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::placeholders::VALUE_PLACEHOLDER;
use crate::variable_markers::VALUE_MARKER;

/// The body's text and its content type. Some recorders write only the fields of a form.
pub(super) fn body_and_content_type(
    entry: &Value,
    content_type: String,
) -> (Option<String>, String) {
    let Some(data) = entry.pointer("/request/postData") else { return (None, content_type) };
    let get_str = |value: &Value, at: &str| value.get(at).and_then(Value::as_str).map(String::from);
    if let Some(text) = get_str(data, "text").filter(|text| !text.is_empty()) {
        let is_encoded = get_str(data, "encoding").is_some_and(|encoding| encoding == "base64");
        let bytes = is_encoded.then(|| STANDARD.decode(&text).ok()).flatten();
        let plain = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        return (Some(escape_unintended_placeholders(&plain.unwrap_or(text))), content_type);
    }
    let fields = data.get("params").and_then(Value::as_array).into_iter().flatten();
    let parts = fields.filter_map(|field| {
        let file = get_str(field, "fileName");
        let text = get_str(field, "value");
        Some(MultipartField {
            name: get_str(field, "name")?,
            // The content of files is rarely recorded.
            text: match text {
                None if file.is_some() => VALUE_MARKER.into(),
                text => text.unwrap_or_default(),
            },
            file_name: file,
            content_type: get_str(field, "contentType"),
        })
    });
    let parts: Vec<MultipartField> = parts.collect();
    if parts.is_empty() {
        return (None, content_type);
    }
    if !content_type.starts_with("multipart/form-data") {
        let pairs = parts.iter().map(|part| {
            format!(
                "{}={}",
                encode_form_field_if_needed(&part.name),
                encode_form_field_if_needed(&part.text)
            )
        });
        return (Some(pairs.collect::<Vec<_>>().join("&")), content_type);
    }
    let recorded = content_type
        .split_once("boundary=")
        .map(|(_, boundary)| boundary.trim_matches('"').to_string());
    let boundary = recorded.as_deref().unwrap_or(MULTIPART_BOUNDARY);
    let body = escape_unintended_placeholders(&multipart::build_multipart_body(&parts, boundary))
        .replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    (
        Some(body),
        if recorded.is_some() { content_type } else { multipart::multipart_content_type() },
    )
}

/// Encodes a field of a form. Some recorders write it encoded already.
fn encode_form_field_if_needed(text: &str) -> String {
    let is_code = |code: &str| code.bytes().take_while(u8::is_ascii_hexdigit).count() > 1;
    let is_encoded = text.contains('%')
        && text.split('%').skip(1).all(is_code)
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~%+*".contains(c));
    if is_encoded { text.into() } else { encode_query_value(text) }
}

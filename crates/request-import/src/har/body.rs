//! Restores the body of a recorded request.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use fwit_plan::protocol::encode_query_value;
use serde_json::Value;

use super::entry::text_at;
use crate::escaping::escape_unintended_placeholders;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::placeholders::VALUE_PLACEHOLDER;
use crate::variable_markers::VALUE_MARKER;

#[derive(Default)]
pub(super) struct RecordedBody {
    /// `None` if the recording has no body.
    pub text: Option<String>,
    pub content_type: String,
}

/// Some recorders write only the fields of a form, from which the text is then built.
pub(super) fn restore_body(entry: &Value, content_type: String) -> RecordedBody {
    if let Some(text) = recorded_text(entry) {
        return RecordedBody { text: Some(escape_unintended_placeholders(&text)), content_type };
    }
    let params = entry.pointer("/request/postData/params").and_then(Value::as_array);
    let fields = Vec::from_iter(params.into_iter().flatten().filter_map(read_field));
    if fields.is_empty() {
        RecordedBody { text: None, content_type }
    } else if content_type.starts_with("multipart/form-data") {
        multipart_body(&fields, content_type)
    } else {
        RecordedBody { text: Some(encode_form(&fields)), content_type }
    }
}

/// Base64 that does not decode to UTF-8 stays as it is.
fn recorded_text(entry: &Value) -> Option<String> {
    let text = text_at(entry, "/request/postData/text").filter(|text| !text.is_empty())?;
    let is_encoded = text_at(entry, "/request/postData/encoding") == Some("base64");
    let bytes = is_encoded.then(|| STANDARD.decode(text).ok()).flatten();
    Some(bytes.and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or_else(|| text.into()))
}

fn read_field(param: &Value) -> Option<MultipartField> {
    let file_name = text_at(param, "/fileName");
    // The content of files is rarely recorded.
    let text = text_at(param, "/value").or(file_name.and(Some(VALUE_MARKER)));
    Some(MultipartField {
        name: text_at(param, "/name")?.into(),
        text: text.unwrap_or_default().into(),
        file_name: file_name.map(String::from),
        content_type: text_at(param, "/contentType").map(String::from),
    })
}

/// Keeps the recorded boundary, if the content type has one.
fn multipart_body(fields: &[MultipartField], content_type: String) -> RecordedBody {
    let recorded = content_type.split_once("boundary=").map(|(_, value)| value.trim_matches('"'));
    let text = multipart::build_multipart_body(fields, recorded.unwrap_or(MULTIPART_BOUNDARY));
    let text = escape_unintended_placeholders(&text).replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    let content_type =
        if recorded.is_some() { content_type } else { multipart::multipart_content_type() };
    RecordedBody { text: Some(text), content_type }
}

fn encode_form(fields: &[MultipartField]) -> String {
    let pairs = fields.iter().map(|MultipartField { name, text, .. }| {
        format!("{}={}", encode_form_field_if_needed(name), encode_form_field_if_needed(text))
    });
    Vec::from_iter(pairs).join("&")
}

/// Encodes a field of a form. Some recorders write it encoded already.
fn encode_form_field_if_needed(text: &str) -> String {
    let is_code = |code: &str| code.bytes().take_while(u8::is_ascii_hexdigit).count() > 1;
    let is_encoded = text.contains('%')
        && text.split('%').skip(1).all(is_code)
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~%+*".contains(c));
    if is_encoded { text.into() } else { encode_query_value(text) }
}

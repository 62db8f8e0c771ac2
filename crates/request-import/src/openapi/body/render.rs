//! Encodes a body in its content type.

use fwit_plan::protocol::encode_form_value;
use serde_json::Value;

use super::GeneratedBody;
use super::format::{BodyFormat, JSON_TYPE, body_format};
use crate::json_values::escape_json_pointer_segment;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::notes::Notes;
use crate::openapi::parameter_example::json_to_text;
use crate::openapi::refs::resolve_ref;
use crate::openapi::sample::generate_sample;
use crate::openapi::schema::is_file_schema;
use crate::variable_markers::{VALUE_MARKER, VARIABLE_START};

/// Without an example, the body is generated from the schema.
pub(super) fn render_body(
    document: &Value,
    content_type: &str,
    schema: &Value,
    example: Option<Value>,
    notes: &mut Notes,
) -> GeneratedBody {
    let has_example = example.is_some();
    let value = example.unwrap_or_else(|| generate_sample(document, schema));
    let whole = resolve_ref(document, schema);
    let format = body_format(content_type);
    let text = match format {
        BodyFormat::Json | BodyFormat::OtherJson | BodyFormat::Wildcard => {
            render_json(&value, whole, has_example)
        }
        BodyFormat::Form => encode_as_form(&value),
        BodyFormat::Multipart => {
            let parts = multipart_fields(document, whole, &value);
            multipart::build_multipart_body(&parts, MULTIPART_BOUNDARY)
        }
        BodyFormat::Other if value.is_object() || value.is_array() => {
            if value.as_object().is_none_or(|fields| !fields.is_empty()) {
                notes.push(format!(
                    "Bodies of the type {content_type} are not generated: write them yourself."
                ));
            }
            VALUE_MARKER.into()
        }
        BodyFormat::Other => json_to_text(&value),
    };
    let content_type = match format {
        BodyFormat::Wildcard => JSON_TYPE.into(),
        BodyFormat::Multipart => multipart::multipart_content_type(),
        _ => content_type.into(),
    };
    GeneratedBody { text, content_type }
}

fn render_json(value: &Value, schema: &Value, is_example: bool) -> String {
    // An example may be the JSON's text. A schema for strings may contain any text.
    let is_string_schema = schema.get("type").is_some_and(|kind| kind == "string");
    let looks_like_json =
        value.as_str().is_some_and(|text| text.trim_start().starts_with(['{', '[', '"']));
    if looks_like_json && (is_example || !is_string_schema) {
        json_to_text(value)
    } else {
        fwit_plan::json::to_compact_string(value)
    }
}

fn multipart_fields(document: &Value, schema: &Value, body: &Value) -> Vec<MultipartField> {
    let mut parts = Vec::new();
    for (name, value) in body.as_object().into_iter().flatten() {
        let field = schema.pointer(&format!("/properties/{}", escape_json_pointer_segment(name)));
        if field.is_some_and(|field| is_file_schema(document, field)) {
            parts.push(MultipartField {
                name: name.clone(),
                text: VALUE_MARKER.into(),
                file_name: Some(name.clone()),
                content_type: None,
            });
            continue;
        }
        parts.extend(array_items_or_self(value).iter().map(|item| MultipartField {
            name: name.clone(),
            text: json_to_text(item),
            file_name: None,
            content_type: item.is_object().then(|| JSON_TYPE.to_string()),
        }));
    }
    parts
}

/// The items of an array, each of which becomes its own field; otherwise the value itself.
fn array_items_or_self(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Encodes an object as a form: `a=b+c&d=1&d=2`.
fn encode_as_form(value: &Value) -> String {
    let Some(fields) = value.as_object() else { return json_to_text(value) };
    let encoded = |text: &str| {
        if text.starts_with(VARIABLE_START) { text.into() } else { encode_form_value(text) }
    };
    let pairs = fields.iter().flat_map(|(name, value)| {
        array_items_or_self(value).iter().map(move |value| {
            format!("{}={}", encode_form_value(name), encoded(&json_to_text(value)))
        })
    });
    pairs.collect::<Vec<_>>().join("&")
}

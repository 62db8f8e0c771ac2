//! Generates request bodies: JSON, URL-encoded forms and multipart forms.

use fwit_plan::protocol::encode_form_value;
use serde_json::{Map, Value};

use super::parameter::{has_location, is_required, parameter_name};
use super::parameter_example::json_to_text;
use super::refs::resolve_ref;
use super::sample::generate_sample;
use super::schema::{self, is_file_schema};
use crate::json_values::escape_json_pointer_segment;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::notes::Notes;
use crate::variable_markers::{VALUE_MARKER, VARIABLE_START};

const JSON_TYPE: &str = "application/json";
const FORM_TYPE: &str = "application/x-www-form-urlencoded";
const MULTIPART_TYPE: &str = "multipart/form-data";

/// The body's text, with markers for the request's value, and its content type.
pub(super) fn body_and_content_type(
    document: &Value,
    operation: &Value,
    parameters: &[&Value],
    notes: &mut Notes,
) -> Option<(String, String)> {
    if let Some(body) = operation.get("requestBody") {
        let content = resolve_ref(document, body).get("content").and_then(Value::as_object)?;
        let (kind, media) = content.iter().min_by_key(|(kind, _)| body_format(kind))?;
        let schema = media.get("schema").unwrap_or(&Value::Null);
        let example = schema::first_example(document, media);
        return Some(render_body(document, kind, schema, example, notes));
    }
    let fields: Vec<&&Value> = parameters.iter().filter(|p| has_location(p, "formData")).collect();
    let consumes = operation.get("consumes").or(document.get("consumes"));
    let consumes = consumes.and_then(Value::as_array).into_iter().flatten();
    let kinds: Vec<&str> = consumes.filter_map(Value::as_str).collect();
    if !fields.is_empty() {
        let has_files = fields.iter().any(|field| is_file_schema(document, field));
        let kind = if has_files || kinds.first() == Some(&MULTIPART_TYPE) {
            MULTIPART_TYPE
        } else {
            FORM_TYPE
        };
        let named = |field: &&&Value| Some((parameter_name(field)?.to_string(), (**field).clone()));
        let properties: Map<String, Value> = fields.iter().filter_map(named).collect();
        let required = fields.iter().filter(|field| is_required(field));
        let required = Vec::from_iter(required.filter_map(|field| parameter_name(field)));
        let schema = serde_json::json!({ "properties": properties, "required": required });
        return Some(render_body(document, kind, &schema, None, notes));
    }
    let schema = parameters.iter().find(|p| has_location(p, "body"))?.get("schema")?;
    let kind = kinds.iter().min_by_key(|kind| body_format(kind)).copied().unwrap_or(JSON_TYPE);
    Some(render_body(document, kind, schema, None, notes))
}

/// In the order of preference: JSON first, then forms, then types whose body the user has to write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum BodyFormat {
    Json,
    /// Such as `application/merge-patch+json`.
    OtherJson,
    /// Any type is accepted.
    Wildcard,
    Form,
    Multipart,
    Other,
}

fn body_format(content_type: &str) -> BodyFormat {
    match content_type {
        JSON_TYPE => BodyFormat::Json,
        _ if is_json_content_type(content_type) => BodyFormat::OtherJson,
        _ if content_type.contains('*') || content_type.is_empty() => BodyFormat::Wildcard,
        FORM_TYPE => BodyFormat::Form,
        _ if content_type.starts_with(MULTIPART_TYPE) => BodyFormat::Multipart,
        _ => BodyFormat::Other,
    }
}

fn is_json_content_type(content_type: &str) -> bool {
    let content_type = content_type.split(';').next().unwrap_or_default().trim();
    content_type.ends_with("/json") || content_type.ends_with("+json")
}

/// Encodes an example or generated body in a content type.
fn render_body(
    document: &Value,
    content_type: &str,
    schema: &Value,
    example: Option<Value>,
    notes: &mut Notes,
) -> (String, String) {
    let has_example = example.is_some();
    let value = example.unwrap_or_else(|| generate_sample(document, schema));
    let whole = resolve_ref(document, schema);
    match body_format(content_type) {
        BodyFormat::Json | BodyFormat::OtherJson => {
            (render_json(&value, whole, has_example), content_type.into())
        }
        BodyFormat::Wildcard => (render_json(&value, whole, has_example), JSON_TYPE.into()),
        BodyFormat::Form => (encode_as_form(&value), content_type.into()),
        BodyFormat::Multipart => {
            let parts = multipart_fields(document, whole, &value);
            (
                multipart::build_multipart_body(&parts, MULTIPART_BOUNDARY),
                multipart::multipart_content_type(),
            )
        }
        BodyFormat::Other if value.is_object() || value.is_array() => {
            if value.as_object().is_none_or(|fields| !fields.is_empty()) {
                notes.push(format!(
                    "Bodies of the type {content_type} are not generated: write them yourself."
                ));
            }
            (VALUE_MARKER.into(), content_type.into())
        }
        BodyFormat::Other => (json_to_text(&value), content_type.into()),
    }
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

//! Bodies: JSON, forms, and forms with files.

use serde_json::{Map, Value};

use super::super::OWN_VALUE;
use super::super::form::{self, BOUNDARY, Part};
use super::parameter::{is_in, name, text};
use super::refs::resolved;
use super::schema::{self, is_file};
use crate::protocol::template::encode_form;

const JSON: &str = "application/json";
const FORM: &str = "application/x-www-form-urlencoded";
const MULTIPART: &str = "multipart/form-data";

/// The body's text with marks for the request's value, and its content type.
pub(super) fn text_and_type(
    json: &Value,
    operation: &Value,
    parameters: &[&Value],
    notes: &mut Vec<String>,
) -> Option<(String, String)> {
    if let Some(body) = operation.get("requestBody") {
        let content = resolved(json, body).get("content").and_then(Value::as_object)?;
        let (kind, media) = content.iter().min_by_key(|(kind, _)| order(kind))?;
        let schema = media.get("schema").unwrap_or(&Value::Null);
        let example = schema::example(json, media);
        return Some(written(json, kind, schema, example, notes));
    }
    let fields: Vec<&&Value> = parameters.iter().filter(|p| is_in(p, "formData")).collect();
    let consumes = operation.get("consumes").or(json.get("consumes"));
    let consumes = consumes.and_then(Value::as_array).into_iter().flatten();
    let kinds: Vec<&str> = consumes.filter_map(Value::as_str).collect();
    if !fields.is_empty() {
        let has_files = fields.iter().any(|field| is_file(json, field));
        let kind = if has_files || kinds.first() == Some(&MULTIPART) { MULTIPART } else { FORM };
        let named = |field: &&&Value| Some((name(field)?.to_string(), (**field).clone()));
        let properties: Map<String, Value> = fields.iter().filter_map(named).collect();
        let schema = Map::from_iter([("properties".to_string(), Value::Object(properties))]);
        return Some(written(json, kind, &Value::Object(schema), None, notes));
    }
    let schema = parameters.iter().find(|p| is_in(p, "body"))?.get("schema")?;
    let kind = kinds.iter().min_by_key(|kind| order(kind)).copied().unwrap_or(JSON);
    Some(written(json, kind, schema, None, notes))
}

/// JSON first, then forms, then what has to be written by hand.
fn order(kind: &str) -> usize {
    let is_any = kind.contains('*') || kind.is_empty();
    let matching = [kind == JSON, is_json(kind), is_any, kind == FORM, kind.starts_with(MULTIPART)];
    matching.iter().position(|matches| *matches).unwrap_or(matching.len())
}

fn is_json(kind: &str) -> bool {
    let kind = kind.split(';').next().unwrap_or_default().trim();
    kind.ends_with("/json") || kind.ends_with("+json")
}

/// The body in its content type.
fn written(
    json: &Value,
    kind: &str,
    schema: &Value,
    example: Option<Value>,
    notes: &mut Vec<String>,
) -> (String, String) {
    let is_named = example.is_some();
    let value = example.unwrap_or_else(|| schema::sample(json, schema));
    let whole = resolved(json, schema);
    match order(kind) {
        0..=2 => {
            let kind = if is_json(kind) { kind } else { JSON };
            // An example may be the JSON's text. A schema for strings may contain any text.
            let is_string = whole.get("type").is_some_and(|kind| kind == "string");
            let is_text = (is_named || !is_string)
                && value
                    .as_str()
                    .is_some_and(|text| text.trim_start().starts_with(['{', '[', '"']));
            let body = if is_text { text(&value) } else { crate::json::write(&value) };
            (body, kind.to_string())
        }
        3 => (fields(&value), kind.to_string()),
        4 => {
            let part = |(name, value): (&String, &Value)| {
                let schema = whole.pointer(&format!("/properties/{}", escaped(name)));
                if schema.is_some_and(|schema| is_file(json, schema)) {
                    let (name, text) = (name.clone(), OWN_VALUE.to_string());
                    return vec![Part { file: Some(name.clone()), name, text, kind: None }];
                }
                let part = |value: &Value| Part {
                    name: name.clone(),
                    text: text(value),
                    file: None,
                    kind: value.is_object().then(|| JSON.to_string()),
                };
                items(value).iter().map(part).collect()
            };
            let parts: Vec<Part> = value.as_object().into_iter().flatten().flat_map(part).collect();
            (form::body(&parts, BOUNDARY), form::content_type())
        }
        _ => {
            if value.is_object() || value.is_array() {
                if value.as_object().is_none_or(|fields| !fields.is_empty()) {
                    notes.push(format!(
                        "Bodies of the type {kind} are not made: write them yourself."
                    ));
                }
                return (OWN_VALUE.into(), kind.to_string());
            }
            (text(&value), kind.to_string())
        }
    }
}

/// A name as a part of a JSON pointer.
fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

/// The items of a list, each of which is a field of its own; otherwise the value.
fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Encodes an object as a form: `a=b+c&d=1&d=2`.
fn fields(value: &Value) -> String {
    let Some(fields) = value.as_object() else { return text(value) };
    let encoded = |text: &str| if text == OWN_VALUE { text.into() } else { encode_form(text) };
    let pairs = fields.iter().flat_map(|(name, value)| {
        items(value)
            .iter()
            .map(move |value| format!("{}={}", encode_form(name), encoded(&text(value))))
    });
    pairs.collect::<Vec<_>>().join("&")
}

//! Chooses an example value for a parameter.

use serde_json::Value;

use super::sample::generate_sample;
use super::schema;
use crate::variable_markers::{VALUE_MARKER, VARIABLE_MARKERS};

/// An example value for a parameter. Parameters can't contain the value placeholder.
pub(super) fn example_value(document: &Value, parameter: &Value) -> Value {
    let schema = parameter.get("schema").unwrap_or(parameter);
    let content = parameter.get("content").and_then(Value::as_object);
    if let Some(media) = content.and_then(|content| content.values().next()) {
        let schema = media.get("schema").unwrap_or(&Value::Null);
        let example = schema::first_example(document, media)
            .unwrap_or_else(|| generate_sample(document, schema));
        return Value::String(fwit_plan::json::to_compact_string(&replace_markers_with_literal(
            example,
        )));
    }
    replace_markers_with_literal(
        schema::first_example(document, parameter)
            .unwrap_or_else(|| generate_sample(document, schema)),
    )
}

/// Replaces the value markers by literal text.
fn replace_markers_with_literal(value: Value) -> Value {
    match value {
        Value::String(text) => {
            Value::String(text.replace(VALUE_MARKER, "text").replace(VARIABLE_MARKERS, ""))
        }
        Value::Array(list) => {
            Value::Array(list.into_iter().map(replace_markers_with_literal).collect())
        }
        Value::Object(fields) => fields
            .into_iter()
            .map(|(name, value)| (name, replace_markers_with_literal(value)))
            .collect(),
        other => other,
    }
}

pub(super) fn json_to_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => fwit_plan::json::to_compact_string(other),
    }
}

/// An example of a parameter as text.
pub(super) fn example_text(document: &Value, parameter: &Value) -> String {
    match example_value(document, parameter) {
        Value::Array(list) => list.iter().map(json_to_text).collect::<Vec<_>>().join(","),
        other => json_to_text(&other),
    }
}

//! Serializes a query parameter in the style that the document gives it.

use serde_json::{Map, Value};

use super::parameter::parameter_name;
use super::parameter_example::{example_value, json_to_text};
use super::refs::resolve_ref;
use super::sample::reference_sample;
use super::schema;

/// Names and values of a query parameter in its style.
pub(super) fn query_pairs(document: &Value, parameter: &Value) -> Vec<(String, String)> {
    let get_str = |at: &str| parameter.get(at).and_then(Value::as_str);
    let name = parameter_name(parameter).unwrap_or_default();
    let style = get_str("style").or(get_str("collectionFormat"));
    let is_swagger_2 = parameter.get("schema").is_none() && parameter.get("content").is_none();
    // Version 2 joins lists with commas, and 3 repeats the name.
    let by_default =
        style.is_none_or(|style| style == "form") && !is_swagger_2 || style == Some("multi");
    let explode = parameter.get("explode").and_then(Value::as_bool).unwrap_or(by_default);
    let separator = match style {
        Some("pipeDelimited" | "pipes") => "|",
        Some("spaceDelimited" | "ssv") => " ",
        Some("tsv") => "\t",
        _ => ",",
    };
    let single = |text: String| vec![(name.to_string(), text)];
    let deep = |fields: &Map<String, Value>| {
        fields
            .iter()
            .map(|(field, value)| (format!("{name}[{field}]"), json_to_text(value)))
            .collect()
    };
    let reference = reference_sample(document, name, parameter);
    let value = match reference.unwrap_or_else(|| example_value(document, parameter)) {
        Value::Object(fields) if schema::first_example(document, parameter).is_none() => {
            Value::Object(retain_required_or_example_fields(document, parameter, fields))
        }
        value => value,
    };
    match value {
        Value::Array(list) if explode => {
            list.iter().map(|item| (name.to_string(), json_to_text(item))).collect()
        }
        Value::Array(list) => {
            single(list.iter().map(json_to_text).collect::<Vec<_>>().join(separator))
        }
        Value::Object(fields) if style == Some("deepObject") => deep(&fields),
        Value::Object(fields) if explode && !is_swagger_2 => {
            fields.iter().map(|(field, value)| (field.clone(), json_to_text(value))).collect()
        }
        Value::Object(fields) => {
            let parts =
                fields.iter().flat_map(|(field, value)| [field.clone(), json_to_text(value)]);
            single(parts.collect::<Vec<_>>().join(separator))
        }
        other => single(json_to_text(&other)),
    }
}

/// The members of an object that its schema requires, or has examples for.
fn retain_required_or_example_fields(
    document: &Value,
    parameter: &Value,
    fields: Map<String, Value>,
) -> Map<String, Value> {
    let schema = resolve_ref(document, parameter.get("schema").unwrap_or(parameter));
    let names = schema.get("required").and_then(Value::as_array);
    let is_required = |name: &String| names.is_some_and(|names| names.iter().any(|n| n == name));
    let has_example = |name: &String| {
        let field = schema.get("properties").and_then(|fields| fields.get(name));
        field.is_some_and(|field| schema::first_example(document, field).is_some())
    };
    fields.into_iter().filter(|(name, _)| is_required(name) || has_example(name)).collect()
}

//! Fills the path and the query of a documented operation.

use std::collections::BTreeMap;

use fwit_plan::protocol::encode_query_value;
use serde_json::{Map, Value};

use super::sample::{self, example_text, example_value, json_to_text, reference_sample};
use super::{has_location, is_required, parameter_name, resolve_ref};
use crate::id_names::is_key_container_name;
use crate::placeholders::{KEY_PLACEHOLDER, VARIABLE_START, reference_marker};

/// Which parameter of a path becomes the key.
#[derive(Clone, Copy)]
pub(super) enum KeyParameter {
    None,
    /// The one with this index, whose values a create returns.
    At(usize),
    /// The last one, unless it names a container, or keys don't fit its schema.
    LastIfSuitable,
}

/// The path with the key and the required query parameters. Another parameter of the path gets its
/// entry in `parents`, or else its documented value, which is added to `examples`. Otherwise it
/// remains an unresolved reference.
pub(super) fn fill_path_and_query(
    document: &Value,
    path: &str,
    parameters: &[&Value],
    key_parameter: KeyParameter,
    parents: &BTreeMap<usize, String>,
    examples: &mut Vec<String>,
) -> String {
    let mut out = path.to_string();
    let variables: Vec<&str> =
        path.split('{').skip(1).filter_map(|part| part.split('}').next()).collect();
    for (i, variable) in variables.iter().enumerate() {
        let known = parameters
            .iter()
            .find(|p| has_location(p, "path") && parameter_name(p) == Some(variable));
        let key = known.map_or(Some(KEY_PLACEHOLDER), |p| key_placeholder(document, p));
        let key = match key_parameter {
            KeyParameter::None => None,
            KeyParameter::At(index) => (index == i).then(|| key.unwrap_or(KEY_PLACEHOLDER)),
            KeyParameter::LastIfSuitable => {
                key.filter(|_| i + 1 == variables.len() && !is_key_container_name(variable))
            }
        };
        let text = if let Some(id) = key.or(parents.get(&i).map(String::as_str)) {
            id.to_string()
        } else if let Some(known) = known.filter(|p| sample::has_documented_value(document, p)) {
            let example = encode_query_value(&example_text(document, known));
            examples.push(format!("{variable} = {example}"));
            example
        } else {
            reference_marker(&encode_query_value(variable)) + "}"
        };
        out = out.replacen(&format!("{{{variable}}}"), &text, 1);
    }
    let encode = |text: &str| match text.starts_with(VARIABLE_START) {
        true => text.into(),
        false => encode_query_value(text),
    };
    for parameter in parameters.iter().filter(|p| has_location(p, "query") && is_required(p)) {
        for (name, value) in query_pairs(document, parameter) {
            out.push(if out.contains('?') { '&' } else { '?' });
            out.push_str(&format!("{}={}", encode_query_value(&name), encode(&value)));
        }
    }
    out
}

/// The key placeholder that fits the parameter's schema, if any.
fn key_placeholder(document: &Value, parameter: &Value) -> Option<&'static str> {
    let schema = resolve_ref(document, parameter.get("schema").unwrap_or(parameter));
    let format = schema.get("format").and_then(Value::as_str).unwrap_or_default();
    match sample::schema_type(schema) {
        "integer" | "number" => Some("${key|number}"),
        _ if schema.get("enum").is_some() || schema.get("const").is_some() => None,
        _ if ["uuid", "date", "date-time"].contains(&format) => None,
        _ => Some(KEY_PLACEHOLDER),
    }
}

/// Names and values of a query parameter in its style.
fn query_pairs(document: &Value, parameter: &Value) -> Vec<(String, String)> {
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
        Value::Object(fields) if sample::first_example(document, parameter).is_none() => {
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
        field.is_some_and(|field| sample::first_example(document, field).is_some())
    };
    fields.into_iter().filter(|(name, _)| is_required(name) || has_example(name)).collect()
}

//! Parameters in paths, queries and headers.

use serde_json::{Map, Value};

use super::super::OWN_VALUE;
use super::super::address::is_container;
use super::refs::resolved;
use super::schema;
use crate::protocol::encode_query;

pub(super) fn is_in(parameter: &Value, place: &str) -> bool {
    parameter.get("in").and_then(Value::as_str) == Some(place)
}

pub(super) fn is_required(parameter: &Value) -> bool {
    parameter.get("required").and_then(Value::as_bool) == Some(true)
}

pub(super) fn name(parameter: &Value) -> Option<&str> {
    parameter.get("name").and_then(Value::as_str)
}

/// The parameters of an operation and of its path. The operation's replace those of the same name.
pub(super) fn all<'a>(
    json: &'a Value,
    of_path: Option<&'a Value>,
    operation: &'a Value,
) -> Vec<&'a Value> {
    let mut found: Vec<&Value> = Vec::new();
    let lists = [of_path, operation.get("parameters")].into_iter().flatten();
    for parameter in lists.filter_map(Value::as_array).flatten() {
        let parameter = resolved(json, parameter);
        let same = |known: &&mut &Value| {
            ["name", "in"].iter().all(|field| known.get(field) == parameter.get(field))
        };
        match found.iter_mut().find(same) {
            Some(known) => *known = parameter,
            None => found.push(parameter),
        }
    }
    found
}

/// An example of a parameter. Parameters can't have the place for the request's value.
fn value(json: &Value, parameter: &Value) -> Value {
    let schema = parameter.get("schema").unwrap_or(parameter);
    let content = parameter.get("content").and_then(Value::as_object);
    if let Some(media) = content.and_then(|content| content.values().next()) {
        let schema = media.get("schema").unwrap_or(&Value::Null);
        let example = schema::example(json, media).unwrap_or_else(|| schema::sample(json, schema));
        return Value::String(crate::json::write(&plain(example)));
    }
    plain(schema::example(json, parameter).unwrap_or_else(|| schema::sample(json, schema)))
}

/// Replaces the places for the request's value.
fn plain(value: Value) -> Value {
    match value {
        Value::String(text) => Value::String(text.replace(OWN_VALUE, "text")),
        Value::Array(list) => Value::Array(list.into_iter().map(plain).collect()),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, value)| (name, plain(value))).collect()
        }
        other => other,
    }
}

pub(super) fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => crate::json::write(other),
    }
}

/// An example of a parameter as text.
pub(super) fn example(json: &Value, parameter: &Value) -> String {
    match value(json, parameter) {
        Value::Array(list) => list.iter().map(text).collect::<Vec<_>>().join(","),
        other => text(&other),
    }
}

/// The path with examples for its parameters. The last one becomes the key, unless it names what
/// holds keys, or keys don't fit its schema. Required query parameters are appended.
pub(super) fn filled(json: &Value, path: &str, parameters: &[&Value]) -> String {
    let mut out = path.to_string();
    let places: Vec<&str> =
        path.split('{').skip(1).filter_map(|part| part.split('}').next()).collect();
    for (i, place) in places.iter().enumerate() {
        let known = parameters.iter().find(|p| is_in(p, "path") && name(p) == Some(place));
        let key = known.map_or(Some("${key}"), |p| key(json, p));
        let is_key = i + 1 == places.len() && !is_container(place);
        let text = match key.filter(|_| is_key) {
            Some(key) => key.to_string(),
            None => known.map_or_else(|| "1".into(), |p| encode_query(&example(json, p))),
        };
        out = out.replacen(&format!("{{{place}}}"), &text, 1);
    }
    for parameter in parameters.iter().filter(|p| is_in(p, "query") && is_required(p)) {
        for (name, value) in pairs(json, parameter) {
            out.push(if out.contains('?') { '&' } else { '?' });
            out.push_str(&format!("{}={}", encode_query(&name), encode_query(&value)));
        }
    }
    out
}

/// The place for a key that fits the parameter's schema, if there is one.
fn key(json: &Value, parameter: &Value) -> Option<&'static str> {
    let schema = resolved(json, parameter.get("schema").unwrap_or(parameter));
    let format = schema.get("format").and_then(Value::as_str).unwrap_or_default();
    match schema::kind(schema) {
        "integer" | "number" => Some("${key|number}"),
        _ if schema.get("enum").is_some() || schema.get("const").is_some() => None,
        _ if ["uuid", "date", "date-time"].contains(&format) => None,
        _ => Some("${key}"),
    }
}

/// The members of an object that its schema requires, or has examples for.
fn required(json: &Value, parameter: &Value, fields: Map<String, Value>) -> Map<String, Value> {
    let schema = resolved(json, parameter.get("schema").unwrap_or(parameter));
    let names = schema.get("required").and_then(Value::as_array);
    let is_required = |name: &String| names.is_some_and(|names| names.iter().any(|n| n == name));
    let has_example = |name: &String| {
        let field = schema.get("properties").and_then(|fields| fields.get(name));
        field.is_some_and(|field| schema::example(json, field).is_some())
    };
    fields.into_iter().filter(|(name, _)| is_required(name) || has_example(name)).collect()
}

/// Names and values of a query parameter in its style.
fn pairs(json: &Value, parameter: &Value) -> Vec<(String, String)> {
    let word = |at: &str| parameter.get(at).and_then(Value::as_str);
    let name = name(parameter).unwrap_or_default();
    let style = word("style").or(word("collectionFormat"));
    let is_old = parameter.get("schema").is_none() && parameter.get("content").is_none();
    // Version 2 joins lists with commas, and 3 repeats the name.
    let by_default = style.is_none_or(|style| style == "form") && !is_old || style == Some("multi");
    let explode = parameter.get("explode").and_then(Value::as_bool).unwrap_or(by_default);
    let sign = match style {
        Some("pipeDelimited" | "pipes") => "|",
        Some("spaceDelimited" | "ssv") => " ",
        Some("tsv") => "\t",
        _ => ",",
    };
    let single = |text: String| vec![(name.to_string(), text)];
    let deep = |fields: &Map<String, Value>| {
        fields.iter().map(|(field, value)| (format!("{name}[{field}]"), text(value))).collect()
    };
    let value = match value(json, parameter) {
        Value::Object(fields) if schema::example(json, parameter).is_none() => {
            Value::Object(required(json, parameter, fields))
        }
        value => value,
    };
    match value {
        Value::Array(list) if explode => {
            list.iter().map(|item| (name.to_string(), text(item))).collect()
        }
        Value::Array(list) => single(list.iter().map(text).collect::<Vec<_>>().join(sign)),
        Value::Object(fields) if style == Some("deepObject") => deep(&fields),
        Value::Object(fields) if explode && !is_old => {
            fields.iter().map(|(field, value)| (field.clone(), text(value))).collect()
        }
        Value::Object(fields) => {
            let parts = fields.iter().flat_map(|(field, value)| [field.clone(), text(value)]);
            single(parts.collect::<Vec<_>>().join(sign))
        }
        other => single(text(&other)),
    }
}

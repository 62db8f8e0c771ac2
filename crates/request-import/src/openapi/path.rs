//! Fills in the parameters of an operation's URL.

use std::collections::BTreeMap;

use fwit_plan::protocol::encode_query_value;
use serde_json::Value;

use super::parameter::{has_location, is_required, parameter_name};
use super::parameter_example::example_text;
use super::query::query_pairs;
use super::refs::resolve_ref;
use super::schema;
use crate::id_names::is_key_container_name;
use crate::placeholders::KEY_PLACEHOLDER;
use crate::reference_markers::reference_marker;
use crate::variable_markers::VARIABLE_START;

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
        } else if let Some(known) = known.filter(|p| schema::has_documented_value(document, p)) {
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
    match schema::schema_type(schema) {
        "integer" | "number" => Some("${key|number}"),
        _ if schema.get("enum").is_some() || schema.get("const").is_some() => None,
        _ if ["uuid", "date", "date-time"].contains(&format) => None,
        _ => Some(KEY_PLACEHOLDER),
    }
}

//! Reads the declarations of an operation's parameters.

use serde_json::Value;

use super::refs::resolve_ref;

pub(super) fn has_location(parameter: &Value, location: &str) -> bool {
    parameter.get("in").and_then(Value::as_str) == Some(location)
}

pub(super) fn is_required(parameter: &Value) -> bool {
    parameter.get("required").and_then(Value::as_bool) == Some(true)
}

pub(super) fn parameter_name(parameter: &Value) -> Option<&str> {
    parameter.get("name").and_then(Value::as_str)
}

/// The parameters of an operation and of its path. The operation's replace those of the same name.
pub(super) fn merge_path_and_operation_parameters<'a>(
    document: &'a Value,
    path_parameters: Option<&'a Value>,
    operation: &'a Value,
) -> Vec<&'a Value> {
    let mut found: Vec<&Value> = Vec::new();
    let lists = [path_parameters, operation.get("parameters")].into_iter().flatten();
    for parameter in lists.filter_map(Value::as_array).flatten() {
        let parameter = resolve_ref(document, parameter);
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

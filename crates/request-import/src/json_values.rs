//! Lists the values of a JSON body with their pointers.

use fwit_plan::json::{parse_keeping_digits, text_of_value};
use serde_json::Value;

/// This and the next limit bound the time and the memory for one response.
const MAX_JSON_DEPTH: usize = 8;
const MAX_JSON_VALUES: usize = 20_000;

/// A string or a number in a JSON document.
#[derive(Clone, Debug)]
pub(crate) struct JsonValue {
    pub pointer: String,
    pub text: String,
}

/// The outer values come first.
pub(crate) fn list_json_values(body: &str) -> Vec<JsonValue> {
    let json = parse_keeping_digits(body).unwrap_or_default();
    let mut values = Vec::new();
    let mut level = vec![(String::new(), &json)];
    for _ in 0..MAX_JSON_DEPTH {
        let children = level.iter().flat_map(|(pointer, value)| {
            children_of(value)
                .into_iter()
                .map(move |(step, child)| (format!("{pointer}/{step}"), child))
        });
        level = children.take(MAX_JSON_VALUES.saturating_sub(values.len())).collect();
        let scalars = level.iter().filter(|(_, value)| value.is_string() || value.is_number());
        values.extend(scalars.map(|(pointer, value)| JsonValue {
            pointer: pointer.clone(),
            text: text_of_value(value).0.into(),
        }));
    }
    values
}

fn children_of(json: &Value) -> Vec<(String, &Value)> {
    match json {
        Value::Array(items) => {
            items.iter().enumerate().map(|(i, item)| (i.to_string(), item)).collect()
        }
        Value::Object(members) => {
            members.iter().map(|(name, value)| (escape_json_pointer_segment(name), value)).collect()
        }
        _ => Vec::new(),
    }
}

pub(crate) fn escape_json_pointer_segment(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

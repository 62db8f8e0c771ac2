//! Reads the JSON of imported documents and bodies, within limits, and lists its values.

use fwit_plan::json::{keep_digits_of_body, parse_keeping_digits, text_of_value};
use serde_json::Value;

use crate::placeholders::Placeholders;

/// This and the next limit bound the time and the memory for one response.
const MAX_JSON_DEPTH: usize = 8;
const MAX_JSON_VALUES: usize = 20_000;

/// A string or a number in a JSON document.
#[derive(Clone, Debug)]
pub(crate) struct JsonValue {
    pub pointer: String,
    pub text: String,
}

impl JsonValue {
    /// The last step of its pointer.
    pub fn name(&self) -> &str {
        self.pointer.rsplit('/').next().unwrap_or_default()
    }

    pub fn is_in_list(&self) -> bool {
        self.pointer.split('/').any(is_index)
    }

    pub fn pointer_for_all_items(&self) -> String {
        Vec::from_iter(self.pointer.split('/').map(|step| if is_index(step) { "*" } else { step }))
            .join("/")
    }
}

fn is_index(step: &str) -> bool {
    step.parse::<usize>().is_ok()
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

/// Parses strictly. `None` for a scalar, and for an object with duplicate member names.
pub(crate) fn parse_json_object_or_array(text: &str) -> Option<Value> {
    let json = fwit_plan::json::parse_json(keep_digits_of_body(text).as_bytes()).ok();
    json.filter(|json: &Value| {
        (json.is_object() || json.is_array())
            && count_object_members(json) == count_colons_outside_strings(text)
    })
}

/// Parses a text as a JSON array or object. Typographic quotes are read as plain ones, and unquoted
/// placeholders get quotes. An object with duplicate member names gives `None`, because a `Value`
/// can't represent it.
pub(crate) fn parse_lenient_json(text: &str) -> Option<Value> {
    if !text.trim_start().starts_with(['{', '[']) {
        return None;
    }
    let read = parse_json_object_or_array;
    let plain = |text: &str| text.replace(['“', '”', '„'], "\"");
    read(text)
        .or_else(|| read(&quote_bare_placeholders(text)).filter(|_| text.has_placeholder()))
        .or_else(|| read(&quote_bare_placeholders(&plain(text))).filter(|_| text.contains('“')))
}

/// The number of members of all objects in a value.
fn count_object_members(json: &Value) -> usize {
    match json {
        Value::Array(list) => list.iter().map(count_object_members).sum(),
        Value::Object(fields) => {
            fields.len() + fields.values().map(count_object_members).sum::<usize>()
        }
        _ => 0,
    }
}

/// The number of colons in a JSON text that are outside of its strings.
fn count_colons_outside_strings(text: &str) -> usize {
    chars_outside_strings(text).filter(|(_, c)| *c == ':').count()
}

/// The characters of a JSON text that are outside of its strings, with their positions.
fn chars_outside_strings(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut inside = false;
    let mut escaped = false;
    text.char_indices().filter(move |(_, c)| {
        let quote = *c == '"' && !escaped;
        escaped = *c == '\\' && !escaped;
        inside ^= quote;
        !inside && !quote
    })
}

/// Quotes the placeholders that are outside of JSON strings.
fn quote_bare_placeholders(text: &str) -> String {
    let starts = chars_outside_strings(text).filter(|(at, _)| text[*at..].starts_with("${"));
    let mut out = String::new();
    let mut done = 0;
    for (at, _) in starts {
        if at < done {
            continue;
        }
        let Some(end) = text[at..].find('}').map(|end| at + end + 1) else { break };
        let name = &text[at + 2..end - 1];
        // Keys and values are always strings. Others keep the type that the user intended.
        let encoder =
            if ["key", "value"].contains(&name) || name.contains('|') { "" } else { "|typed" };
        out += &format!("{}\"${{{name}{encoder}}}\"", &text[done..at]);
        done = end;
    }
    out + &text[done..]
}

/// Limits of a JSON document. A parsed object needs about 650 bytes, another value up to 100.
const MAX_JSON_OBJECTS: usize = 1_000_000;
const MAX_DOCUMENT_VALUES: usize = 4_000_000;

/// Rejects a document before parsing if its values would need more than about 1 GB.
pub(crate) fn check_json_size(text: &str) -> Result<(), String> {
    let mut objects = 0;
    let mut values = 0;
    let mut in_string = false;
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => in_string = !in_string,
            b'{' if !in_string => objects += 1,
            b'[' | b',' if !in_string => values += 1,
            _ => {}
        }
        if objects > MAX_JSON_OBJECTS || values > MAX_DOCUMENT_VALUES {
            return Err(format!(
                "This JSON document is too large: it has more than {MAX_JSON_OBJECTS} objects or \
                 {MAX_DOCUMENT_VALUES} values. Remove the paths or entries that the test does not need."
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::import_protocol;

    #[test]
    fn rejects_oversized_json_before_parsing() {
        let document = |item: &str, count| format!("{{\"openapi\":[{}", item.repeat(count));
        for text in [document("{},", MAX_JSON_OBJECTS), document("0,", MAX_DOCUMENT_VALUES)] {
            assert!(import_protocol(&text).unwrap_err().contains("too large"));
        }
        let in_string = format!("{{\"a\":\"\\\"{}\"}}", "{".repeat(MAX_JSON_OBJECTS + 1));
        assert_eq!(check_json_size(&in_string), Ok(()));
    }
}

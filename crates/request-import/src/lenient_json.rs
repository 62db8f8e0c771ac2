//! Parses JSON bodies as people paste them: with typographic quotes and unquoted placeholders.

use fwit_plan::json::keep_digits_of_body;
use serde_json::Value;

use crate::placeholders::Placeholders;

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

//! Visits the named values of a request's body or query: JSON, forms, multipart, XML, GraphQL and
//! `name: value` lines. Bodies may have placeholders, so they need not be valid in their format.

mod syntax;

use serde_json::Value;

use self::syntax::{FoundField, find_field};
use crate::protocol::{encode_query_value, percent_decode};

/// Receives a field's name, and may change its value.
pub type FieldEditor<'a> = &'a mut dyn FnMut(&str, &mut String);

/// Maximum depth of documents within the values of others.
const MAX_NESTING: u32 = 3;

pub(crate) fn edit_body_fields(body: &mut Value, edit: FieldEditor) {
    edit_json("", body, edit);
}

pub(crate) fn edit_query_fields(query: &str, edit: FieldEditor) -> String {
    edit_form(query, MAX_NESTING, edit)
}

fn edit_json(name: &str, value: &mut Value, edit: FieldEditor) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| edit_json(name, item, edit)),
        Value::Object(members) => {
            // A pair such as `{"name": "password", "value": "…"}` is one field.
            let label = members.get("name").and_then(Value::as_str).map(String::from);
            for (name, value) in members {
                edit_json(label.as_ref().filter(|_| name == "value").unwrap_or(name), value, edit);
            }
        }
        Value::String(text) => edit_value(name, text, MAX_NESTING, edit),
        // Other numbers with a secret's name are settings, such as `session_timeout`.
        Value::Number(number) if name.to_ascii_lowercase().ends_with("password") => {
            let mut text = number.to_string();
            edit(name, &mut text);
            if text != number.to_string() {
                *value = text.into();
            }
        }
        _ => {}
    }
}

/// Edits a value, and then the fields of a document in it.
fn edit_value(name: &str, text: &mut String, depth: u32, edit: FieldEditor) {
    if !name.is_empty() {
        edit(name, text);
    }
    edit_url_password(text, edit);
    let Some(depth) = depth.checked_sub(1) else { return };
    // Parsing also finds lists and pairs, but misses members with duplicate names.
    if text.trim_start().starts_with(['{', '['])
        && name.is_empty()
        && let Ok(mut json) = crate::json::parse_json::<Value>(text.as_bytes())
    {
        let original = json.clone();
        edit_json("body", &mut json, edit);
        if json != original {
            *text = crate::json::to_compact_string(&json);
        }
    }
    *text = match text.split_once('?') {
        _ if is_form(text) => edit_form(text, depth, edit),
        Some((url, query)) if !url.contains([' ', '"', '<', '\n']) && is_form(query) => {
            format!("{url}?{}", edit_form(query, depth, edit))
        }
        _ => edit_document(text, name.is_empty(), depth, edit),
    };
}

/// Whether a text is one line that begins with `name=`.
fn is_form(text: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|c| is_name_char(c) || "%[]+&".contains(c))
    };
    !text.trim_end().contains('\n') && text.split_once('=').is_some_and(|(name, _)| is_name(name))
}

/// Edits the password in `postgres://user:password@host`.
fn edit_url_password(text: &mut String, edit: FieldEditor) -> Option<()> {
    let start = text.find("://")? + "://".len();
    let authority = text[start..].split(['/', '?', ' ', '"', '\n']).next()?;
    let range = start + authority.find(':')? + 1..start + authority.rfind('@')?;
    let mut password = text.get(range.clone())?.to_string();
    edit("password", &mut password);
    text.replace_range(range, &password);
    Some(())
}

fn edit_form(form: &str, depth: u32, edit: FieldEditor) -> String {
    let fields = form.split('&').map(|field| {
        let Some((name, value)) = field.split_once('=') else { return field.to_string() };
        let decoded = percent_decode(&value.replace('+', " "));
        let mut edited = decoded.clone();
        edit_value(&percent_decode(name), &mut edited, depth, edit);
        match edited {
            _ if edited == decoded => field.into(),
            // Percent-encoding would turn a placeholder into plain text.
            _ if edited.contains("${") => format!("{name}={edited}"),
            _ => format!("{name}={}", encode_query_value(&edited)),
        }
    });
    fields.collect::<Vec<_>>().join("&")
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_-.".contains(c)
}

/// Looks for a value after each word. Only a whole body can have values without quotes.
fn edit_document(text: &str, is_whole_body: bool, depth: u32, edit: FieldEditor) -> String {
    let mut out = String::new();
    let mut copied = 0;
    let mut at = 0;
    while let Some(start) = text[at..].find(is_name_char).map(|offset| at + offset) {
        at = text[start..].find(|c| !is_name_char(c)).map_or(text.len(), |length| start + length);
        let rest = &text[at..];
        let field = find_field(&text[..start], &text[start..at], rest, is_whole_body);
        let Some(FoundField { name, value: range }) = field else { continue };

        // A value in double quotes may have the escapes of JSON.
        let literal = rest
            .get(range.start.saturating_sub(1)..=range.end)
            .filter(|literal| literal.starts_with('"'));
        let unescaped: Option<String> =
            literal.and_then(|literal| crate::json::parse_json(literal.as_bytes()).ok());
        let value = unescaped.as_deref().unwrap_or(&rest[range.clone()]);
        let mut edited = value.to_string();
        edit_value(name, &mut edited, depth, edit);
        if edited != value {
            let quoted = crate::json::to_compact_string(&edited);
            out += &text[copied..at + range.start];
            out += if unescaped.is_some() { &quoted[1..quoted.len() - 1] } else { &edited };
            copied = at + range.end;
            at = copied;
        }
    }
    out + &text[copied..]
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn any_text_is_unchanged_without_edits(text in r#"(a|é|form-data; name|[-<>/:="'\\&?%{\[ \r\n]){0,40}"#) {
            let mut body = Value::String(text.clone());
            edit_body_fields(&mut body, &mut |_, _| ());
            proptest::prop_assert_eq!(&body, &text);
            edit_body_fields(&mut body, &mut |_, value| value.clear());
            proptest::prop_assert!(body.as_str().unwrap().len() <= text.len());
        }
    }
}

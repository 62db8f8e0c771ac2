//! Visits the named values of a request's body or query: JSON, forms, multipart, XML, GraphQL and
//! `name: value` lines. Bodies may have placeholders, so they need not be valid in their format.

use std::ops::Range;

use serde_json::Value;

use crate::protocol::{encode_query_value, percent_decode};

/// Receives a field's name, and may change its value.
pub type FieldEditor<'a> = &'a mut dyn FnMut(&str, &mut String);

/// Maximum depth of documents within the values of others.
const MAX_NESTING: u32 = 3;
/// Bounds the search for a tag's or a header's end, bytes.
const MAX_MARKUP_BYTES: usize = 512;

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
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|c| is_name_char(c) || "%[]+&".contains(c))
    };
    let is_form = |text: &str| {
        !text.trim_end().contains('\n')
            && text.split_once('=').is_some_and(|(name, _)| is_name(name))
    };
    *text = match text.split_once('?') {
        _ if is_form(text) => edit_form(text, depth, edit),
        Some((url, query)) if !url.contains([' ', '"', '<', '\n']) && is_form(query) => {
            format!("{url}?{}", edit_form(query, depth, edit))
        }
        _ => edit_document(text, name.is_empty(), depth, edit),
    };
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
        let Some((name, range)) = field else { continue };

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

/// The name of the field that `word` introduces, and the range of its value in `rest`.
fn find_field<'a>(
    before: &str,
    word: &'a str,
    rest: &'a str,
    is_whole_body: bool,
) -> Option<(&'a str, Range<usize>)> {
    if let Some(field) = multipart_field(before, rest).or_else(|| element_text(before, word, rest))
    {
        return Some(field);
    }
    if let Some(range) = quoted_value(rest)
        && !is_in_part_header(before)
    {
        return Some((word, range));
    }
    if !is_whole_body || word.eq_ignore_ascii_case("content-disposition") {
        return None;
    }
    Some((word, line_value(before, rest)?))
}

fn markup_prefix(text: &str) -> &str {
    &text[..text.floor_char_boundary(MAX_MARKUP_BYTES)]
}

fn is_in_part_header(before: &str) -> bool {
    before.trim_end().ends_with("form-data;")
}

/// The name and the content of a part, if `rest` follows the word `name` in its header.
fn multipart_field<'a>(before: &str, rest: &'a str) -> Option<(&'a str, Range<usize>)> {
    let header = markup_prefix(rest).strip_prefix('=').filter(|_| is_in_part_header(before))?;
    let name = header.trim_start_matches('"').split(['"', ';', '\r', '\n']).next()?;
    let start = 1 + ["\r\n\r\n", "\n\n"]
        .iter()
        .find_map(|blank| Some(header.find(blank)? + blank.len()))?;
    let content = rest[start..].split("\n--").next()?.trim_end_matches('\r');
    Some((name, start..start + content.len()))
}

/// The name and the text of an XML element without children.
fn element_text<'a>(before: &str, word: &'a str, rest: &'a str) -> Option<(&'a str, Range<usize>)> {
    before.strip_suffix('<')?;
    let (tag, _) = markup_prefix(rest).split_once('>').filter(|(tag, _)| !tag.ends_with('/'))?;
    let name =
        tag.strip_prefix(':').and_then(|local| local.split_whitespace().next()).unwrap_or(word);
    let content = rest[tag.len() + 1..].trim_start();
    let (content, end) =
        content.strip_prefix("<![CDATA[").map_or((content, "<"), |data| (data, "]]>"));
    let start = rest.len() - content.len();
    Some((name, start..start + content.split(end).next()?.trim_end().len()))
}

/// The text in quotes after `name:`, `"name":` or `name=`, also as the first item of a list.
fn quoted_value(rest: &str) -> Option<Range<usize>> {
    let value =
        rest.strip_prefix(['"', '\'']).unwrap_or(rest).trim_start().strip_prefix([':', '='])?;
    let value = value.trim_start().trim_start_matches('[').trim_start();
    let quote = value.chars().next().filter(|c| ['"', '\''].contains(c))?;
    let start = rest.len() - value.len() + 1;
    let mut is_escaped = false;
    let length = rest[start..].find(|c| {
        let is_end = c == quote && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_end
    })?;
    Some(start..start + length)
}

/// The rest of a line that begins with `name:` or `name =`, unless it is a variable or a block.
fn line_value(before: &str, rest: &str) -> Option<Range<usize>> {
    let before = before.trim_end_matches([' ', '\t', '-']);
    let value = rest.trim_start_matches(' ').strip_prefix([':', '='])?.trim_start_matches(' ');
    let is_field =
        (before.is_empty() || before.ends_with('\n')) && !value.starts_with(['$', '{', '[']);
    let start = rest.len() - value.len();
    is_field.then(|| start..start + value.lines().next().unwrap_or_default().len())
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

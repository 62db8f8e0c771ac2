//! Reads and writes JSON, in the same way for all of fwit's files.
//!
//! The meaning of each file is defined in its own module.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};

/// A JSON parse error with its location.
#[derive(Clone, Debug, Default, PartialEq, Eq, thiserror::Error)]
#[error("{message} at {location}")]
pub struct JsonError {
    /// The field's path, line and column, as far as known: `load.entities (line 3, column 17)`.
    pub location: String,
    /// The field's path; empty at the top.
    pub path: String,
    pub message: String,
    /// For an unknown field, the fields that its object may have.
    pub valid_fields: Vec<String>,
}

impl JsonError {
    /// `has_position`: whether the user can see the text.
    fn new(text: &[u8], error: &serde_json::Error, has_position: bool) -> JsonError {
        let full = error.to_string();
        let line = error.line();
        let column = error.column();
        let path = field_path_at(text, line, column);
        let position = format!("line {line}, column {column}");
        let location = match (path.is_empty(), has_position) {
            (true, true) => position,
            (true, false) => "the top".into(),
            (false, true) => format!("{path} ({position})"),
            (false, false) => path.clone(),
        };
        let message = full.strip_suffix(&format!(" at line {line} column {column}"));
        let (message, valid_fields) = describe_serde_error(message.unwrap_or(&full));
        JsonError { location, path, message, valid_fields }
    }
}

/// Parses a file, which must be a JSON object. An array is rejected, because serde would read its
/// items as the struct's fields, in order.
pub fn parse_object<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    if text.trim_ascii_start().first() == Some(&b'[') {
        let message = "expected an object, not a list".to_string();
        return Err(JsonError { location: "the top".to_string(), message, ..JsonError::default() });
    }
    parse_json(text)
}

/// Parses a complete JSON text.
pub fn parse_json<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    serde_json::from_slice(text).map_err(|error| JsonError::new(text, &error, true))
}

/// Deserializes a JSON value.
pub fn from_value<T: DeserializeOwned>(value: &serde_json::Value) -> Result<T, JsonError> {
    let text = to_compact_string(value);
    // `from_str` would compile a second reader for each type.
    serde_json::from_slice(text.as_bytes())
        .map_err(|error| JsonError::new(text.as_bytes(), &error, false))
}

/// Returns JSON text without white space.
pub fn to_compact_string<T: Serialize + ?Sized>(value: &T) -> String {
    // This fails only for maps whose keys are not strings. The types of fwit's files have none.
    escape_c1_controls(serde_json::to_string(value).unwrap_or_default())
}

/// Returns indented JSON text, with one field per line.
pub fn to_pretty_string<T: Serialize + ?Sized>(value: &T) -> String {
    // As in `to_compact_string`.
    escape_c1_controls(serde_json::to_string_pretty(value).unwrap_or_default())
}

/// JSON allows U+0080 to U+009F in strings, but a terminal would execute them.
fn escape_c1_controls(json: String) -> String {
    /// The first byte of U+0080 to U+00BF in UTF-8.
    const LEAD_BYTE: u8 = 0xc2;
    let is_c1 = |c: char| ('\u{80}'..='\u{9f}').contains(&c);
    if memchr::memchr(LEAD_BYTE, json.as_bytes()).is_none() || !json.contains(is_c1) {
        return json;
    }
    let escape = |c: char| if is_c1(c) { format!("\\u{:04x}", u32::from(c)) } else { c.into() };
    json.chars().map(escape).collect()
}

/// For `#[serde(with)]`: stores a value as a JSON string, for message formats without field names.
pub mod as_json_string {
    use serde::de::{DeserializeOwned, Error};
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<T: Serialize, S: Serializer>(
        value: &T,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        super::to_compact_string(value).serialize(serializer)
    }

    pub fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        super::parse_json(String::deserialize(deserializer)?.as_bytes()).map_err(D::Error::custom)
    }
}

/// Maximum length of a wrong value in a message.
const MAX_QUOTED_CHARS: usize = 60;

/// The message, and for an unknown field the valid names.
fn describe_serde_error(text: &str) -> (String, Vec<String>) {
    if let Some((name, valid)) = parse_unknown_name(text, "unknown field `") {
        let message = format!("unknown field “{name}” ({})", suggest_name(name, &valid));
        return (message, valid.into_iter().map(String::from).collect());
    }
    if let Some((name, valid)) = parse_unknown_name(text, "unknown variant `") {
        return (format!("unknown value “{name}” ({})", suggest_name(name, &valid)), Vec::new());
    }
    let message =
        describe_mismatch(text).unwrap_or_else(|| text.replacen('`', "“", 1).replacen('`', "”", 1));
    (message, Vec::new())
}

/// The unknown name and the valid ones, if serde's message begins with `prefix`.
fn parse_unknown_name<'a>(text: &'a str, prefix: &str) -> Option<(&'a str, Vec<&'a str>)> {
    let (name, list) = text.strip_prefix(prefix)?.rsplit_once("`, expected ")?;
    let between_backticks = list.split('`').skip(1).step_by(2);
    Some((name, between_backticks.collect()))
}

/// `None` unless serde's message is about a wrong type, value or length.
fn describe_mismatch(text: &str) -> Option<String> {
    let split_after = |prefix: &str| text.strip_prefix(prefix)?.rsplit_once(", expected ");
    if let Some((length, expected)) = split_after("invalid length ") {
        return Some(format!("expected {}, not a list of {length}", describe_expected(expected)));
    }
    let (found, expected) =
        split_after("invalid type: ").or_else(|| split_after("invalid value: "))?;
    Some(format!("expected {}, not {}", describe_expected(expected), describe_found(found)))
}

fn describe_expected(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65,535",
        "u32" => "a whole number from 0 to 4,294,967,295",
        "u64" | "usize" => "a whole number from 0 up",
        "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a string" | "a borrowed string" => "text in quotes",
        "a sequence" => "a list",
        "a map" => "an object",
        "variant identifier" => "a name",
        _ if expected.starts_with("struct ") => "an object",
        _ if expected.starts_with("enum ") => "a name",
        _ if expected.contains("tuple") => "a list of another length",
        other => other,
    }
}

fn describe_found(found: &str) -> String {
    match found {
        "map" => "an object".into(),
        "sequence" => "a list".into(),
        "unit variant" => "a name".into(),
        _ => match found.strip_prefix("string ") {
            Some(text) => {
                format!("the text {}", text.chars().take(MAX_QUOTED_CHARS).collect::<String>())
            }
            None => found.split('`').nth(1).unwrap_or(found).into(),
        },
    }
}

/// The time to compare a name grows with its length, and a file may have any.
const MAX_COMPARED_CHARS: usize = 100;

/// A misspelling has at most one edit for this many bytes of the valid name.
const BYTES_PER_EDIT: usize = 3;

/// Shorter names begin alike by chance.
const MIN_PREFIX_BYTES: usize = 4;

/// The candidate that `name` is probably a misspelling of.
pub(crate) fn closest_name<'a>(
    name: &str,
    valid: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let name = name.chars().take(MAX_COMPARED_CHARS).collect::<String>().to_lowercase();
    let distance = |known: &'a str| {
        let edits = strsim::osa_distance(&name, known);
        let shorter = name.len().min(known.len());
        let is_prefix =
            shorter >= MIN_PREFIX_BYTES && (known.starts_with(&name) || name.starts_with(known));
        let is_close = BYTES_PER_EDIT * edits <= known.len().max(BYTES_PER_EDIT);
        (is_close || is_prefix).then_some((edits, known))
    };
    valid.into_iter().filter_map(distance).min_by_key(|(edits, _)| *edits).map(|(_, known)| known)
}

/// `write “a”` if a valid name is close, and otherwise a list of all.
pub fn suggest_name(name: &str, valid: &[&str]) -> String {
    match closest_name(name, valid.iter().copied()) {
        Some(closest) => format!("write “{closest}”"),
        None => format!("choose one of: {}", valid.join(", ")),
    }
}

/// The texts around the digits of such a number, inside its string.
#[derive(Clone, Copy)]
struct Affixes {
    prefix: &'static str,
    suffix: &'static str,
}

/// A request's body has such a number as `"${number(19.90)}"`.
const PLACEHOLDER: Affixes = Affixes { prefix: "${number(", suffix: ")}" };
/// Marks such a number in other documents. It is a private-use character.
const MARKER: &str = "\u{e002}";

/// With `members`, only the numbers within members of that name are quoted.
fn quote_inexact_numbers<'a>(
    text: &'a str,
    Affixes { prefix, suffix }: Affixes,
    members: Option<&[&str]>,
) -> Cow<'a, str> {
    let bytes = text.as_bytes();
    let mut out = String::new();
    let mut copied = 0;
    let mut at = 0;
    // The current depth, and that of the object in which one of the `members` is being read.
    let mut depth = 0_usize;
    let mut member_depth = None;
    let mut last_string = "";
    while let Some(byte) = bytes.get(at) {
        let start = at;
        at += 1;
        match byte {
            b'"' => {
                at = end_of_string(bytes, at);
                last_string = text.get(start + 1..at).unwrap_or_default();
                at += 1;
            }
            b':' if members.is_some_and(|names| names.contains(&last_string)) => {
                member_depth = member_depth.or(Some(depth));
            }
            b'{' | b'[' => depth += 1,
            b',' | b'}' | b']' => {
                member_depth = member_depth.filter(|outer| *outer < depth);
                if *byte != b',' {
                    depth = depth.saturating_sub(1);
                }
            }
            b'-' | b'0'..=b'9' => {
                at += bytes[at..].iter().take_while(|b| b"0123456789+-.eE".contains(b)).count();
                let digits = &text[start..at];
                let is_inside = members.is_none() || member_depth.is_some();
                if is_inside && is_inexact(digits) {
                    out.extend([&text[copied..start], "\"", prefix, digits, suffix, "\""]);
                    copied = at;
                }
            }
            _ => {}
        }
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(out + &text[copied..]) }
}

fn is_inexact(digits: &str) -> bool {
    /// Every whole number with this many digits fits into 64 bits.
    const MAX_EXACT_DIGITS: usize = 18;
    (digits.len() > MAX_EXACT_DIGITS || !digits.bytes().all(|byte| byte.is_ascii_digit()))
        && digits.parse::<Number>().is_ok_and(|number| number.to_string() != digits)
}

/// The JSON of a request's body, with placeholders for such numbers.
pub fn keep_digits_of_body(text: &str) -> Cow<'_, str> {
    quote_inexact_numbers(text, PLACEHOLDER, None)
}

/// The same for all bodies in a plan, an experiment or a protocol.
pub fn keep_digits_in_bodies(text: &str) -> Cow<'_, str> {
    quote_inexact_numbers(text, PLACEHOLDER, Some(&FIELDS_WITH_EXACT_NUMBERS))
}

/// The fields in which people write what a request sends, or what its response must have.
pub(crate) const FIELDS_WITH_EXACT_NUMBERS: [&str; 7] =
    ["body", "form", "headers", "is", "json", "multipart", "set"];

/// The number of a string that is such a placeholder.
pub fn digits_of_placeholder(text: &str) -> Option<&str> {
    let digits = text.strip_prefix(PLACEHOLDER.prefix)?.strip_suffix(PLACEHOLDER.suffix)?;
    digits.parse::<Number>().is_ok().then_some(digits)
}

/// Parses a document whose values are then read with [`text_of_value`].
pub fn parse_keeping_digits(text: &str) -> Option<Value> {
    let marked = quote_inexact_numbers(text, Affixes { prefix: MARKER, suffix: "" }, None);
    parse_json(marked.as_bytes()).ok()
}

/// The content of a string, or else the JSON text. Also returns whether it is the latter.
pub fn text_of_value(value: &Value) -> (Cow<'_, str>, bool) {
    if let Some(text) = value.as_str().filter(|text| !text.starts_with(MARKER)) {
        return (text.into(), false);
    }
    let json = to_compact_string(value);
    let start = format!("\"{MARKER}");
    let mut parts = json.split(&start);
    let first = parts.next().unwrap_or_default().to_string();
    (parts.fold(first, |out, part| out + &part.replacen('"', "", 1)).into(), true)
}

/// Replaces `//`, `#` and `/* */` comments and trailing commas by spaces, so that all other
/// characters keep their lines and columns.
pub(crate) fn blank_comments_and_trailing_commas(text: &[u8]) -> Vec<u8> {
    let mut out = text.to_vec();
    if json_strip_comments::strip_slice(&mut out).is_err() {
        // It has stopped at a lone slash, which must stay for the parser's error.
        let slash = out.iter_mut().zip(text).rfind(|(blanked, written)| **blanked != **written);
        slash.into_iter().for_each(|(blanked, written)| *blanked = *written);
    }
    out.iter_mut()
        .zip(text)
        .filter(|(_, written)| **written == b'\n')
        .for_each(|(b, _)| *b = b'\n');
    out
}

/// One step of a path.
enum PathSegment<'t> {
    /// In the object that begins at this offset, at this key; no key yet before the first one.
    Key(usize, &'t [u8]),
    /// In a list, at this index.
    Index(usize),
}

/// Calls `visit` with the path and the offset of each key and each list item. Returns the path at
/// the end of the text. It is only used after an error: deserializers that track the path of every
/// value take three times as long.
fn scan<'t>(
    text: &'t [u8],
    visit: &mut dyn FnMut(&[PathSegment<'t>], usize),
) -> Vec<PathSegment<'t>> {
    let mut path = Vec::new();
    let mut at = 0;
    let mut is_key = false;
    let mut is_item = false;
    while let Some(byte) = text.get(at) {
        if !byte.is_ascii_whitespace() && std::mem::take(&mut is_item) && *byte != b']' {
            visit(&path, at);
        }
        at += 1;
        match byte {
            b'{' => {
                path.push(PathSegment::Key(at, b""));
                is_key = true;
            }
            b'[' => {
                path.push(PathSegment::Index(0));
                is_item = true;
            }
            b'}' | b']' => drop(path.pop()),
            b':' => is_key = false,
            b',' => match path.last_mut() {
                Some(PathSegment::Index(index)) => (*index, is_item) = (*index + 1, true),
                _ => is_key = true,
            },
            b'"' => {
                let from = at;
                at = end_of_string(text, at);
                if let (true, Some(PathSegment::Key(_, key))) = (is_key, path.last_mut()) {
                    *key = text.get(from..at).unwrap_or_default();
                    visit(&path, from);
                }
                at += 1;
            }
            _ => {}
        }
    }
    path
}

fn format_path(path: &[PathSegment]) -> String {
    let mut out = String::new();
    for step in path {
        match step {
            PathSegment::Key(_, b"") => {}
            PathSegment::Key(_, key) => {
                out.push_str(if out.is_empty() { "" } else { "." });
                out.push_str(&String::from_utf8_lossy(key));
            }
            PathSegment::Index(index) => out.push_str(&format!("[{index}]")),
        }
    }
    out
}

fn line_at(text: &[u8], offset: usize) -> usize {
    1 + text.iter().take(offset).filter(|byte| **byte == b'\n').count()
}

/// The path of the value that ends at a position: `leaves[1].a`; empty at the top.
fn field_path_at(text: &[u8], line: usize, column: usize) -> String {
    let before = text.split_inclusive(|byte| *byte == b'\n').take(line.saturating_sub(1));
    let end = before.map(<[u8]>::len).sum::<usize>().saturating_add(column).min(text.len());
    format_path(&scan(text.get(..end).unwrap_or_default(), &mut |_, _| ()))
}

/// The line of the field `leaves.1.a`, or else of its closest parent that the text has.
pub(crate) fn line_of_field(text: &[u8], field: &str) -> Option<usize> {
    let mut best = None;
    let field = format!("{field}.");
    scan(text, &mut |path, offset| {
        let rest = path.iter().try_fold(field.as_bytes(), |rest, step| {
            match step {
                PathSegment::Key(_, key) => rest.strip_prefix(*key),
                PathSegment::Index(index) => rest.strip_prefix(index.to_string().as_bytes()),
            }?
            .strip_prefix(b".")
        });
        best = best.max(rest.map(|_| (path.len(), offset)));
    });
    best.map(|(_, offset)| line_at(text, offset))
}

/// The path of the first field that an object has twice.
pub(crate) fn find_duplicate_field(text: &[u8]) -> Option<String> {
    let mut seen = BTreeSet::new();
    let mut duplicate = None;
    scan(text, &mut |path, _| {
        if let Some(PathSegment::Key(object, key)) = path.last()
            && !seen.insert((*object, *key))
        {
            duplicate.get_or_insert_with(|| format_path(path));
        }
    });
    duplicate
}

/// The keys of the outermost object. The text may be truncated.
pub fn top_level_keys(text: &[u8]) -> Vec<&[u8]> {
    let mut keys = Vec::new();
    scan(text, &mut |path, _| {
        if let [PathSegment::Key(_, key)] = path {
            keys.push(*key);
        }
    });
    keys
}

/// The offset of the quote that closes a string whose content begins at `at`. Without one, it is at
/// or beyond the end of the text.
fn end_of_string(text: &[u8], mut at: usize) -> usize {
    while let Some(byte) = text.get(at).filter(|byte| **byte != b'"') {
        at += if *byte == b'\\' { 2 } else { 1 };
    }
    at
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct TestLeaf {
        a: u32,
        #[serde(default)]
        b: Option<f64>,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct TestTree {
        leaves: Vec<TestLeaf>,
    }

    #[test]
    fn an_error_names_the_field_and_the_line() {
        let error =
            parse_json::<TestTree>(b"{\"leaves\": [{\"a\": 1},\n {\"a\": -1}]}").unwrap_err();
        assert_eq!(error.location, "leaves[1].a (line 2, column 9)");
        assert_eq!(error.message, "expected a whole number from 0 to 4,294,967,295, not -1");
        let error = from_value::<TestTree>(&json!({ "leaves": [{ "a": "x" }] })).unwrap_err();
        assert_eq!(error.location, "leaves[0].a");
        assert_eq!(
            error.message,
            "expected a whole number from 0 to 4,294,967,295, not the text \"x\""
        );
        let error = from_value::<TestTree>(&json!({})).unwrap_err();
        assert_eq!(error.to_string(), "missing field “leaves” at the top");
        assert!(parse_json::<TestLeaf>(b"{\"a\":1} x").unwrap_err().message.contains("trailing"));
        // Quotes, brackets and commas within strings must be ignored. The path of a missing field
        // is that of its object.
        let text = br#"{"x,\"]{": ["\\", {}], "leaves": [{"a": 1, "b": null}, {"b": 2.5}]}"#;
        assert!(
            parse_json::<TestTree>(text).unwrap_err().location.starts_with("leaves[1] (line 1")
        );
        let error =
            from_value::<Vec<TestLeaf>>(&json!([{ "a": 1 }, { "a": 2, "b": "x" }])).unwrap_err();
        assert_eq!(error.location, "[1].b");
        assert!(parse_object::<TestLeaf>(b" [1, 2.0]").unwrap_err().message.contains("a list"));
    }

    #[test]
    fn numbers_are_read_to_the_last_bit() {
        for number in [0.1 + 0.2, 1.0 / 3.0, 5e-324, f64::MAX, 2.225_073_858_507_201_4e-308] {
            let leaf = TestLeaf { a: 1, b: Some(number) };
            let again: TestLeaf = parse_json(to_compact_string(&leaf).as_bytes()).unwrap();
            assert_eq!(again.b.map(f64::to_bits), Some(number.to_bits()));
        }
    }

    #[test]
    fn only_numbers_within_bodies_get_placeholders() {
        assert_eq!(
            keep_digits_in_bodies(r#"{"a":1.50,"body":{"b":[1.50,2],"c":"\"1.50"},"d":[1.50]}"#),
            r#"{"a":1.50,"body":{"b":["${number(1.50)}",2],"c":"\"1.50"},"d":[1.50]}"#
        );
    }

    proptest! {
        #[test]
        fn numbers_keep_their_digits(number in r"-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,25})?([eE][-+]?[0-9]{1,2})?") {
            for text in [format!(r#"{{"é\\":[{number},"{number}"]}}"#), number] {
                let parsed = parse_keeping_digits(&text).unwrap();
                prop_assert_eq!(text_of_value(&parsed), (text.as_str().into(), true));
            }
        }

        #[test]
        fn any_text_can_be_scanned(text in r#"["\\é1.0e:,\[\]{}-]{0,20}"#) {
            prop_assert!(keep_digits_of_body(&text).len() >= text.len());
        }
    }

    proptest! {
        #[test]
        fn strings_survive_among_comments(text in r##"[/*#",\\\]} a]{0,12}"##) {
            let quoted = json!(text);
            let source = format!("// \"\n{{ /* \" ] */ {quoted}: [{quoted}, # '\n], }} // end");
            let plain = blank_comments_and_trailing_commas(source.as_bytes());
            prop_assert_eq!(plain.len(), source.len());
            prop_assert_eq!(serde_json::from_slice::<Value>(&plain)?, json!({ &text: [&text] }));
        }

        #[test]
        fn any_text_keeps_its_lines(text in "[/*#\",\\\\\\]{} a\n]{0,30}") {
            let lines = |text: &[u8]| text.iter().filter(|byte| **byte == b'\n').count();
            prop_assert_eq!(lines(&blank_comments_and_trailing_commas(text.as_bytes())), lines(text.as_bytes()));
        }
    }

    #[test]
    fn a_missing_value_remains_an_error() {
        for text in ["[1,,]", "{\"a\":,}", "[/* a */ /5]", "{ /* open }"] {
            let plain = blank_comments_and_trailing_commas(text.as_bytes());
            assert!(serde_json::from_slice::<Value>(&plain).is_err(), "{text}");
        }
    }
}

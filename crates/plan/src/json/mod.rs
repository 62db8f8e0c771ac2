//! Reads and writes JSON, in the same way for all of fwit's files.
//!
//! The meaning of each file is defined in its own module.

mod comments;
mod digits;
mod messages;
mod positions;
mod suggestions;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use comments::blank_comments_and_trailing_commas;
pub(crate) use digits::keep_digits_in_bodies;
pub use digits::{digits_of_placeholder, keep_digits_of_body, parse_keeping_digits, text_of_value};
pub use positions::{find_duplicate_field, line_of_field, top_level_keys};
pub use suggestions::{closest_name, suggest_name};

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
        let path = positions::field_path_at(text, line, column);
        let position = format!("line {line}, column {column}");
        let location = match (path.is_empty(), has_position) {
            (true, true) => position,
            (true, false) => "the top".into(),
            (false, true) => format!("{path} ({position})"),
            (false, false) => path.clone(),
        };
        let message = full.strip_suffix(&format!(" at line {line} column {column}"));
        let (message, valid_fields) = messages::describe_serde_error(message.unwrap_or(&full));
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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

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
}

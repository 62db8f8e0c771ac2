//! Reads and writes JSON, in the same way for all of fwit's files.
//!
//! The meaning of each file is defined in its own module.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A JSON parse error with its location.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message} at {location}")]
pub struct JsonError {
    /// The field's path, line and column, as far as known: `load.entities (line 3, column 17)`.
    pub location: String,
    /// The error's text from serde.
    pub message: String,
}

/// Parses a file, which must be a JSON object. An array is rejected, because serde would read its
/// items as the struct's fields, in order.
pub fn parse_object<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    if text.trim_ascii_start().first() == Some(&b'[') {
        let message = "invalid type: a list, expected an object".to_string();
        return Err(JsonError { location: "the top".to_string(), message });
    }
    parse_json(text)
}

/// Parses a complete JSON text.
pub fn parse_json<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    serde_json::from_slice(text).map_err(|error| {
        let (line, column) = (error.line(), error.column());
        let (path, position) =
            (field_path_at(text, line, column), format!("line {line}, column {column}"));
        let location = if path.is_empty() { position } else { format!("{path} ({position})") };
        JsonError { location, message: message_without_position(&error) }
    })
}

/// Deserializes a JSON value.
pub fn from_value<T: DeserializeOwned>(value: &serde_json::Value) -> Result<T, JsonError> {
    let text = to_compact_string(value);
    // `from_str` would compile a second reader for each type.
    serde_json::from_slice(text.as_bytes()).map_err(|error| {
        let path = field_path_at(text.as_bytes(), error.line(), error.column());
        let location = if path.is_empty() { "the top".to_string() } else { path };
        JsonError { location, message: message_without_position(&error) }
    })
}

/// Returns JSON text without white space.
pub fn to_compact_string<T: Serialize + ?Sized>(value: &T) -> String {
    // This fails only for maps whose keys are not strings. The types of fwit's files have none.
    serde_json::to_string(value).unwrap_or_default()
}

/// Returns indented JSON text, with one field per line.
pub fn to_pretty_string<T: Serialize + ?Sized>(value: &T) -> String {
    // As in `to_compact_string`.
    serde_json::to_string_pretty(value).unwrap_or_default()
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

/// serde_json's error text, without the line and column at its end.
fn message_without_position(error: &serde_json::Error) -> String {
    let (text, line, column) = (error.to_string(), error.line(), error.column());
    let position = format!(" at line {line} column {column}");
    text.strip_suffix(&position).unwrap_or(&text).to_string()
}

/// One step of a path.
enum PathSegment<'t> {
    /// In an object, at this key; no key yet before the first one.
    Key(&'t [u8]),
    /// In a list, at this index.
    Index(usize),
}

/// The path of the value that ends at a position of a JSON text: `leaves[1].a`; empty at the top.
/// It is only computed after an error: deserializers that track the path of every value take three
/// times as long.
fn field_path_at(text: &[u8], line: usize, column: usize) -> String {
    let before = text.split_inclusive(|byte| *byte == b'\n').take(line.saturating_sub(1));
    let end = before.map(<[u8]>::len).sum::<usize>().saturating_add(column).min(text.len());
    let text = text.get(..end).unwrap_or_default();
    let (mut path, mut at, mut is_key) = (Vec::new(), 0, false);
    while let Some(byte) = text.get(at) {
        at += 1;
        match byte {
            b'{' => {
                path.push(PathSegment::Key(b""));
                is_key = true;
            }
            b'[' => path.push(PathSegment::Index(0)),
            b'}' | b']' => drop(path.pop()),
            b':' => is_key = false,
            b',' => match path.last_mut() {
                Some(PathSegment::Index(index)) => *index += 1,
                _ => is_key = true,
            },
            b'"' => {
                let from = at;
                while let Some(byte) = text.get(at).filter(|byte| **byte != b'"') {
                    at += if *byte == b'\\' { 2 } else { 1 };
                }
                if let (true, Some(PathSegment::Key(key))) = (is_key, path.last_mut()) {
                    *key = text.get(from..at).unwrap_or_default();
                }
                at += 1;
            }
            _ => {}
        }
    }
    let mut out = String::new();
    for step in path {
        match step {
            PathSegment::Key(b"") => {}
            PathSegment::Key(key) => {
                out.push_str(if out.is_empty() { "" } else { "." });
                out.push_str(&String::from_utf8_lossy(key));
            }
            PathSegment::Index(index) => out.push_str(&format!("[{index}]")),
        }
    }
    out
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
        assert_eq!(error.message, "invalid value: integer `-1`, expected u32");
        let error = from_value::<TestTree>(&json!({ "leaves": [{ "a": "x" }] })).unwrap_err();
        assert_eq!(error.location, "leaves[0].a");
        assert_eq!(error.message, "invalid type: string \"x\", expected u32");
        let error = from_value::<TestTree>(&json!({})).unwrap_err();
        assert_eq!(error.to_string(), "missing field `leaves` at the top");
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

//! Reads and writes JSON, in the same way for all of fwit's files.
//!
//! The meaning of each file is defined in its own module.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// Why a text could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{what} at {place}")]
pub struct JsonError {
    /// The field's path, line and column, as far as known: `load.entities (line 3, column 17)`.
    pub place: String,
    /// The error's text from serde.
    pub what: String,
}

/// Reads a file, which must be a JSON object. From a list, serde would read the items as the fields
/// of a struct, in their order.
pub fn read_file<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    if text.trim_ascii_start().first() == Some(&b'[') {
        let what = "invalid type: a list, expected an object".to_string();
        return Err(JsonError { place: "the top".to_string(), what });
    }
    read(text)
}

/// Reads a whole JSON text.
pub fn read<'de, T: Deserialize<'de>>(text: &'de [u8]) -> Result<T, JsonError> {
    serde_json::from_slice(text).map_err(|error| {
        let (line, column) = (error.line(), error.column());
        let (path, position) =
            (path_at(text, line, column), format!("line {line}, column {column}"));
        let place = if path.is_empty() { position } else { format!("{path} ({position})") };
        JsonError { place, what: what(&error) }
    })
}

/// Converts a JSON value.
pub fn read_value<T: DeserializeOwned>(value: &serde_json::Value) -> Result<T, JsonError> {
    let text = write(value);
    // `from_str` would compile a second reader for each type.
    serde_json::from_slice(text.as_bytes()).map_err(|error| {
        let path = path_at(text.as_bytes(), error.line(), error.column());
        let place = if path.is_empty() { "the top".to_string() } else { path };
        JsonError { place, what: what(&error) }
    })
}

/// Returns JSON text without white space.
pub fn write<T: Serialize + ?Sized>(value: &T) -> String {
    // This fails only for maps whose keys are not strings. The types of fwit's files have none.
    serde_json::to_string(value).unwrap_or_default()
}

/// Returns indented JSON text, with one field per line.
pub fn pretty<T: Serialize + ?Sized>(value: &T) -> String {
    // As in `write`.
    serde_json::to_string_pretty(value).unwrap_or_default()
}

/// For serde's attribute `with`: a value as its JSON text, in messages whose format has no names
/// for fields.
pub mod as_text {
    use serde::de::{DeserializeOwned, Error};
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<T: Serialize, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
        super::write(value).serialize(to)
    }

    pub fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(
        from: D,
    ) -> Result<T, D::Error> {
        super::read(String::deserialize(from)?.as_bytes()).map_err(D::Error::custom)
    }
}

/// serde_json's error text, without the line and column at its end.
fn what(error: &serde_json::Error) -> String {
    let (text, line, column) = (error.to_string(), error.line(), error.column());
    let position = format!(" at line {line} column {column}");
    text.strip_suffix(&position).unwrap_or(&text).to_string()
}

/// One step of a path.
enum Step<'t> {
    /// In an object, at this key; no key yet before the first one.
    Under(&'t [u8]),
    /// In a list, at this index.
    At(usize),
}

/// The path of the value that ends at a position of a JSON text: `leaves[1].a`; empty at the top.
/// It is only computed after an error: deserializers that track the path of every value take three
/// times as long.
fn path_at(text: &[u8], line: usize, column: usize) -> String {
    let before = text.split_inclusive(|byte| *byte == b'\n').take(line.saturating_sub(1));
    let end = before.map(<[u8]>::len).sum::<usize>().saturating_add(column).min(text.len());
    let text = text.get(..end).unwrap_or_default();
    let (mut path, mut at, mut is_key) = (Vec::new(), 0, false);
    while let Some(byte) = text.get(at) {
        at += 1;
        match byte {
            b'{' => {
                path.push(Step::Under(b""));
                is_key = true;
            }
            b'[' => path.push(Step::At(0)),
            b'}' | b']' => drop(path.pop()),
            b':' => is_key = false,
            b',' => match path.last_mut() {
                Some(Step::At(place)) => *place += 1,
                _ => is_key = true,
            },
            b'"' => {
                let from = at;
                while let Some(byte) = text.get(at).filter(|byte| **byte != b'"') {
                    at += if *byte == b'\\' { 2 } else { 1 };
                }
                if let (true, Some(Step::Under(key))) = (is_key, path.last_mut()) {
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
            Step::Under(b"") => {}
            Step::Under(key) => {
                out.push_str(if out.is_empty() { "" } else { "." });
                out.push_str(&String::from_utf8_lossy(key));
            }
            Step::At(place) => out.push_str(&format!("[{place}]")),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Leaf {
        a: u32,
        #[serde(default)]
        b: Option<f64>,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Tree {
        leaves: Vec<Leaf>,
    }

    #[test]
    fn an_error_names_the_field_and_the_line() {
        let error = read::<Tree>(b"{\"leaves\": [{\"a\": 1},\n {\"a\": -1}]}").unwrap_err();
        assert_eq!(error.place, "leaves[1].a (line 2, column 9)");
        assert_eq!(error.what, "invalid value: integer `-1`, expected u32");
        let error = read_value::<Tree>(&json!({ "leaves": [{ "a": "x" }] })).unwrap_err();
        assert_eq!(error.place, "leaves[0].a");
        assert_eq!(error.what, "invalid type: string \"x\", expected u32");
        let error = read_value::<Tree>(&json!({})).unwrap_err();
        assert_eq!(error.to_string(), "missing field `leaves` at the top");
        assert!(read::<Leaf>(b"{\"a\":1} x").unwrap_err().what.contains("trailing"));
        // Quotes, brackets and commas within strings must be ignored. The path of a missing field
        // is that of its object.
        let text = br#"{"x,\"]{": ["\\", {}], "leaves": [{"a": 1, "b": null}, {"b": 2.5}]}"#;
        assert!(read::<Tree>(text).unwrap_err().place.starts_with("leaves[1] (line 1"));
        let error =
            read_value::<Vec<Leaf>>(&json!([{ "a": 1 }, { "a": 2, "b": "x" }])).unwrap_err();
        assert_eq!(error.place, "[1].b");
        assert!(read_file::<Leaf>(b" [1, 2.0]").unwrap_err().what.contains("a list"));
    }

    #[test]
    fn numbers_are_read_to_the_last_bit() {
        for number in [0.1 + 0.2, 1.0 / 3.0, 5e-324, f64::MAX, 2.225_073_858_507_201_4e-308] {
            let leaf = Leaf { a: 1, b: Some(number) };
            let again: Leaf = read(write(&leaf).as_bytes()).unwrap();
            assert_eq!(again.b.map(f64::to_bits), Some(number.to_bits()));
        }
    }
}

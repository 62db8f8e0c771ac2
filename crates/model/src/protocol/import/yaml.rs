//! Converts YAML to JSON, for API descriptions. Aliases are copied, so the size of the result is
//! limited.

use std::collections::HashMap;

use saphyr_parser::{Event, Parser, ScalarStyle};
use serde_json::{Map, Number, Value};

/// Most values in a document, including copies made by aliases.
const VALUES_MAX: usize = 500_000;
/// Deepest nesting of lists and maps.
const DEPTH_MAX: usize = 100;

/// A list or a map that is not closed yet.
enum Open {
    List(Vec<Value>),
    /// The map, and a key whose value has not been read yet.
    Map(Map<String, Value>, Option<String>),
}

#[derive(Default)]
struct Reader {
    open: Vec<(Open, usize)>,
    anchors: HashMap<usize, (Value, usize)>,
    values: usize,
    whole: Option<Value>,
}

/// Converts the first document in a text.
///
/// # Errors
/// The YAML is invalid, or too large. The error has the reason.
pub(super) fn read(text: &str) -> Result<Value, String> {
    let mut reader = Reader::default();
    for event in Parser::new_from_str(text) {
        let (event, _) = event.map_err(|error| error.to_string())?;
        reader.take(event)?;
        if let Some(whole) = reader.whole.take() {
            return Ok(whole);
        }
    }
    Err("it is empty".into())
}

impl Reader {
    fn take(&mut self, event: Event<'_>) -> Result<(), String> {
        let begin = |reader: &mut Reader, open, anchor| {
            reader.open.push((open, anchor));
            let deep = reader.open.len() > DEPTH_MAX;
            if deep { Err(format!("it is more than {DEPTH_MAX} levels deep")) } else { Ok(()) }
        };
        match event {
            Event::Scalar(text, style, anchor, _) => {
                let value = match style {
                    ScalarStyle::Plain => plain(&text),
                    _ => Value::String(text.into_owned()),
                };
                // A key keeps its notation: `200`, `yes`.
                if let Some((Open::Map(_, key @ None), _)) = self.open.last_mut() {
                    *key = Some(match value {
                        Value::String(text) => text,
                        other => other.to_string(),
                    });
                    return Ok(());
                }
                self.add(value, anchor, 1)
            }
            Event::Alias(anchor) => {
                // An alias inside its own value is not known yet.
                let known = self.anchors.get(&anchor).cloned();
                let (value, size) = known.ok_or("an alias refers to what it is a part of")?;
                self.add(value, 0, size)
            }
            Event::SequenceStart(anchor, _) => begin(self, Open::List(Vec::new()), anchor),
            Event::MappingStart(anchor, _) => begin(self, Open::Map(Map::new(), None), anchor),
            Event::SequenceEnd | Event::MappingEnd => match self.open.pop() {
                Some((Open::List(list), anchor)) => self.add(Value::Array(list), anchor, 1),
                Some((Open::Map(map, _), anchor)) => {
                    self.add(Value::Object(merged(map)), anchor, 1)
                }
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }

    /// Adds a value to the open list or map. `size`: the number of values that it adds.
    fn add(&mut self, value: Value, anchor: usize, size: usize) -> Result<(), String> {
        self.values += size;
        if self.values > VALUES_MAX {
            return Err(format!("its aliases make more than {VALUES_MAX} values of it"));
        }
        if anchor > 0 {
            let size = count(&value);
            self.anchors.insert(anchor, (value.clone(), size));
        }
        match self.open.last_mut() {
            None => self.whole = Some(value),
            Some((Open::List(list), _)) => list.push(value),
            Some((Open::Map(map, key), _)) => {
                // JSON allows only strings as keys.
                let key = key.take().ok_or("a key is no text")?;
                map.insert(key, value);
            }
        }
        Ok(())
    }
}

/// Adds the fields of the maps at the key `<<` that the map does not have itself.
fn merged(mut map: Map<String, Value>) -> Map<String, Value> {
    let added = match map.remove("<<") {
        Some(Value::Array(list)) => list,
        Some(value) => vec![value],
        None => return map,
    };
    for added in added {
        if let Value::Object(fields) = added {
            for (name, value) in fields {
                map.entry(name).or_insert(value);
            }
        }
    }
    map
}

fn count(value: &Value) -> usize {
    1 + match value {
        Value::Array(list) => list.iter().map(count).sum(),
        Value::Object(map) => map.values().map(count).sum(),
        _ => 0,
    }
}

/// Converts a scalar without quotes.
fn plain(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => Value::Bool(true),
        "false" | "False" | "FALSE" => Value::Bool(false),
        // A number is converted only if JSON writes it in the same way: `1.10` and `007` stay
        // strings.
        _ => match text.parse::<Number>() {
            Ok(number) if number.to_string() == text => Value::Number(number),
            _ => Value::String(text.to_string()),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    #[test]
    fn it_reads_what_api_descriptions_have() {
        let text = "a: &x [1, '2', 3.5, yes, ~]\nb: {200: *x, null: no}\nc: |\n  two\n  lines\n\
                    d: 1.10\ne:\n- f: true\n  g:\n";
        let wanted = json!({
            "a": [1, "2", 3.5, "yes", null], "b": { "200": [1, "2", 3.5, "yes", null], "null": "no" },
            "c": "two\nlines\n", "d": "1.10", "e": [{ "f": true, "g": null }],
        });
        assert_eq!(read(text), Ok(wanted));
        let text = "a: &a {x: 1, y: 1}\nb: &b {z: 3}\nc: {<<: *a, y: 2}\nd:\n  <<: [*a, *b]\n";
        let value = read(text).unwrap();
        assert_eq!(value["c"], json!({ "x": 1, "y": 2 }));
        assert_eq!(value["d"], json!({ "x": 1, "y": 1, "z": 3 }));
    }

    #[test]
    fn what_has_no_end_is_refused() {
        assert!(read("a: &x [*x]\n").unwrap_err().contains("alias"));
        assert!(read(&"[".repeat(200)).unwrap_err().contains("levels deep"));
        assert!(read("? [a]\n: 1\n").unwrap_err().contains("no text"));
        assert!(read("").is_err() && read("a: [\n").is_err());
    }

    proptest! {
        #[test]
        fn json_is_yaml(numbers in proptest::collection::vec(any::<i32>(), 0..9), text in "[ -~]{0,20}") {
            let value = json!({ "n": numbers, "t": text, "o": { "x": text } });
            prop_assert_eq!(read(&value.to_string()), Ok(value));
        }

        #[test]
        fn no_text_makes_it_panic(text in "[-a&*:\\[\\]{}?|> \n'\"#,!%]{0,40}") {
            let _ = read(&text);
        }
    }
}

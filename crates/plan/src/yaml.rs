//! Converts YAML to JSON, for plans and API descriptions. Aliases are copied, so the size of the
//! result is limited.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};

use saphyr_parser::{Event, Parser, ScalarStyle};
use serde_json::{Map, Number, Value};

/// Limit per document, including copies made by aliases.
const MAX_VALUES: usize = 500_000;
/// Limit of the text that anchors and aliases copy.
const MAX_COPIED_BYTES: usize = 128 * 1024 * 1024;
const MAX_NESTING_DEPTH: usize = 100;

/// A list or a map that is not closed yet.
enum UnclosedYamlCollection {
    List(Vec<Value>),
    /// The map, and a key whose value has not been read yet.
    Map(Map<String, Value>, Option<String>),
}

#[derive(Default)]
struct YamlToJsonBuilder {
    open: Vec<(UnclosedYamlCollection, usize)>,
    anchors: HashMap<usize, (Value, usize)>,
    value_count: usize,
    copied_bytes: usize,
    root: Option<Value>,
    /// Only for a file of fwit's own, which is read strictly: the line of each value, by the hash
    /// of its path.
    lines: Option<HashMap<u64, usize>>,
    /// The hashes of the open collections' paths.
    open_paths: Vec<u64>,
}

fn child_path(parent: u64, step: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one((parent, step))
}

/// Converts the first document in a text.
///
/// # Errors
/// The YAML is invalid, or too large. The error has the reason.
pub fn yaml_to_json(text: &str) -> Result<Value, String> {
    let mut reader = YamlToJsonBuilder::default();
    for event in Parser::new_from_str(text) {
        let (event, _) = event.map_err(|error| error.to_string())?;
        reader.handle_event(event)?;
        if let Some(whole) = reader.root.take() {
            return Ok(whole);
        }
    }
    Err("it is empty".into())
}

/// Converts a plan to JSON text in which each value is on the line that it has in the YAML.
///
/// # Errors
/// The YAML is invalid or too large, or it has a key twice, or a second document.
pub fn to_json_text(text: &str) -> Result<String, String> {
    let mut reader = YamlToJsonBuilder { lines: Some(HashMap::new()), ..Default::default() };
    for event in Parser::new_from_str(text) {
        let (event, span) =
            event.map_err(|error| format!("line {}: {}", error.marker().line(), error.info()))?;
        let line = span.start.line();
        let is_value = matches!(
            event,
            Event::Scalar(..)
                | Event::Alias(_)
                | Event::SequenceStart(..)
                | Event::MappingStart(..)
        );
        if reader.root.is_some() && is_value {
            if matches!(&event, Event::Scalar(text, ..) if parse_plain_scalar(text).is_null()) {
                continue;
            }
            return Err(format!(
                "line {line}: a second document begins. Put each into a file of its own"
            ));
        }
        // A field is on the line of its key.
        if let (true, Some(path), Some(lines)) =
            (is_value, reader.path_of_next_value(&event), &mut reader.lines)
        {
            lines.entry(path).or_insert(line);
        }
        reader.handle_event(event).map_err(|error| format!("line {line}: {error}"))?;
    }
    let mut writer =
        LineKeepingWriter { lines: reader.lines.unwrap_or_default(), line: 1, text: String::new() };
    writer.write(&reader.root.ok_or("it is empty")?, 0);
    Ok(writer.text)
}

struct LineKeepingWriter {
    lines: HashMap<u64, usize>,
    line: usize,
    text: String,
}

impl LineKeepingWriter {
    fn write(&mut self, value: &Value, path: u64) {
        let (brackets, children): (_, Vec<_>) = match value {
            Value::Array(list) => (['[', ']'], list.iter().map(|item| (None, item)).collect()),
            Value::Object(map) => {
                (['{', '}'], map.iter().map(|(key, item)| (Some(key), item)).collect())
            }
            scalar => return self.text.push_str(&scalar.to_string()),
        };
        self.text.push(brackets[0]);
        for (index, (key, child)) in children.into_iter().enumerate() {
            self.text.extend((index > 0).then_some(','));
            let path = key.map_or_else(|| child_path(path, index), |key| child_path(path, key));
            while self.lines.get(&path).is_some_and(|line| self.line < *line) {
                self.text.push('\n');
                self.line += 1;
            }
            self.text.extend(key.map(|key| crate::json::to_compact_string(key) + ":"));
            self.write(child, path);
        }
        self.text.push(brackets[1]);
    }
}

impl YamlToJsonBuilder {
    /// The path of the value that an event begins, or names as a key.
    fn path_of_next_value(&self, event: &Event<'_>) -> Option<u64> {
        let parent = *self.open_paths.last()?;
        match (&self.open.last()?.0, event) {
            (UnclosedYamlCollection::List(list), _) => Some(child_path(parent, list.len())),
            (UnclosedYamlCollection::Map(_, Some(key)), _) => Some(child_path(parent, key)),
            (UnclosedYamlCollection::Map(..), Event::Scalar(key, ..)) => {
                Some(child_path(parent, &**key))
            }
            _ => None,
        }
    }

    fn handle_event(&mut self, event: Event<'_>) -> Result<(), String> {
        let is_strict = self.lines.is_some();
        match event {
            Event::SequenceStart(..) | Event::MappingStart(..) => {
                self.open_paths.push(self.path_of_next_value(&event).unwrap_or_default());
            }
            Event::SequenceEnd | Event::MappingEnd => drop(self.open_paths.pop()),
            _ => {}
        }
        let begin = |reader: &mut YamlToJsonBuilder, open, anchor| {
            reader.open.push((open, anchor));
            let deep = reader.open.len() > MAX_NESTING_DEPTH;
            if deep {
                Err(format!("it is more than {MAX_NESTING_DEPTH} levels deep"))
            } else {
                Ok(())
            }
        };
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                let value = match style {
                    _ if tag.is_some_and(|tag| tag.suffix == "str") => {
                        Value::String(text.into_owned())
                    }
                    ScalarStyle::Plain if is_strict && text.parse::<Number>().is_ok() => {
                        let is_in_body = self.open.iter().rev().skip(1).any(|(outer, _)| {
                            matches!(outer, UnclosedYamlCollection::Map(_, Some(key)) if key == "body")
                        });
                        let json = if is_in_body {
                            crate::json::keep_digits_of_body(&text)
                        } else {
                            (*text).into()
                        };
                        crate::json::parse_json(json.as_bytes()).unwrap_or_default()
                    }
                    ScalarStyle::Plain => parse_plain_scalar(&text),
                    _ => Value::String(text.into_owned()),
                };
                // A key keeps its notation: `200`, `yes`.
                if let Some((UnclosedYamlCollection::Map(map, key @ None), _)) =
                    self.open.last_mut()
                {
                    let name = key.insert(match value {
                        Value::String(text) => text,
                        other => other.to_string(),
                    });
                    if is_strict && map.contains_key(name) {
                        return Err(format!("“{name}” is given twice: remove one"));
                    }
                    return Ok(());
                }
                self.add_value(value, anchor, 1)
            }
            Event::Alias(anchor) => {
                // An alias inside its own value is not known yet.
                let known = self.anchors.get(&anchor).cloned();
                let (value, size) = known.ok_or("an alias refers to what it is a part of")?;
                self.count_copy(&value)?;
                self.add_value(value, 0, size)
            }
            Event::SequenceStart(anchor, _) => {
                begin(self, UnclosedYamlCollection::List(Vec::new()), anchor)
            }
            Event::MappingStart(anchor, _) => {
                begin(self, UnclosedYamlCollection::Map(Map::new(), None), anchor)
            }
            Event::SequenceEnd | Event::MappingEnd => match self.open.pop() {
                Some((UnclosedYamlCollection::List(list), anchor)) => {
                    self.add_value(Value::Array(list), anchor, 1)
                }
                Some((UnclosedYamlCollection::Map(map, _), anchor)) => {
                    self.add_value(Value::Object(apply_merge_key(map)), anchor, 1)
                }
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }

    fn count_copy(&mut self, value: &Value) -> Result<(), String> {
        self.copied_bytes += count_bytes(value);
        if self.copied_bytes > MAX_COPIED_BYTES {
            return Err("its aliases copy more than 128 MiB. Use fewer or shorter ones".into());
        }
        Ok(())
    }

    /// Adds a value to the open list or map. `size`: the number of values that it adds.
    fn add_value(&mut self, value: Value, anchor: usize, size: usize) -> Result<(), String> {
        self.value_count += size;
        if self.value_count > MAX_VALUES {
            return Err(format!(
                "it has more than {MAX_VALUES} values, counting each use of an alias. Remove what is not needed"
            ));
        }
        if anchor > 0 {
            self.count_copy(&value)?;
            let size = count_values(&value);
            self.anchors.insert(anchor, (value.clone(), size));
        }
        match self.open.last_mut() {
            None => self.root = Some(value),
            Some((UnclosedYamlCollection::List(list), _)) => list.push(value),
            Some((UnclosedYamlCollection::Map(map, key), _)) => {
                // JSON allows only strings as keys.
                let key = key.take().ok_or("a key is not a string")?;
                map.insert(key, value);
            }
        }
        Ok(())
    }
}

/// Adds the fields of the maps at the key `<<` that the map does not have itself.
fn apply_merge_key(mut map: Map<String, Value>) -> Map<String, Value> {
    let added = match map.shift_remove("<<") {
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

/// The length of a value's texts and keys. Each value counts as much as it takes in memory.
fn count_bytes(value: &Value) -> usize {
    size_of::<Value>()
        + match value {
            Value::String(text) => text.len(),
            Value::Array(list) => list.iter().map(count_bytes).sum(),
            Value::Object(map) => map.iter().map(|(key, item)| key.len() + count_bytes(item)).sum(),
            _ => 0,
        }
}

fn count_values(value: &Value) -> usize {
    1 + match value {
        Value::Array(list) => list.iter().map(count_values).sum(),
        Value::Object(map) => map.values().map(count_values).sum(),
        _ => 0,
    }
}

/// Converts a scalar without quotes.
pub(crate) fn parse_plain_scalar(text: &str) -> Value {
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
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn parses_yaml_features_used_by_openapi() {
        let text = "a: &x [1, '2', 3.5, yes, ~]\nb: {200: *x, null: no}\nc: |\n  two\n  lines\n\
                    d: 1.10\ne:\n- f: true\n  g:\n";
        let expected = json!({
            "a": [1, "2", 3.5, "yes", null], "b": { "200": [1, "2", 3.5, "yes", null], "null": "no" },
            "c": "two\nlines\n", "d": "1.10", "e": [{ "f": true, "g": null }],
        });
        assert_eq!(yaml_to_json(text), Ok(expected));
        let text = "a: &a {x: 1, y: 1}\nb: &b {z: 3}\nc: {<<: *a, y: 2}\nd:\n  <<: [*a, *b]\n";
        let value = yaml_to_json(text).unwrap();
        assert_eq!(value["c"], json!({ "x": 1, "y": 2 }));
        assert_eq!(value["d"], json!({ "x": 1, "y": 1, "z": 3 }));
    }

    #[test]
    fn rejects_cyclic_deep_and_invalid_yaml() {
        assert!(yaml_to_json("a: &x [*x]\n").unwrap_err().contains("alias"));
        assert!(yaml_to_json(&"[".repeat(200)).unwrap_err().contains("levels deep"));
        assert!(yaml_to_json("? [a]\n: 1\n").unwrap_err().contains("not a string"));
        assert!(yaml_to_json("").is_err() && yaml_to_json("a: [\n").is_err());
    }

    proptest! {
        #[test]
        fn parses_json_as_yaml(numbers in proptest::collection::vec(any::<i32>(), 0..9), text in "[ -~]{0,20}") {
            let value = json!({ "n": numbers, "t": text, "o": { "x": text } });
            prop_assert_eq!(yaml_to_json(&value.to_string()), Ok(value));
        }

        #[test]
        fn parses_arbitrary_text_without_panic(text in "[-a&*:\\[\\]{}?|> \n'\"#,!%]{0,40}") {
            let _ = yaml_to_json(&text);
            if let Ok(json) = to_json_text(&text) {
                prop_assert!(serde_json::from_str::<Value>(&json).is_ok(), "{json}");
            }
        }
    }

    #[test]
    fn aliases_of_long_texts_are_refused() {
        let long = "x".repeat(100_000);
        for anchored in [long.clone(), format!("{{? {long} : 1}}")] {
            let text = format!("a: &a {anchored}\nb: [{}]", "*a,".repeat(2_000));
            assert!(to_json_text(&text).is_err_and(|error| error.contains("128 MiB")));
        }
    }
}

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
/// The parser's anchor for a value without one.
const NO_ANCHOR: usize = 0;

/// A list or a map that is not closed yet.
enum UnclosedYamlCollection {
    List(Vec<Value>),
    /// The map, and a key whose value has not been read yet.
    Map(Map<String, Value>, Option<String>),
}

struct OpenCollection {
    content: UnclosedYamlCollection,
    anchor: usize,
    /// The hash of its path.
    path: u64,
}

impl OpenCollection {
    /// In a map, the key whose value is being read.
    fn pending_key(&self) -> Option<&str> {
        match &self.content {
            UnclosedYamlCollection::Map(_, key) => key.as_deref(),
            UnclosedYamlCollection::List(_) => None,
        }
    }
}

/// A value that aliases may copy.
#[derive(Clone)]
struct AnchoredValue {
    value: Value,
    /// The number of values in it, including itself.
    size: usize,
}

#[derive(Default)]
struct YamlToJsonBuilder {
    /// The outermost first.
    open: Vec<OpenCollection>,
    anchors: HashMap<usize, AnchoredValue>,
    value_count: usize,
    copied_bytes: usize,
    root: Option<Value>,
    /// Only for a file of fwit's own, which is read strictly: the line of each value, by the hash
    /// of its path.
    lines: Option<HashMap<u64, usize>>,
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
        let (event, span) = event
            .map_err(|error| describe_syntax_error(text, error.marker().line(), error.info()))?;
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
        if is_value
            && let Some(path) = reader.path_of_next_value(&event)
            && let Some(lines) = &mut reader.lines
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

fn describe_syntax_error(text: &str, line: usize, problem: &str) -> String {
    let source = text.lines().nth(line.saturating_sub(1)).unwrap_or_default();
    let has_bare_placeholder =
        source.split(['"', '\'']).step_by(2).any(|unquoted| unquoted.contains("${"));
    let advice = if has_bare_placeholder {
        ". Between braces or brackets, put a text with ${…} in quotes"
    } else {
        ""
    };
    format!("line {line}: {problem}{advice}")
}

struct LineKeepingWriter {
    lines: HashMap<u64, usize>,
    line: usize,
    text: String,
}

impl LineKeepingWriter {
    fn write(&mut self, value: &Value, path: u64) {
        match value {
            Value::Array(list) => {
                self.text.push('[');
                for (index, item) in list.iter().enumerate() {
                    let path = child_path(path, index);
                    self.begin_child(index, path);
                    self.write(item, path);
                }
                self.text.push(']');
            }
            Value::Object(map) => {
                self.text.push('{');
                for (index, (key, item)) in map.iter().enumerate() {
                    let path = child_path(path, key);
                    self.begin_child(index, path);
                    self.text.push_str(&crate::json::to_compact_string(key));
                    self.text.push(':');
                    self.write(item, path);
                }
                self.text.push('}');
            }
            scalar => self.text.push_str(&scalar.to_string()),
        }
    }

    /// Writes the comma and the line breaks that precede an item or a field.
    fn begin_child(&mut self, index: usize, path: u64) {
        if index > 0 {
            self.text.push(',');
        }
        while self.lines.get(&path).is_some_and(|line| self.line < *line) {
            self.text.push('\n');
            self.line += 1;
        }
    }
}

impl YamlToJsonBuilder {
    /// The path of the value that an event begins, or names as a key.
    fn path_of_next_value(&self, event: &Event<'_>) -> Option<u64> {
        let innermost = self.open.last()?;
        let parent = innermost.path;
        match (&innermost.content, event) {
            (UnclosedYamlCollection::List(list), _) => Some(child_path(parent, list.len())),
            (UnclosedYamlCollection::Map(_, Some(key)), _) => Some(child_path(parent, key)),
            (UnclosedYamlCollection::Map(..), Event::Scalar(key, ..)) => {
                Some(child_path(parent, &**key))
            }
            _ => None,
        }
    }

    fn is_strict(&self) -> bool {
        self.lines.is_some()
    }

    fn handle_event(&mut self, event: Event<'_>) -> Result<(), String> {
        if self.is_strict() {
            refuse_unknown_tag(&event)?;
        }
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                let is_tagged_string = tag.is_some_and(|tag| tag.suffix == "str");
                let is_plain = matches!(style, ScalarStyle::Plain) && !is_tagged_string;
                let key = self.open.last().and_then(OpenCollection::pending_key);
                if let Some(key) = key.filter(|key| key.contains(':') && self.is_strict())
                    && is_plain
                    && text.is_empty()
                {
                    return Err(format!("“{key}” has no value: write a space after its colon"));
                }
                let value = if is_plain && !self.keeps_spelling(&text) {
                    self.convert_plain_scalar(&text)
                } else {
                    Value::String(text.into_owned())
                };
                self.add_key_or_scalar(value, anchor)
            }
            Event::Alias(anchor) => {
                // An alias inside its own value is not known yet.
                let known = self.anchors.get(&anchor).cloned();
                let AnchoredValue { value, size } =
                    known.ok_or("an alias refers to what it is a part of")?;
                self.count_copy(&value)?;
                self.add_value(value, NO_ANCHOR, size)
            }
            Event::SequenceStart(anchor, _) => {
                self.open_collection(UnclosedYamlCollection::List(Vec::new()), anchor, &event)
            }
            Event::MappingStart(anchor, _) => {
                self.open_collection(UnclosedYamlCollection::Map(Map::new(), None), anchor, &event)
            }
            Event::SequenceEnd | Event::MappingEnd => self.close_collection(),
            _ => Ok(()),
        }
    }

    fn open_collection(
        &mut self,
        content: UnclosedYamlCollection,
        anchor: usize,
        event: &Event<'_>,
    ) -> Result<(), String> {
        let path = self.path_of_next_value(event).unwrap_or_default();
        self.open.push(OpenCollection { content, anchor, path });
        if self.open.len() > MAX_NESTING_DEPTH {
            return Err(format!("it is more than {MAX_NESTING_DEPTH} levels deep"));
        }
        Ok(())
    }

    fn close_collection(&mut self) -> Result<(), String> {
        let Some(OpenCollection { content, anchor, .. }) = self.open.pop() else { return Ok(()) };
        let value = match content {
            UnclosedYamlCollection::List(list) => Value::Array(list),
            UnclosedYamlCollection::Map(map, _) => Value::Object(apply_merge_key(map)),
        };
        self.add_value(value, anchor, 1)
    }

    /// The outermost field of a plan that decides how the scalars in it are read.
    fn enclosing_field(&self) -> Option<&str> {
        let mut keys = self.open.iter().filter_map(OpenCollection::pending_key);
        let is_body = |key: &&str| crate::json::FIELDS_WITH_EXACT_NUMBERS.contains(key);
        keys.find(is_body).filter(|_| self.is_strict())
    }

    /// Whether a scalar without quotes becomes text: a key, or the value of a header or a form.
    fn keeps_spelling(&self, text: &str) -> bool {
        let innermost = self.open.last().map(|open| &open.content);
        let is_key = matches!(innermost, Some(UnclosedYamlCollection::Map(_, None)));
        let is_field_itself = self.open.last().and_then(OpenCollection::pending_key);
        match self.enclosing_field() {
            _ if is_key => true,
            field if field == is_field_itself => false,
            Some("headers" | "set" | "multipart") => true,
            Some("form") => !parse_plain_scalar(text).is_null(),
            _ => false,
        }
    }

    /// In fwit's own files, numbers are those of YAML's core schema, and those in a body keep their
    /// digits.
    fn convert_plain_scalar(&self, text: &str) -> Value {
        let Some(number) = to_json_number(text).filter(|_| self.is_strict()) else {
            return parse_plain_scalar(text);
        };
        let keeps_digits = self.enclosing_field().is_some();
        let json = if keeps_digits {
            crate::json::keep_digits_of_body(&number)
        } else {
            number.as_str().into()
        };
        crate::json::parse_json(json.as_bytes()).unwrap_or_default()
    }

    /// A scalar is a key if the open map waits for one.
    fn add_key_or_scalar(&mut self, value: Value, anchor: usize) -> Result<(), String> {
        let is_strict = self.is_strict();
        let innermost = self.open.last_mut().map(|open| &mut open.content);
        let Some(UnclosedYamlCollection::Map(map, key @ None)) = innermost else {
            return self.add_value(value, anchor, 1);
        };
        // A key keeps its notation: `200`, `yes`.
        let name = key.insert(match value {
            Value::String(text) => text,
            other => other.to_string(),
        });
        if is_strict && map.contains_key(name) {
            return Err(format!("“{name}” is given twice: remove one"));
        }
        Ok(())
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
        if anchor != NO_ANCHOR {
            self.count_copy(&value)?;
            let size = count_values(&value);
            self.anchors.insert(anchor, AnchoredValue { value: value.clone(), size });
        }
        match self.open.last_mut().map(|open| &mut open.content) {
            None => self.root = Some(value),
            Some(UnclosedYamlCollection::List(list)) => list.push(value),
            Some(UnclosedYamlCollection::Map(map, key)) => {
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

/// A tag such as `!ENV` or `!include` asks for something that fwit would not do.
fn refuse_unknown_tag(event: &Event<'_>) -> Result<(), String> {
    const CORE_TAGS: [&str; 7] = ["bool", "float", "int", "map", "null", "seq", "str"];
    let (Event::Scalar(.., Some(tag))
    | Event::SequenceStart(_, Some(tag))
    | Event::MappingStart(_, Some(tag))) = event
    else {
        return Ok(());
    };
    if tag.handle != "!" && CORE_TAGS.contains(&tag.suffix.as_str()) {
        return Ok(());
    }
    Err(format!(
        "the tag !{} is not known: write the value itself, or put it in quotes",
        tag.suffix
    ))
}

/// The JSON of a number of YAML's core schema, such as `.5`, `+3` or `0x1F`. Digits with a leading
/// zero are no number, because YAML 1.1 and 1.2 disagree about their value.
pub(crate) fn to_json_number(text: &str) -> Option<String> {
    for (prefix, radix) in [("0x", 16), ("0o", 8)] {
        if let Some(digits) = text.strip_prefix(prefix).filter(|it| !it.starts_with('+')) {
            return Some(u64::from_str_radix(digits, radix).ok()?.to_string());
        }
    }
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let sign = if text.starts_with('-') { "-" } else { "" };
    let zero = if unsigned.starts_with('.') { "0" } else { "" };
    let decimal = if unsigned.ends_with('.') && unsigned.len() > 1 { "0" } else { "" };
    let json = format!("{sign}{zero}{unsigned}{decimal}");
    (!unsigned.starts_with('-') && json.parse::<Number>().is_ok()).then_some(json)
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

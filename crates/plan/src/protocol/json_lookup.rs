//! Finds the value at a JSON pointer while a text is parsed, without building the rest of the
//! document. This runs for most responses.

use std::fmt;

use serde::Deserialize as _;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

/// Splits a pointer into its unescaped steps (RFC 6901).
fn pointer_steps(pointer: &str) -> Vec<String> {
    pointer.split('/').skip(1).map(|step| step.replace("~1", "/").replace("~0", "~")).collect()
}

/// The value at the end of the steps. `None` if there is none, or if the text is not JSON.
fn find_in_text(steps: &[String], text: &str) -> Option<Value> {
    // The same parser as for all other JSON, so that the page contains only one.
    let mut parser = serde_json::Deserializer::from_slice(text.as_bytes());
    let found = Lookup(steps).deserialize(&mut parser).ok()?;
    parser.end().ok().and(found)
}

/// The remaining steps.
#[derive(Clone, Copy)]
struct Lookup<'a>(&'a [String]);

impl<'de> DeserializeSeed<'de> for Lookup<'_> {
    type Value = Option<Value>;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<Option<Value>, D::Error> {
        match self.0.split_first() {
            None => Value::deserialize(parser).map(Some),
            Some((step, rest)) => parser.deserialize_any(Step { step, rest: Lookup(rest) }),
        }
    }
}

/// Descends into an object or an array. Any other value ends the parsing with an error.
struct Step<'a> {
    step: &'a str,
    rest: Lookup<'a>,
}

impl<'de> Visitor<'de> for Step<'_> {
    type Value = Option<Value>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Option<Value>, A::Error> {
        let mut found = None;
        while let Some(is_match) = map.next_key_seed(KeyEquals(self.step))? {
            if is_match {
                found = map.next_value_seed(self.rest)?;
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Option<Value>, A::Error> {
        let is_canonical = self.step == "0" || !self.step.starts_with(['0', '+']);
        let index = self.step.parse::<usize>().ok().filter(|_| is_canonical);
        let mut found = None;
        for position in 0.. {
            let has_item = match index == Some(position) {
                true => items.next_element_seed(self.rest)?.map(|value| found = value).is_some(),
                false => items.next_element::<IgnoredAny>()?.is_some(),
            };
            if !has_item {
                break;
            }
        }
        Ok(found)
    }
}

/// Compares an object's key without copying it.
struct KeyEquals<'a>(&'a str);

impl<'de> DeserializeSeed<'de> for KeyEquals<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<bool, D::Error> {
        parser.deserialize_str(self)
    }
}

impl Visitor<'_> for KeyEquals<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E>(self, key: &str) -> Result<bool, E> {
        Ok(key == self.0)
    }
}

/// A JSON pointer (RFC 6901), as `serde_json` follows it. A step `*` matches all items of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JsonPointer {
    text: String,
    steps: Vec<String>,
}

impl JsonPointer {
    /// The text must be a valid pointer.
    pub(super) fn new(text: String) -> JsonPointer {
        JsonPointer { steps: pointer_steps(&text), text }
    }

    /// Parses a pointer, which is empty (the whole document) or begins with `/`.
    ///
    /// # Errors
    /// The pointer is invalid. The error is a full sentence.
    pub fn parse(text: &str) -> Result<JsonPointer, String> {
        if text.is_empty() || text.starts_with('/') {
            Ok(JsonPointer::new(text.to_string()))
        } else {
            Err(format!("“{text}” is not a JSON pointer: write /a/b/0"))
        }
    }

    /// The value at the pointer; `None` if there is none, or if it is null.
    pub fn find<'a>(&self, json: &'a Value) -> Option<&'a Value> {
        json.pointer(&self.text).filter(|value| !value.is_null())
    }

    pub fn is_whole_document(&self) -> bool {
        self.text.is_empty()
    }

    /// The value at the pointer, found without building the rest of the document.
    pub fn find_in_text(&self, json: &str) -> Option<Value> {
        find_in_text(&self.steps, json)
    }

    /// All values at the pointer, which may contain steps `*`.
    pub fn find_all<'a>(&self, json: &'a Value) -> Vec<&'a Value> {
        let mut found = vec![json];
        for step in &self.steps {
            let mut next = Vec::new();
            for value in found {
                match value {
                    Value::Array(items) if step == "*" => next.extend(items),
                    Value::Array(items) => {
                        next.extend(step.parse().ok().and_then(|index: usize| items.get(index)));
                    }
                    _ => next.extend(value.get(step)),
                }
            }
            found = next;
        }
        found.retain(|value| !value.is_null());
        found
    }
}

/// Gives each placeholder without an encoder one: `typed` if it stands for a whole value,
/// and otherwise `json`. A text that is one placeholder is the whole document.
pub fn with_json_encoders(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    let mut is_in_string = false;
    let mut is_escaped = false;
    while let Some((before, (name, after))) =
        rest.split_once("${").and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
    {
        for c in before.chars() {
            is_in_string ^= c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
        }
        out += before;
        let is_whole_value = !is_in_string
            && out.trim_end().ends_with([':', '[', ','])
            && after.trim_start().starts_with([',', ']', '}']);
        let encoder = match name.trim() {
            name if name == "$" || name.contains('|') => "",
            _ if out.trim().is_empty() && after.trim().is_empty() => "|raw",
            _ if is_in_string => "|json",
            name if name.starts_with("file(") => "|raw",
            _ if is_whole_value => "|typed",
            _ => "|json",
        };
        out.extend(["${", name, encoder, "}"]);
        rest = after;
        is_escaped = false;
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn any_json() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<u8>().prop_map(Value::from),
            "[a\"]{0,2}".prop_map(Value::from)
        ];
        leaf.prop_recursive(3, 30, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::Array),
                prop::collection::vec(("[a0/~\"]", inner), 0..5).prop_map(Value::from_iter),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        #[test]
        fn agrees_with_serde_json(json in any_json(), pointer in "(/(a|0|1|01|~0|~1|\")){0,3}", end in "|x|\\]") {
            let text = format!("{json}{end}");
            let expected = json.pointer(&pointer).filter(|_| end.is_empty());
            prop_assert_eq!(find_in_text(&pointer_steps(&pointer), &text), expected.cloned());
        }
    }
}

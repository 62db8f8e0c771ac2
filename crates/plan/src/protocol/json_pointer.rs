//! JSON pointers, extended by a step for all items of a list.

use serde_json::Value;

use super::json_lookup::{find_in_text, pointer_steps};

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

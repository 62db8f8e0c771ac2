//! Conditions on a response.

use serde_json::Value;

use super::file::BodyConditionSpec;
use super::json_pointer::JsonPointer;
use super::response_body::ResponseBody;

#[derive(Clone, Debug, PartialEq)]
enum BodyPredicate {
    Present(bool),
    Is(Value),
    SameAs(JsonPointer),
    StartsWith(String),
    Contains(String),
    /// Whether the body is empty.
    Empty(bool),
    LargerThan(u64),
    SmallerThan(u64),
}

impl BodyPredicate {
    fn compile(spec: &BodyConditionSpec) -> Result<BodyPredicate, String> {
        let same_as = spec.same_as.as_deref().map(JsonPointer::parse).transpose()?;
        let candidates = [
            spec.present.map(BodyPredicate::Present),
            spec.is.clone().map(BodyPredicate::Is),
            same_as.map(BodyPredicate::SameAs),
            spec.starts_with.clone().map(BodyPredicate::StartsWith),
            spec.contains.clone().map(BodyPredicate::Contains),
            spec.empty.map(BodyPredicate::Empty),
            spec.larger_than.map(BodyPredicate::LargerThan),
            spec.smaller_than.map(BodyPredicate::SmallerThan),
        ];
        let mut given = candidates.into_iter().flatten();
        match (given.next(), given.next()) {
            (Some(only), None) => Ok(only),
            _ => Err("needs one test: present, is, same_as, starts_with, contains, empty, \
                      larger_than or smaller_than"
                .into()),
        }
    }

    fn applies_to_header(&self) -> bool {
        matches!(
            self,
            BodyPredicate::Present(_)
                | BodyPredicate::Is(Value::String(_) | Value::Number(_))
                | BodyPredicate::StartsWith(_)
                | BodyPredicate::Contains(_)
        )
    }

    /// Some tests of a body need a pointer, and others allow none.
    fn check_use_of_pointer(&self, has_pointer: bool) -> Result<(), &'static str> {
        match self {
            BodyPredicate::LargerThan(_) | BodyPredicate::SmallerThan(_) if has_pointer => {
                Err("a size is that of the whole body: leave out the pointer")
            }
            BodyPredicate::Empty(_) if has_pointer => {
                Err("“empty” looks at the whole body: leave out the pointer")
            }
            BodyPredicate::Present(_) | BodyPredicate::SameAs(_) if !has_pointer => {
                Err("“present” and “same_as” need a pointer")
            }
            _ => Ok(()),
        }
    }

    fn matches_header(&self, value: Option<&str>) -> bool {
        match (self, value) {
            (BodyPredicate::Present(present), _) => value.is_some() == *present,
            (BodyPredicate::Is(expected), Some(value)) => {
                let (expected, _) = crate::json::text_of_value(expected);
                expected == value
            }
            (BodyPredicate::StartsWith(start), Some(value)) => value.starts_with(start.as_str()),
            (BodyPredicate::Contains(part), Some(value)) => value.contains(part.as_str()),
            _ => false,
        }
    }

    fn matches_whole_body(&self, body: &ResponseBody) -> bool {
        match (self, body.text()) {
            (BodyPredicate::LargerThan(bytes), _) => body.bytes() > *bytes,
            (BodyPredicate::SmallerThan(bytes), _) => body.bytes() < *bytes,
            (BodyPredicate::Empty(empty), _) => (body.bytes() == 0) == *empty,
            (BodyPredicate::Is(value), Some(text)) => value.as_str() == Some(text.trim_end()),
            (BodyPredicate::StartsWith(start), Some(text)) => text.starts_with(start.as_str()),
            (BodyPredicate::Contains(part), Some(text)) => text.contains(part.as_str()),
            _ => false,
        }
    }

    /// If a pointer with `*` finds several values, one that matches is enough.
    fn matches_at(&self, pointer: &JsonPointer, json: &Value) -> bool {
        let found = pointer.find_all(json);
        let mut texts = found.iter().filter_map(|value| value.as_str());
        match self {
            BodyPredicate::Present(present) => found.is_empty() != *present,
            BodyPredicate::Is(Value::Null) => found.is_empty(),
            BodyPredicate::Is(value) => found.contains(&value),
            BodyPredicate::SameAs(other) => {
                other.find_all(json).iter().any(|value| found.contains(value))
            }
            BodyPredicate::StartsWith(start) => texts.any(|text| text.starts_with(start.as_str())),
            BodyPredicate::Contains(part) => texts.any(|text| text.contains(part.as_str())),
            BodyPredicate::Empty(_)
            | BodyPredicate::LargerThan(_)
            | BodyPredicate::SmallerThan(_) => false,
        }
    }
}

/// A condition on a body or a header.
#[derive(Clone, Debug, PartialEq)]
pub struct BodyCondition {
    /// The value that is tested. `None`: the whole text.
    pointer: Option<JsonPointer>,
    /// It is tested instead of the body.
    header: Option<String>,
    test: BodyPredicate,
}

impl BodyCondition {
    /// Compiles a condition from its definition in the file.
    pub fn compile(spec: &BodyConditionSpec) -> Result<BodyCondition, String> {
        if spec.header.is_some() {
            return Err("only a rule for responses can test a header".into());
        }
        BodyCondition::compile_for_rule(spec)
    }

    pub(super) fn compile_for_rule(spec: &BodyConditionSpec) -> Result<BodyCondition, String> {
        let pointer = spec.pointer.as_deref().map(JsonPointer::parse).transpose()?;
        let test = BodyPredicate::compile(spec)?;
        if spec.header.is_some() {
            if pointer.is_some() || !test.applies_to_header() {
                let message = "a header has no pointer, and one of these tests: present, is, \
                               starts_with or contains";
                return Err(message.into());
            }
        } else {
            test.check_use_of_pointer(pointer.is_some())?;
        }
        Ok(BodyCondition { pointer, header: spec.header.clone(), test })
    }

    pub fn tested_header(&self) -> Option<&str> {
        self.header.as_deref()
    }

    /// Whether the condition needs the body's text. A size does, because the body is not
    /// decompressed otherwise.
    pub fn needs_text(&self) -> bool {
        self.header.is_none() && !matches!(self.test, BodyPredicate::Empty(_))
    }

    /// Whether the condition is met. If the body is not JSON, no condition with a pointer is met.
    pub fn matches(&self, body: &mut ResponseBody) -> bool {
        if let Some(name) = &self.header {
            return self.test.matches_header(body.header(name));
        }
        match &self.pointer {
            None => self.test.matches_whole_body(body),
            Some(pointer) => body.json().is_some_and(|json| self.test.matches_at(pointer, json)),
        }
    }

    /// Like [`BodyCondition::matches`], but `None` if there is no value at the pointer.
    pub fn matches_if_present(&self, body: &mut ResponseBody) -> Option<bool> {
        if let Some(pointer) = &self.pointer
            && !matches!(self.test, BodyPredicate::Present(_))
        {
            let found = *pointer.find_all(body.json()?).first()?;
            if found.as_str() == Some("") {
                return None;
            }
        }
        Some(self.matches(body))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn condition_matches(condition: Value, text: &str) -> bool {
        let file: BodyConditionSpec = serde_json::from_value(condition).unwrap();
        BodyCondition::compile(&file)
            .unwrap()
            .matches(&mut ResponseBody::new(text.len() as u64, Some(text)))
    }

    #[test]
    fn conditions_match_text_and_json() {
        let body = r#"{"a":[null,"READONLY You"],"id":"7","leader":"7","n":1}"#;
        for (condition, expected) in [
            (json!({ "pointer": "/a/1", "starts_with": "READONLY" }), true),
            (json!({ "pointer": "/a/1", "contains": "You" }), true),
            (json!({ "pointer": "/a/0", "present": false }), true),
            (json!({ "pointer": "/b", "present": true }), false),
            (json!({ "pointer": "/id", "same_as": "/leader" }), true),
            (json!({ "pointer": "/b", "same_as": "/c" }), false),
            (json!({ "pointer": "/n", "is": 1 }), true),
            (json!({ "pointer": "/n", "is": "1" }), false),
            (json!({ "contains": "\"n\":1" }), true),
            (json!({ "empty": true }), false),
        ] {
            assert_eq!(condition_matches(condition.clone(), body), expected, "{condition}");
        }
        assert!(condition_matches(json!({ "is": "true" }), "true\n"));
        assert!(!condition_matches(json!({ "pointer": "/a", "present": false }), "no JSON"));
        assert!(condition_matches(json!({ "empty": true }), ""));
    }

    #[test]
    fn rejects_malformed_conditions() {
        for (condition, expected) in [
            (json!({}), "one test"),
            (json!({ "empty": true, "contains": "x" }), "one test"),
            (json!({ "present": true }), "need a pointer"),
            (json!({ "pointer": "/a", "empty": true }), "whole body"),
            (json!({ "pointer": "a", "present": true }), "not a JSON pointer"),
        ] {
            let file: BodyConditionSpec = serde_json::from_value(condition).unwrap();
            let error = BodyCondition::compile(&file).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}

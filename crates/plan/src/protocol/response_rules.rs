//! Interprets responses: conditions on a body, classification rules, and value extraction.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use fwit_quantities::sample::RequestOutcome;
use serde_json::Value;

use super::file::{
    BodyConditionSpec, CaptureSpec, ResponseRuleSpec, ValueEncoding, ValueExtractorSpec,
};
use super::json_lookup::{find_in_text, pointer_steps};
use super::types::ProtocolResponse;

/// A JSON pointer (RFC 6901), as `serde_json` follows it. A step `*` matches all items of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JsonPointer {
    text: String,
    steps: Vec<String>,
}

impl JsonPointer {
    fn new(text: String) -> JsonPointer {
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
        match (self, body.text) {
            (BodyPredicate::LargerThan(bytes), _) => body.bytes > *bytes,
            (BodyPredicate::SmallerThan(bytes), _) => body.bytes < *bytes,
            (BodyPredicate::Empty(empty), _) => (body.bytes == 0) == *empty,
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

/// A response body whose JSON is parsed lazily.
#[derive(Debug)]
pub struct ResponseBody<'a> {
    bytes: u64,
    text: Option<&'a str>,
    json: Option<Option<Value>>,
    headers: &'a [(String, String)],
}

impl<'a> ResponseBody<'a> {
    /// `bytes`: the body's size; `text`: the body's text, if it was read.
    pub fn new(bytes: u64, text: Option<&'a str>) -> ResponseBody<'a> {
        ResponseBody { bytes, text, json: None, headers: &[] }
    }

    pub fn of_response(response: &ProtocolResponse<'a>) -> ResponseBody<'a> {
        ResponseBody {
            headers: response.headers,
            ..ResponseBody::new(response.bytes, response.text)
        }
    }

    /// The body's text, if it was read.
    pub fn text(&self) -> Option<&'a str> {
        self.text
    }

    /// The body's JSON, parsed once. `None` if the body is not JSON.
    pub fn json(&mut self) -> Option<&Value> {
        let text = self.text;
        self.json
            .get_or_insert_with(|| text.and_then(|t| crate::json::parse_json(t.as_bytes()).ok()))
            .as_ref()
    }
}

impl BodyCondition {
    /// Compiles a condition from its definition in the file.
    pub fn compile(spec: &BodyConditionSpec) -> Result<BodyCondition, String> {
        if spec.header.is_some() {
            return Err("only a rule for responses can test a header".into());
        }
        BodyCondition::compile_for_rule(spec)
    }

    fn compile_for_rule(spec: &BodyConditionSpec) -> Result<BodyCondition, String> {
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

    /// Whether the condition needs the body's text. A size does, because the body is not
    /// decompressed otherwise.
    pub fn needs_text(&self) -> bool {
        self.header.is_none() && !matches!(self.test, BodyPredicate::Empty(_))
    }

    /// Whether the condition is met. If the body is not JSON, no condition with a pointer is met.
    pub fn matches(&self, body: &mut ResponseBody) -> bool {
        if let Some(name) = &self.header {
            let found = body.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
            return self.test.matches_header(found.map(|(_, value)| value.as_str()));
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

/// Only a rule without `status` matches this one, because a file can name none above 599.
const MAX_STATUS: u16 = 999;

/// Ranges of statuses, both ends included.
#[derive(Clone, Debug, PartialEq, Eq)]
struct HttpStatusRanges(Vec<(u16, u16)>);

impl HttpStatusRanges {
    fn parse(text: Option<&str>) -> Result<HttpStatusRanges, String> {
        let Some(text) = text else { return Ok(HttpStatusRanges(vec![(100, MAX_STATUS)])) };
        let number = |text: &str| {
            text.trim().parse::<u16>().ok().filter(|status| (100..=599).contains(status))
        };
        let range = |part: &str| {
            let part = part.trim();
            if let Some(hundred) = part.strip_suffix("xx").and_then(|h| h.parse::<u16>().ok()) {
                return (1..=5).contains(&hundred).then(|| (hundred * 100, hundred * 100 + 99));
            }
            match part.split_once('-') {
                Some((from, to)) => number(from).zip(number(to)).filter(|(from, to)| from <= to),
                None => number(part).map(|status| (status, status)),
            }
        };
        let ranges: Option<Vec<(u16, u16)>> = text.split(',').map(range).collect();
        ranges.map(HttpStatusRanges).ok_or_else(|| {
            format!("“{text}” names no statuses: write 200, 2xx, 500-503, or several with commas")
        })
    }

    fn contains(&self, status: u16) -> bool {
        self.0.iter().any(|(from, to)| (*from..=*to).contains(&status))
    }
}

/// Assigns an outcome to the responses that match it.
#[derive(Clone, Debug, PartialEq)]
pub struct ResponseRule {
    statuses: HttpStatusRanges,
    when: Option<BodyCondition>,
    class: RequestOutcome,
}

/// The outcomes that a rule may assign.
pub const RULE_OUTCOMES: [RequestOutcome; 7] = [
    RequestOutcome::Ok,
    RequestOutcome::NotFound,
    RequestOutcome::Conflict,
    RequestOutcome::NotLeader,
    RequestOutcome::RateLimited,
    RequestOutcome::Rejected,
    RequestOutcome::Unavailable,
];

impl ResponseRule {
    /// Compiles a rule. An error has the name of the invalid field and a message.
    pub fn compile(spec: &ResponseRuleSpec) -> Result<ResponseRule, (&'static str, String)> {
        let statuses =
            HttpStatusRanges::parse(spec.status.as_deref()).map_err(|e| ("status", e))?;
        let when = spec
            .when
            .as_ref()
            .map(BodyCondition::compile_for_rule)
            .transpose()
            .map_err(|e| ("when", e))?;
        let class =
            RULE_OUTCOMES.into_iter().find(|c| c.name() == spec.class).ok_or_else(|| {
                let known: Vec<&str> = RULE_OUTCOMES.iter().map(|c| c.name()).collect();
                ("class", format!("“{}” is not a class: choose {}", spec.class, known.join(", ")))
            })?;
        Ok(ResponseRule { statuses, when, class })
    }

    /// Whether the rule needs the body text for responses with this status.
    pub fn needs_body_text(&self, status: u16) -> bool {
        self.statuses.contains(status) && self.when.as_ref().is_some_and(BodyCondition::needs_text)
    }

    /// The header that it tests, as a capture, so that the transport returns it.
    pub(super) fn tested_header(&self) -> Option<CaptureSpec> {
        self.when.as_ref()?.header.clone().map(CaptureSpec::Header)
    }

    pub fn names_statuses(&self) -> bool {
        !self.statuses.contains(MAX_STATUS)
    }

    /// The rule's outcome, if the response matches.
    pub fn classify(&self, status: u16, body: &mut ResponseBody) -> Option<RequestOutcome> {
        (self.statuses.contains(status) && self.when.as_ref().is_none_or(|when| when.matches(body)))
            .then_some(self.class)
    }

    /// Like [`ResponseRule::classify`]. The status 0 is a redirect that a browser hides, and stands
    /// for any of 301 to 303.
    pub(super) fn classify_possible_redirect(
        &self,
        status: u16,
        body: &mut ResponseBody,
    ) -> Option<RequestOutcome> {
        let mut statuses = if status == 0 { 301..=303 } else { status..=status };
        statuses.find_map(|status| self.classify(status, body))
    }
}

/// Where a value is in a body, and how it is encoded there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueExtractor {
    pointer: JsonPointer,
    decode: ValueEncoding,
}

impl ValueExtractor {
    /// Compiles an extractor from its definition in the file.
    pub fn compile(spec: &ValueExtractorSpec) -> Result<ValueExtractor, String> {
        Ok(ValueExtractor { pointer: JsonPointer::parse(&spec.pointer)?, decode: spec.decode })
    }

    /// An extractor for the unencoded value at a pointer.
    pub fn from_pointer(pointer: &str) -> Result<ValueExtractor, String> {
        Ok(ValueExtractor { pointer: JsonPointer::parse(pointer)?, decode: ValueEncoding::Plain })
    }

    /// Finds a value in a body, and returns the extractor for it. The value may be the whole text
    /// or a string in its JSON, plain or in Base64.
    pub fn infer_from_example(value: &str, body_text: &str) -> Option<ValueExtractor> {
        let extractor = |pointer: String, decode| {
            Some(ValueExtractor { pointer: JsonPointer::new(pointer), decode })
        };
        let encoded = STANDARD.encode(value);
        if body_text == value {
            return extractor(String::new(), ValueEncoding::Plain);
        }
        if body_text == encoded {
            return extractor(String::new(), ValueEncoding::Base64);
        }
        let json: Value = crate::json::parse_json(body_text.as_bytes()).ok()?;
        let mut pending = vec![(String::new(), &json)];
        while let Some((path, json)) = pending.pop() {
            match json {
                Value::String(found) if found == value => {
                    return extractor(path, ValueEncoding::Plain);
                }
                Value::String(found) if *found == encoded => {
                    return extractor(path, ValueEncoding::Base64);
                }
                Value::Array(list) => {
                    pending
                        .extend(list.iter().enumerate().map(|(i, v)| (format!("{path}/{i}"), v)));
                }
                Value::Object(map) => pending.extend(map.iter().map(|(key, v)| {
                    (format!("{path}/{}", key.replace('~', "~0").replace('/', "~1")), v)
                })),
                _ => {}
            }
        }
        None
    }

    /// The value in a body's text.
    pub fn extract_from_text(&self, text: &str) -> Option<String> {
        self.extract(&mut ResponseBody::new(text.len() as u64, Some(text)))
    }

    /// Whether the value is the unchanged body, in which case every response has one.
    pub fn is_whole_body(&self) -> bool {
        self.pointer.text.is_empty() && self.decode == ValueEncoding::Plain
    }

    /// The decoded text of the value. With an empty pointer, that of the whole body.
    pub fn extract(&self, body: &mut ResponseBody) -> Option<String> {
        if self.pointer.text.is_empty() {
            return self.decode_text(body.text?);
        }
        if let Some(parsed) = &body.json {
            return self.decode_json_value(self.pointer.find(parsed.as_ref()?)?);
        }
        match find_in_text(&self.pointer.steps, body.text?)? {
            Value::Null => None,
            Value::String(text) if self.decode == ValueEncoding::Plain => Some(text),
            found => self.decode_json_value(&found),
        }
    }

    /// The decoded texts of all values at the pointer.
    pub fn extract_all(&self, body: &mut ResponseBody) -> Vec<String> {
        if self.pointer.text.is_empty() {
            return self.extract(body).into_iter().collect();
        }
        let Some(json) = body.json() else { return Vec::new() };
        self.pointer
            .find_all(json)
            .into_iter()
            .filter_map(|found| self.decode_json_value(found))
            .collect()
    }

    fn decode_json_value(&self, found: &Value) -> Option<String> {
        match found {
            Value::String(text) => self.decode_text(text),
            // JSON that is not a string is never encoded.
            other => Some(crate::json::to_compact_string(other)),
        }
    }

    fn decode_text(&self, text: &str) -> Option<String> {
        match self.decode {
            ValueEncoding::Plain => Some(text.to_string()),
            ValueEncoding::Base64 => String::from_utf8(STANDARD.decode(text).ok()?).ok(),
        }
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

    #[test]
    fn parses_status_codes_classes_and_ranges() {
        let read = |text| HttpStatusRanges::parse(Some(text));
        let some = read("200, 404,5xx,421-423").unwrap();
        let fit: Vec<u16> = (100..600).filter(|s| some.contains(*s)).collect();
        assert_eq!((fit.len(), &fit[..5]), (105, &[200, 404, 421, 422, 423][..]));
        for wrong in ["", "abc", "20", "6xx", "300-200", "99999", "xx"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn decodes_extracted_values() {
        let extract = |pointer: &str, decode| ValueExtractor {
            pointer: JsonPointer::parse(pointer).unwrap(),
            decode,
        };
        let text = r#"{"kvs":[{"value":"YmFy","n":3},{"value":"!"}],"v":{"a":1}}"#;
        let mut body = ResponseBody::new(0, Some(text));
        assert_eq!(
            extract("/kvs/0/value", ValueEncoding::Base64).extract(&mut body).unwrap(),
            "bar"
        );
        assert_eq!(extract("/kvs/1/value", ValueEncoding::Base64).extract(&mut body), None);
        assert_eq!(extract("/kvs/0/n", ValueEncoding::Plain).extract(&mut body).unwrap(), "3");
        assert_eq!(extract("/v", ValueEncoding::Plain).extract(&mut body).unwrap(), r#"{"a":1}"#);
        assert_eq!(
            extract("/kvs/*/value", ValueEncoding::Plain).extract_all(&mut body),
            ["YmFy", "!"]
        );
        assert_eq!(extract("/kvs/*/value", ValueEncoding::Base64).extract_all(&mut body), ["bar"]);
        assert_eq!(extract("/v/*", ValueEncoding::Plain).extract_all(&mut body), [""; 0]);
        let mut raw = ResponseBody::new(3, Some("abc"));
        assert_eq!(extract("", ValueEncoding::Plain).extract(&mut raw).unwrap(), "abc");
    }
}

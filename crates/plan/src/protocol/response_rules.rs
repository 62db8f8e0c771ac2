//! The rules that give responses their outcome.

use fwit_quantities::sample::RequestOutcome;
use serde_json::Value;

use super::file::{BodyConditionSpec, CaptureSpec, ResponseRuleSpec};
use super::headers::find_header;
use super::json_lookup::JsonPointer;
use super::request::ProtocolResponse;
use crate::json::{digits_of_placeholder, parse_keeping_digits, text_of_value};
use crate::url_parts::without_query;

/// Assigns an outcome to the responses that match it.
#[derive(Clone, Debug, PartialEq)]
pub struct ResponseRule {
    statuses: HttpStatusRanges,
    when: Option<BodyCondition>,
    class: RequestOutcome,
    /// The rule as JSON, for messages. `None` if the user has not written it.
    text: Option<String>,
}

/// The outcomes that a rule may assign.
const RULE_OUTCOMES: [RequestOutcome; 7] = [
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
        Ok(ResponseRule { statuses, when, class, text: Some(crate::json::to_compact_string(spec)) })
    }

    /// Compiles a rule that fwit adds, and that messages therefore don't quote.
    pub(super) fn compile_implied(spec: &ResponseRuleSpec) -> Option<ResponseRule> {
        Some(ResponseRule { text: None, ..ResponseRule::compile(spec).ok()? })
    }

    /// Whether the rule needs the body text for responses with this status.
    pub fn needs_body_text(&self, status: u16) -> bool {
        self.statuses.contains(status) && self.when.as_ref().is_some_and(BodyCondition::needs_text)
    }

    /// The header that it tests, as a capture, so that the transport returns it.
    pub(super) fn tested_header(&self) -> Option<CaptureSpec> {
        Some(CaptureSpec::Header(self.when.as_ref()?.tested_header()?.into()))
    }

    pub fn names_statuses(&self) -> bool {
        !self.statuses.is_unrestricted()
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
        possible_statuses(status).find_map(|status| self.classify(status, body))
    }
}

/// The status 0 is a redirect that a browser hides.
pub(super) fn possible_statuses(status: u16) -> std::ops::RangeInclusive<u16> {
    if status == 0 { 301..=303 } else { status..=status }
}

/// The first rule that earlier ones leave no response to.
pub(super) fn find_unreachable_rule(rules: &[ResponseRule]) -> Option<&str> {
    let is_unreachable = |(index, rule): &(usize, &ResponseRule)| {
        let decisive = Vec::from_iter(
            rules[..*index]
                .iter()
                .filter(|earlier| earlier.when.is_none() || earlier.when == rule.when),
        );
        rule.statuses
            .iter()
            .all(|status| decisive.iter().any(|earlier| earlier.statuses.contains(status)))
    };
    rules.iter().enumerate().find(is_unreachable).and_then(|(_, rule)| rule.text.as_deref())
}

/// The first rule that accepts responses with a status 2xx, although no later rule refuses any.
pub(super) fn find_needless_acceptance(rules: &[ResponseRule]) -> Option<&str> {
    let is_success = |status| (200..300).contains(&status);
    let is_needless = |(index, rule): &(usize, &ResponseRule)| {
        let is_for_successes = if rule.names_statuses() {
            rule.statuses.iter().all(is_success)
        } else {
            rule.when.is_some()
        };
        let mut refusals = rules[*index..].iter().filter(|later| later.class != RequestOutcome::Ok);
        rule.class == RequestOutcome::Ok
            && is_for_successes
            && !refusals.any(|later| later.statuses.iter().any(is_success))
    };
    rules.iter().enumerate().find(is_needless).and_then(|(_, rule)| rule.text.as_deref())
}

/// The text of the rule that makes an error of a response whose status shows none.
pub(super) fn find_failing_rule<'a>(
    rules: &'a [ResponseRule],
    response: &ProtocolResponse,
) -> Option<&'a str> {
    if response.status >= 400 {
        return None;
    }
    let body = &mut ResponseBody::of_response(response);
    let rule = rules
        .iter()
        .find(|rule| rule.classify_possible_redirect(response.status, body).is_some())?;
    rule.text.as_deref().filter(|_| rule.class.is_error())
}

/// Only a rule without `status` matches this one, because a file can name none above 599.
const MAX_STATUS: u16 = 999;

/// Ranges of statuses, both ends included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HttpStatusRanges(Vec<(u16, u16)>);

impl HttpStatusRanges {
    /// Without a text, all statuses.
    pub fn parse(text: Option<&str>) -> Result<HttpStatusRanges, String> {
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

    fn is_unrestricted(&self) -> bool {
        self.contains(MAX_STATUS)
    }

    fn iter(&self) -> impl Iterator<Item = u16> {
        self.0.iter().flat_map(|(from, to)| *from..=*to)
    }

    pub fn contains(&self, status: u16) -> bool {
        self.0.iter().any(|(from, to)| (*from..=*to).contains(&status))
    }
}

#[derive(Clone, Debug, PartialEq)]
enum BodyPredicate {
    Present(bool),
    Is(Value),
    /// The value of a placeholder, which may stand for a string or for other JSON.
    IsText(String),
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

    fn may_have_long_number(&self) -> bool {
        match self {
            BodyPredicate::Is(Value::String(text)) => {
                digits_of_placeholder(text).is_some_and(is_integer)
            }
            other => matches!(other, BodyPredicate::IsText(_)),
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
                let (expected, _) = text_of_value(expected);
                digits_of_placeholder(&expected).unwrap_or(&expected) == value
            }
            (BodyPredicate::IsText(expected), Some(value)) => expected == value,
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
            (BodyPredicate::IsText(expected), Some(text)) => expected == text.trim_end(),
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
            BodyPredicate::Is(value) => found.iter().any(|found| is_same_json(value, found)),
            BodyPredicate::IsText(expected) => {
                let json = parse_keeping_digits(expected);
                found.iter().any(|found| {
                    text_of_value(found).0 == expected.as_str()
                        || json.as_ref().is_some_and(|json| is_same_json(json, found))
                })
            }
            BodyPredicate::SameAs(other) => {
                let is_found = |value| found.iter().any(|found| is_same_json(value, found));
                other.find_all(json).into_iter().any(is_found)
            }
            BodyPredicate::StartsWith(start) => texts.any(|text| text.starts_with(start.as_str())),
            BodyPredicate::Contains(part) => texts.any(|text| text.contains(part.as_str())),
            BodyPredicate::Empty(_)
            | BodyPredicate::LargerThan(_)
            | BodyPredicate::SmallerThan(_) => false,
        }
    }
}

/// Numbers are compared by their value, so that `20` is `20.0`.
fn is_same_json(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Array(a), Value::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same_json(a, b))
        }
        (Value::Object(a), Value::Object(b)) => {
            a.len() == b.len()
                && a.iter().all(|(name, a)| b.get(name).is_some_and(|b| is_same_json(a, b)))
        }
        _ => match digits_of(a).zip(digits_of(b)) {
            Some((a, b)) if is_integer(&a) && is_integer(&b) => a == b,
            Some((a, b)) => a.parse::<f64>() == b.parse::<f64>(),
            None => a == b,
        },
    }
}

/// `None` unless it is a number, or stands for one.
fn digits_of(value: &Value) -> Option<String> {
    match text_of_value(value) {
        (text, true) => text.parse::<f64>().is_ok().then(|| text.into()),
        (text, false) => digits_of_placeholder(&text).map(String::from),
    }
}

fn is_integer(digits: &str) -> bool {
    !digits.contains(['.', 'e', 'E'])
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

    /// The same condition with another text for its `is`, `starts_with` or `contains`.
    pub(super) fn with_expected_text(&self, text: String) -> BodyCondition {
        let test = match self.test {
            BodyPredicate::StartsWith(_) => BodyPredicate::StartsWith(text),
            BodyPredicate::Contains(_) => BodyPredicate::Contains(text),
            _ => BodyPredicate::IsText(text),
        };
        BodyCondition { pointer: self.pointer.clone(), header: self.header.clone(), test }
    }

    fn tested_header(&self) -> Option<&str> {
        self.header.as_deref()
    }

    /// Whether the condition needs the body's text. A size does, because the body is not
    /// decompressed otherwise.
    pub(super) fn needs_text(&self) -> bool {
        self.header.is_none() && !matches!(self.test, BodyPredicate::Empty(_))
    }

    /// Whether the condition is met. If the body is not JSON, no condition with a pointer is met.
    pub fn matches(&self, body: &mut ResponseBody) -> bool {
        if let Some(name) = &self.header {
            return self.test.matches_header(body.header(name));
        }
        match &self.pointer {
            None => self.test.matches_whole_body(body),
            // The usual parser rounds a number of more than 64 bits.
            Some(pointer) if self.test.may_have_long_number() => {
                let json = body.text().and_then(parse_keeping_digits);
                json.is_some_and(|json| self.test.matches_at(pointer, &json))
            }
            Some(pointer) => body.json().is_some_and(|json| self.test.matches_at(pointer, json)),
        }
    }

    /// What a response has at the tested place. `None` for the text of the body.
    pub(super) fn describe_tested_value(&self, body: &mut ResponseBody) -> Option<String> {
        if let Some(name) = &self.header {
            // A location may have secrets in its query.
            let value = body.header(name).map(|value| {
                if crate::secret::is_secret_header(name) { "…" } else { without_query(value) }
            });
            return Some(value.unwrap_or("no such header").into());
        }
        if matches!(self.test, BodyPredicate::LargerThan(_) | BodyPredicate::SmallerThan(_)) {
            return Some(format!("{} bytes", body.bytes()));
        }
        let found = self.pointer.as_ref()?.find_all(body.json()?);
        Some(found.first().map_or("no such value".into(), crate::json::to_compact_string))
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

/// A response as several rules read it, so that its JSON is parsed at most once.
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

    fn bytes(&self) -> u64 {
        self.bytes
    }

    fn header(&self, name: &str) -> Option<&'a str> {
        find_header(self.headers, name)
    }

    /// Whether [`ResponseBody::json`] has been called, so that it costs nothing.
    pub fn is_parsed(&self) -> bool {
        self.json.is_some()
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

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

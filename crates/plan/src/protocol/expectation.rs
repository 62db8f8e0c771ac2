//! What an operation's `expect` demands of its responses.

use serde_json::Value;

use super::file::{BodyConditionSpec, CaptureSpec, ExpectationSpec};
use super::request::ProtocolResponse;
use super::response_rules::{BodyCondition, HttpStatusRanges, ResponseBody, possible_statuses};
use super::template_text::placeholder_names;
use crate::json::{digits_of_placeholder, to_compact_string};

#[derive(Clone, Debug, PartialEq)]
pub struct Expectation {
    /// With their description.
    statuses: Option<(HttpStatusRanges, String)>,
    condition: Option<BodyCondition>,
    spec: BodyConditionSpec,
    keys: Vec<String>,
}

/// How a response differs from the expected one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissedExpectation {
    /// It follows “expected”.
    pub expected: String,
    /// What the condition has tested, unless that is the whole body. It may have secrets.
    pub found: Option<String>,
}

impl Expectation {
    pub(super) fn compile(spec: &ExpectationSpec) -> Result<Expectation, String> {
        if *spec == ExpectationSpec::default() {
            return Err("is empty: write a status or a condition, such as {status: 201}".into());
        }
        if placeholder_names(&to_compact_string(spec)).any(|name| !name.starts_with("number(")) {
            return Err("takes only fixed values: leave out the placeholder".into());
        }
        let statuses = match spec.status_text() {
            Some(text) => Some((
                HttpStatusRanges::parse(Some(&text))?,
                if spec.is_redirect() {
                    format!("a redirect ({text})")
                } else {
                    format!("status {text}")
                },
            )),
            None => None,
        };
        let has_condition = spec.condition != BodyConditionSpec::default();
        let condition =
            has_condition.then(|| BodyCondition::compile_for_rule(&spec.condition)).transpose()?;
        Ok(Expectation {
            statuses,
            condition,
            spec: spec.condition.clone(),
            keys: spec.keys.clone(),
        })
    }

    /// The status 0 is a redirect that a browser hides.
    pub fn names_status(&self, status: u16) -> bool {
        self.statuses.as_ref().is_some_and(|(named, _)| {
            possible_statuses(status).any(|status| named.contains(status))
        })
    }

    /// Whether it says where a redirect must lead.
    pub fn names_location(&self) -> bool {
        self.spec.present.is_none()
            && self.spec.header.as_ref().is_some_and(|name| name.eq_ignore_ascii_case("location"))
    }

    /// The message about an unexpected status quotes the body too.
    pub(super) fn needs_body_text(&self, status: u16) -> bool {
        !self.names_status(status)
            || !self.keys.is_empty()
            || self.condition.as_ref().is_some_and(BodyCondition::needs_text)
    }

    pub(super) fn tested_header(&self) -> Option<CaptureSpec> {
        self.spec.header.clone().map(CaptureSpec::Header)
    }

    /// `last` is the response after all redirects, and `first_status` that of the first response.
    pub fn check(
        &self,
        first_status: u16,
        last: &ProtocolResponse,
    ) -> Result<(), MissedExpectation> {
        if let Some((_, text)) = &self.statuses
            && !self.names_status(first_status)
            && !self.names_status(last.status)
        {
            return Err(MissedExpectation { expected: text.clone(), found: None });
        }
        let body = &mut ResponseBody::of_response(last);
        if let Some(key) =
            self.keys.iter().find(|key| body.json().and_then(|it| it.get(key)).is_none())
        {
            let members = body.json().and_then(Value::as_object);
            let names = members.map(|it| Vec::from_iter(it.keys().map(String::as_str)).join(", "));
            return Err(MissedExpectation {
                expected: format!("JSON with the key {key}"),
                found: names,
            });
        }
        match &self.condition {
            Some(condition) if !condition.matches(body) => Err(MissedExpectation {
                expected: self.describe_condition(),
                found: condition.describe_tested_value(body),
            }),
            _ => Ok(()),
        }
    }

    fn describe_condition(&self) -> String {
        let spec = &self.spec;
        let subject = match (&spec.header, &spec.pointer) {
            (Some(name), _) => format!("the header {name}"),
            (None, Some(pointer)) => pointer.clone(),
            (None, None) => "the body".into(),
        };
        let tests = [
            spec.present.map(|is_present| if is_present { "exist" } else { "be absent" }.into()),
            spec.is.as_ref().map(|value| match value.as_str().and_then(digits_of_placeholder) {
                Some(digits) => format!("be {digits}"),
                None => format!("be {}", to_compact_string(value)),
            }),
            spec.same_as.as_ref().map(|other| format!("equal {other}")),
            spec.starts_with.as_ref().map(|text| format!("start with “{text}”")),
            spec.contains.as_ref().map(|text| format!("contain “{text}”")),
            spec.empty.map(|is_empty| if is_empty { "be empty" } else { "have content" }.into()),
            spec.larger_than.map(|bytes| format!("be larger than {bytes} bytes")),
            spec.smaller_than.map(|bytes| format!("be smaller than {bytes} bytes")),
        ];
        format!("{subject} to {}", String::from_iter(tests.into_iter().flatten()))
    }
}

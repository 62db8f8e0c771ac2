//! What an operation's `expect` demands of its responses.

use serde_json::Value;

use super::encoding::PlaceholderEncoding;
use super::file::{BodyConditionSpec, CaptureSpec, ExpectationSpec};
use super::placeholder::{DynamicValues, Placeholder, PlaceholderScope};
use super::request::ProtocolResponse;
use super::response_rules::{BodyCondition, HttpStatusRanges, ResponseBody, possible_statuses};
use super::template::{TemplateValues, TextTemplate};
use super::template_text::placeholder_names;
use crate::json::{digits_of_placeholder, to_compact_string};

/// A response must meet all of its items.
#[derive(Clone, Debug, PartialEq)]
pub struct Expectation(pub(super) Vec<ExpectationItem>);

/// How a response differs from the expected one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissedExpectation {
    /// It follows “expected”. Placeholders are not filled, because their values may be secret.
    pub expected: String,
    /// What the condition has tested, unless that is the whole body. It may have secrets.
    pub found: Option<String>,
}

impl Expectation {
    /// The status 0 is a redirect that a browser hides.
    pub fn names_status(&self, status: u16) -> bool {
        self.0.iter().any(|item| item.names_status(status))
    }

    /// Whether it says where a redirect must lead.
    pub fn names_location(&self) -> bool {
        self.0.iter().any(|ExpectationItem { spec, .. }| {
            spec.present.is_none()
                && spec.header.as_ref().is_some_and(|name| name.eq_ignore_ascii_case("location"))
        })
    }

    /// The message about an unexpected status quotes the body too.
    pub(super) fn needs_body_text(&self, status: u16) -> bool {
        self.0.iter().any(|item| {
            !item.names_status(status)
                || !item.keys.is_empty()
                || item.condition.as_ref().is_some_and(BodyCondition::needs_text)
        })
    }

    pub(super) fn tested_headers(&self) -> impl Iterator<Item = CaptureSpec> {
        self.0.iter().filter_map(|item| item.spec.header.clone().map(CaptureSpec::Header))
    }

    /// The expected texts that have placeholders.
    pub(super) fn templates(&self) -> impl Iterator<Item = &TextTemplate> {
        self.0.iter().flat_map(|item| &item.template)
    }

    /// `last` is the response after all redirects, and `first_status` that of the first response.
    /// `values` are those of the request.
    pub fn check(
        &self,
        first_status: u16,
        last: &ProtocolResponse,
        values: Option<&dyn DynamicValues>,
    ) -> Result<(), MissedExpectation> {
        let body = &mut ResponseBody::of_response(last);
        self.0.iter().try_for_each(|item| {
            item.check_statuses([first_status, last.status])?;
            item.check_keys(body)?;
            item.check_condition(body, values)
        })
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct ExpectationItem {
    /// With their description.
    statuses: Option<(HttpStatusRanges, String)>,
    condition: Option<BodyCondition>,
    /// The text that the condition compares with, if that has placeholders.
    template: Option<TextTemplate>,
    spec: BodyConditionSpec,
    keys: Vec<String>,
}

impl ExpectationItem {
    pub fn compile(
        spec: &ExpectationSpec,
        scope: &PlaceholderScope,
    ) -> Result<ExpectationItem, String> {
        if *spec == ExpectationSpec::default() {
            return Err("is empty: write a status or a condition, such as {status: 201}".into());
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
        Ok(ExpectationItem {
            statuses,
            condition,
            template: compile_expected_text(spec, scope)?,
            spec: spec.condition.clone(),
            keys: spec.keys.clone(),
        })
    }

    fn names_status(&self, status: u16) -> bool {
        self.statuses.as_ref().is_some_and(|(named, _)| {
            possible_statuses(status).any(|status| named.contains(status))
        })
    }

    fn check_statuses(&self, received: [u16; 2]) -> Result<(), MissedExpectation> {
        match &self.statuses {
            Some((_, text)) if !received.into_iter().any(|status| self.names_status(status)) => {
                Err(MissedExpectation { expected: text.clone(), found: None })
            }
            _ => Ok(()),
        }
    }

    fn check_keys(&self, body: &mut ResponseBody) -> Result<(), MissedExpectation> {
        let missing = self.keys.iter().find(|key| body.json().and_then(|it| it.get(key)).is_none());
        let Some(key) = missing else { return Ok(()) };
        let members = body.json().and_then(Value::as_object);
        let names = members.map(|it| Vec::from_iter(it.keys().map(String::as_str)).join(", "));
        Err(MissedExpectation { expected: format!("JSON with the key {key}"), found: names })
    }

    fn check_condition(
        &self,
        body: &mut ResponseBody,
        dynamic: Option<&dyn DynamicValues>,
    ) -> Result<(), MissedExpectation> {
        let Some(condition) = &self.condition else { return Ok(()) };
        let filled = self.template.as_ref().map(|template| {
            let text = template.render(&TemplateValues { dynamic, ..TemplateValues::default() });
            condition.with_expected_text(text.into())
        });
        if filled.as_ref().unwrap_or(condition).matches(body) {
            return Ok(());
        }
        Err(MissedExpectation {
            expected: self.describe_condition(),
            found: condition.describe_tested_value(body),
        })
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

/// `None` if it has no placeholder.
fn compile_expected_text(
    spec: &ExpectationSpec,
    scope: &PlaceholderScope,
) -> Result<Option<TextTemplate>, String> {
    // A number that JSON can't keep exactly has the form of a placeholder.
    let count_in =
        |text: &str| placeholder_names(text).filter(|name| !name.starts_with("number(")).count();
    let BodyConditionSpec { is, starts_with, contains, .. } = &spec.condition;
    let text = is.as_ref().and_then(Value::as_str).or(starts_with.as_deref());
    let text = text.or(contains.as_deref()).unwrap_or_default();
    if count_in(&to_compact_string(spec)) > count_in(text) {
        return Err(
            "takes placeholders only in the text of “is”, “contains” or “starts_with”".into()
        );
    }
    if count_in(text) == 0 {
        return Ok(None);
    }
    let template = TextTemplate::parse_in_scope(text, PlaceholderEncoding::Raw, scope)?;
    let is_known = |(found, _): &(&Placeholder, _)| {
        matches!(found, Placeholder::Named(_) | Placeholder::Column { .. })
    };
    if !template.placeholders().iter().all(is_known) {
        return Err(
            "takes placeholders only for captures, cells and values of “set”. To expect a \
                    generated value, give it a name in “set”"
                .into(),
        );
    }
    Ok(Some(template))
}

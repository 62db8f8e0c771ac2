//! Converts between the parts of a request and the texts in the fields of its row.

use fwit_plan::json::{parse_json, to_compact_string};
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::{
    BodyConditionSpec, CaptureSpec, ExpectationList, ExpectationSpec, RequestSpec,
};
use serde_json::Value;

/// How a row shows `${key}` in a path.
const ID_IN_PATH: &str = "{id}";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestField {
    Method,
    Path,
    Body,
    /// `Name: value`, one per line.
    Headers,
}

impl RequestField {
    pub const ALL: [RequestField; 4] = [Self::Method, Self::Path, Self::Body, Self::Headers];

    pub fn read(self, request: &RequestSpec) -> String {
        match self {
            Self::Method => request.method.name().into(),
            Self::Path => request.path.replace("${key}", ID_IN_PATH),
            Self::Body => request.body.as_ref().map(text_of).unwrap_or_default(),
            Self::Headers => {
                let content_type =
                    request.content_type.iter().map(|kind| format!("Content-Type: {kind}"));
                let others = request.headers.iter().map(|(name, value)| format!("{name}: {value}"));
                Vec::from_iter(content_type.chain(others)).join("\n")
            }
        }
    }

    pub(crate) fn write(self, request: &mut RequestSpec, text: &str) {
        // A text can't show whether a body is a string or JSON, so only a new one decides that.
        if self.read(request) == text {
            return;
        }
        match self {
            Self::Method => {
                let method = HttpMethod::ALL.into_iter().find(|method| method.name() == text);
                request.method = method.unwrap_or(request.method);
            }
            Self::Path => {
                // `${id}` is a captured value.
                let parts =
                    text.trim().split("${id}").map(|part| part.replace(ID_IN_PATH, "${key}"));
                request.path = Vec::from_iter(parts).join("${id}");
            }
            Self::Body => set_body(request, text),
            Self::Headers => set_headers(request, text),
        }
    }
}

pub(crate) fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| to_compact_string(value), Into::into)
}

/// Only a request with a body has a content type. JSON gets one by default.
fn set_body(request: &mut RequestSpec, text: &str) {
    if text.is_empty() {
        request.body = None;
        request.content_type = None;
        return;
    }
    let member =
        fwit_plan::json::keep_digits_in_bodies(&format!(r#"{{"body":{text}}}"#)).into_owned();
    let is_json =
        parse_json::<Value>(text.as_bytes()).is_ok_and(|json| json.is_object() || json.is_array());
    let json = parse_json::<Value>(member.as_bytes()).ok().filter(|_| is_json);
    request.body = Some(json.map_or(text.into(), |mut json| json["body"].take()));
    let has_type_header =
        request.headers.keys().any(|name| name.eq_ignore_ascii_case("content-type"));
    // JSON with a placeholder outside of quotes stays a text.
    if text.trim_start().starts_with(['{', '[']) && !has_type_header {
        request.content_type.get_or_insert("application/json".into());
    }
}

/// `text` has one `Name: value` per line. The content type of a body is kept apart from the others.
fn set_headers(request: &mut RequestSpec, text: &str) {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let pairs = lines.map(|line| line.split_once(':').unwrap_or((line, "")));
    request.headers =
        pairs.map(|(name, value)| (name.trim().into(), value.trim().into())).collect();

    let type_name =
        request.headers.keys().find(|name| name.eq_ignore_ascii_case("content-type")).cloned();
    request.content_type = match type_name {
        Some(name) if request.body.is_some() => request.headers.remove(&name),
        _ => None,
    };
}

/// The first name that two lines of headers have.
pub(crate) fn repeated_header(text: &str) -> Option<&str> {
    let mut seen = std::collections::BTreeSet::new();
    let names = text.lines().map(|line| line.split(':').next().unwrap_or_default().trim());
    names.filter(|name| !name.is_empty()).find(|name| !seen.insert(name.to_ascii_lowercase()))
}

/// A number alone has the unit at the other end of its range, or else is in seconds.
pub(crate) fn parse_pause(text: &str) -> Option<Value> {
    let unit = text.split(|c: char| !c.is_alphabetic()).find(|unit| !unit.is_empty());
    let with_unit = |part: &str| {
        let part = part.replace(' ', "");
        if part.parse::<f64>().is_ok() { part + unit.unwrap_or("s") } else { part }
    };
    (!text.trim().is_empty())
        .then(|| Vec::from_iter(text.split("..").map(with_unit)).join("..").into())
}

pub(crate) fn set_expected_status(list: &mut ExpectationList, text: &str) {
    let text = text.trim();
    let status = (!text.is_empty()).then(|| text.parse::<u16>().map_or(text.into(), Value::from));
    edit_expectation(list, |it| it.status.is_some(), |expect| expect.status = status);
}

pub(crate) fn set_expected_text(list: &mut ExpectationList, text: &str) {
    let contains = (!text.is_empty()).then(|| text.into());
    edit_expectation(
        list,
        |it| it.condition.contains.is_some(),
        |it| it.condition.contains = contains,
    );
}

/// Edits the first item of the list that `is_shown` in the field, or else the first one.
fn edit_expectation(
    ExpectationList(list): &mut ExpectationList,
    is_shown: fn(&ExpectationSpec) -> bool,
    edit: impl FnOnce(&mut ExpectationSpec),
) {
    if list.is_empty() {
        list.push(ExpectationSpec::default());
    }
    let index = list.iter().position(is_shown).unwrap_or_default();
    edit(&mut list[index]);
    list.retain(|expect| *expect != ExpectationSpec::default());
}

/// The text that the body must contain. `None` if there is a condition that a row can't show.
pub(crate) fn expected_text(list: &[ExpectationSpec]) -> Option<String> {
    let conditions = list.iter().map(|expect| &expect.condition);
    let mut conditions = conditions.filter(|it| **it != BodyConditionSpec::default());
    let Some(first) = conditions.next() else { return Some(String::new()) };
    let only_text = BodyConditionSpec { contains: first.contains.clone(), ..Default::default() };
    (only_text == *first && conditions.next().is_none()).then_some(only_text.contains?)
}

/// No header's name has a colon.
const REGEX_PREFIX: &str = "regex:";
const LOCATION_PREFIX: &str = "location:";
const COOKIE_PREFIX: &str = "cookie:";

pub fn format_capture(place: &CaptureSpec) -> String {
    match place {
        CaptureSpec::Pointer(text) | CaptureSpec::Header(text) => text.clone(),
        CaptureSpec::Regex(pattern) => format!("{REGEX_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Location(pattern) => format!("{LOCATION_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Cookie(name) => format!("{COOKIE_PREFIX}{name}"),
    }
}

pub fn parse_capture(text: &str) -> CaptureSpec {
    if let Some(pattern) = text.strip_prefix(REGEX_PREFIX) {
        return CaptureSpec::Regex(pattern.to_owned().into());
    }
    if let Some(pattern) = text.strip_prefix(LOCATION_PREFIX) {
        return CaptureSpec::Location(pattern.to_owned().into());
    }
    match text.strip_prefix(COOKIE_PREFIX) {
        Some(name) => CaptureSpec::Cookie(name.into()),
        None if text.is_empty() || text.starts_with('/') => CaptureSpec::Pointer(text.into()),
        None => CaptureSpec::Header(text.into()),
    }
}

#[cfg(test)]
#[test]
fn a_number_in_a_range_has_the_unit_of_the_other_end() {
    for (typed, meant) in
        [("100..300ms", "100ms..300ms"), ("1 .. 3", "1s..3s"), ("500ms..2s", "500ms..2s")]
    {
        assert_eq!(parse_pause(typed).unwrap(), meant);
    }
}

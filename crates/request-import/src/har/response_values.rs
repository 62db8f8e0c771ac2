//! Lists the values in a recorded response that may be a token or an ID.

use fwit_plan::json::{parse_keeping_digits, text_of_value};
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use crate::json_values::escape_json_pointer_segment;

/// Maximum depth of the objects in a response that are searched.
const MAX_DEPTH: usize = 3;

pub(super) struct ResponseValue {
    pub place: CaptureSpec,
    pub text: String,
}

/// The values in one response. The outer ones of its body come first, and those of headers last.
pub(super) type ResponseValues = Vec<ResponseValue>;

pub(super) fn list_response_values(body: &str, headers: &[(&str, &str)]) -> ResponseValues {
    let mut values = body_values(body);
    values.extend(headers.iter().filter_map(|(name, value)| header_value(name, value)));
    values
}

/// The strings and numbers, level by level. A body that is not JSON has none.
fn body_values(body: &str) -> ResponseValues {
    let json = parse_keeping_digits(body).unwrap_or_default();
    let mut values = Vec::new();
    let mut level = vec![Member { pointer: String::new(), value: &json }];
    for _ in 0..MAX_DEPTH {
        level = level.iter().flat_map(Member::children).collect();
        let scalars = level
            .iter()
            .filter(|member| matches!(member.value, Value::String(_) | Value::Number(_)));
        values.extend(scalars.map(|member| ResponseValue {
            place: CaptureSpec::Pointer(member.pointer.clone()),
            text: text_of_value(member.value).0.into(),
        }));
    }
    values
}

struct Member<'a> {
    pointer: String,
    value: &'a Value,
}

impl<'a> Member<'a> {
    /// Empty unless the value is an object.
    fn children(&self) -> Vec<Member<'a>> {
        let members = self.value.as_object().into_iter().flatten();
        let children = members.map(|(name, value)| Member {
            pointer: format!("{}/{}", self.pointer, escape_json_pointer_segment(name)),
            value,
        });
        children.collect()
    }
}

/// The last segment of a `Location`, or the last word of a secret such as `Bearer …`.
fn header_value(name: &str, value: &str) -> Option<ResponseValue> {
    let separator = if name.eq_ignore_ascii_case("location") {
        '/'
    } else if is_secret_name(name) {
        ' '
    } else {
        return None;
    };
    let last = strip_query(value).trim_end_matches('/').rsplit(separator).next()?;
    Some(ResponseValue { place: CaptureSpec::Header(name.into()), text: last.into() })
}

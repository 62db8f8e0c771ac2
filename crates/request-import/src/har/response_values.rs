//! Lists the values in a recorded response that may be a token or an ID.

use fwit_plan::json::{parse_keeping_digits, text_of_value};
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use crate::json_values::escape_json_pointer_segment;

/// Maximum depth of the objects in a response that are searched.
const MAX_DEPTH: usize = 3;

/// The values in a recorded response, with their places. The outer ones come first.
pub(super) type ResponseValues = Vec<(CaptureSpec, String)>;

pub(super) fn list_response_values(text: &str, headers: &[(&str, &str)]) -> ResponseValues {
    let json = parse_keeping_digits(text).unwrap_or_default();
    let mut values = Vec::new();
    let mut level = vec![(String::new(), &json)];
    for _ in 0..MAX_DEPTH {
        let objects =
            level.iter().filter_map(|(pointer, value)| Some((pointer, value.as_object()?)));
        let members = objects.flat_map(|(pointer, members)| {
            members.iter().map(move |(name, value)| {
                (format!("{pointer}/{}", escape_json_pointer_segment(name)), value)
            })
        });
        level = members.collect();
        let scalars =
            level.iter().filter(|(_, value)| matches!(value, Value::String(_) | Value::Number(_)));
        values.extend(scalars.map(|(pointer, value)| {
            (CaptureSpec::Pointer(pointer.clone()), text_of_value(value).0.into())
        }));
    }
    for (name, value) in headers {
        let is_location = name.eq_ignore_ascii_case("location");
        let separator = if is_location { '/' } else { ' ' };
        let last =
            strip_query(value).trim_end_matches('/').rsplit(separator).next().unwrap_or_default();
        if is_location || is_secret_name(name) {
            values.push((CaptureSpec::Header((*name).into()), last.into()));
        }
    }
    values
}

//! Generates a number or a string within the limits of its schema.

use serde_json::{Value, json};

use crate::variable_markers::VALUE_MARKER;

/// Usual length of the request's value, characters.
const TYPICAL_VALUE_CHARS: u64 = 18;

/// The number nearest to 1 that a schema allows.
pub(super) fn sample_number(schema: &Value) -> Value {
    let limit = |name: &str| schema.get(name).and_then(Value::as_f64);
    let step = limit("multipleOf").filter(|step| *step > 0.0);
    // In version 3.0 `exclusiveMinimum` is a flag beside `minimum`; in 3.1 it is the limit itself.
    let is_exclusive = |name: &str| schema.get(name) == Some(&Value::Bool(true));
    let distance = |exclusive: bool| if exclusive { step.unwrap_or(1.0) } else { 0.0 };
    let low = limit("minimum").map(|low| low + distance(is_exclusive("exclusiveMinimum")));
    let low = low.or(limit("exclusiveMinimum").map(|low| low + distance(true)));
    let high = limit("maximum").map(|high| high - distance(is_exclusive("exclusiveMaximum")));
    let high = high.or(limit("exclusiveMaximum").map(|high| high - distance(true)));
    let number = 1.0_f64.min(high.unwrap_or(f64::MAX)).max(low.unwrap_or(f64::MIN));
    let number = step.map_or(number, |step| (number / step).ceil() * step);
    let limits = limit("minimum").or(limit("exclusiveMinimum")).zip(limit("maximum"));
    // Between close limits there may be fractions only.
    let number = match limits {
        Some((low, high)) if number > high => low.midpoint(high),
        _ => number,
    };
    if number.fract() == 0.0 && number.abs() < 9e15 { json!(number as i64) } else { json!(number) }
}

/// A text of the schema's format.
pub(super) fn sample_string(schema: &Value) -> String {
    let format = schema.get("format").and_then(Value::as_str).unwrap_or_default();
    match format {
        "uuid" => "3fa85f64-5717-4562-b3fc-2c963f66afa6",
        "date" => "2024-01-01",
        "date-time" => "2024-01-01T12:00:00Z",
        "time" => "12:00:00Z",
        "duration" => "P1D",
        "email" | "idn-email" => "user@example.com",
        "uri" | "url" | "iri" => "https://example.com/",
        "hostname" => "example.com",
        "ipv4" => "192.0.2.1",
        "ipv6" => "2001:db8::1",
        "byte" => "dGV4dA==",
        _ => return string_within_max_length(schema).unwrap_or_else(|| VALUE_MARKER.into()),
    }
    .into()
}

/// A string for a schema whose `maxLength` is below the typical length of the request's value.
fn string_within_max_length(schema: &Value) -> Option<String> {
    let limit = |name: &str| schema.get(name).and_then(Value::as_u64);
    let max_length = limit("maxLength").filter(|max_length| *max_length < TYPICAL_VALUE_CHARS)?;
    let length = limit("minLength").unwrap_or(4).max(4).min(max_length);
    Some("text".chars().cycle().take(usize::try_from(length).ok()?).collect())
}

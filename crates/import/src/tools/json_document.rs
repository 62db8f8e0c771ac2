//! Parses JSON documents, with line and column in errors.
//!
//! Invariant: counts, times and rates are finite, non-negative and within the limits of a run file.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::MAX_LIST_ENTRIES;
use crate::error::ImportError;
use crate::units::{MAX_DURATION_S, MAX_LATENCY_US};

/// Whether `head` starts a JSON object and contains all of these strings.
pub(super) fn is_json_object_containing(head: &[u8], texts: &[&str]) -> bool {
    let object = head.trim_ascii_start().first() == Some(&b'{');
    object && texts.iter().all(|text| head.windows(text.len()).any(|w| w == text.as_bytes()))
}

/// Reads a JSON document.
///
/// # Errors
/// The document is invalid. The error has its line and column.
pub(super) fn parse_json_document<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<T, ImportError> {
    serde_json::from_str(text).map_err(|e| json_parse_error(format, &e))
}

/// Parses concatenated JSON documents. If one after the first is malformed, returns the documents
/// before it and a warning.
pub(super) fn parse_json_documents<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<(Vec<T>, Option<String>), ImportError> {
    let mut all = Vec::new();
    for document in serde_json::Deserializer::from_str(text).into_iter::<T>() {
        match document {
            Ok(document) => all.push(document),
            Err(error) if all.is_empty() => return Err(json_parse_error(format, &error)),
            Err(error) => {
                let text =
                    format!("What comes after this run is damaged at {}.", error_location(&error));
                return Ok((all, Some(text)));
            }
        }
        if all.len() >= MAX_LIST_ENTRIES {
            break;
        }
    }
    Ok((all, None))
}

/// Reads a JSON document. An error has the parser's own message, even if the file is cut off.
pub(super) fn parse_json_with_raw_errors<T: DeserializeOwned>(
    format: &str,
    text: &str,
) -> Result<T, ImportError> {
    serde_json::from_str(text)
        .map_err(|error| ImportError::malformed(format, error_location(&error), error.to_string()))
}

fn json_parse_error(format: &str, error: &serde_json::Error) -> ImportError {
    let reason = match error.classify() {
        serde_json::error::Category::Eof => "it is cut off there".to_string(),
        _ => error.to_string(),
    };
    ImportError::malformed(format, error_location(error), reason)
}

fn error_location(error: &serde_json::Error) -> String {
    format!("line {}, column {}", error.line(), error.column())
}

const MAX_COUNT: f64 = 1e12;

/// A finite number, which may also be written as a string.
pub(super) fn parse_finite_number(value: &Value) -> Option<f64> {
    let number = match value {
        Value::Number(number) => number.as_f64(),
        Value::String(text) => text.trim().parse().ok(),
        _ => None,
    };
    number.filter(|n: &f64| n.is_finite())
}

pub(super) fn parse_count(value: &Value) -> Option<u64> {
    parse_finite_number(value).filter(|n| (0.0..=MAX_COUNT).contains(n)).map(|n| n.round() as u64)
}

/// A run's duration in seconds. `unit_s` is the value's unit in seconds.
pub(super) fn parse_duration_s(value: &Value, unit_s: f64) -> Option<f64> {
    parse_finite_number(value).map(|n| n * unit_s).filter(|s| (1e-6..=MAX_DURATION_S).contains(s))
}

/// A latency in µs, not rounded. `unit_us` is the value's unit in µs.
pub(super) fn parse_latency_us(value: &Value, unit_us: f64) -> Option<f64> {
    parse_finite_number(value).map(|n| n * unit_us).filter(|us| (0.0..=MAX_LATENCY_US).contains(us))
}

/// A latency in whole µs. `unit_us` is the value's unit in µs.
pub(super) fn parse_rounded_latency_us(value: &Value, unit_us: f64) -> Option<u64> {
    parse_latency_us(value, unit_us).map(|us| us.round() as u64)
}

pub(super) fn parse_rate(value: &Value) -> Option<f64> {
    parse_finite_number(value).filter(|n| *n > 0.0 && *n <= MAX_COUNT)
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn json_errors_have_line_and_column() {
        let cut = parse_json_document::<Value>("x", "{\"a\":\n1,").unwrap_err().to_string();
        assert!(cut.contains("line 2, column 2") && cut.contains("cut off"), "{cut}");
        let (all, warning) = parse_json_documents::<Value>("x", "{}\n{}\n{\"a\"").unwrap();
        assert_eq!(all.len(), 2);
        assert!(warning.unwrap().contains("line 3"));
    }

    #[test]
    fn parses_numbers_and_rejects_invalid_values() {
        use serde_json::json;
        assert_eq!(parse_finite_number(&json!("12.5")), Some(12.5));
        for bad in [json!("NaN"), json!("inf"), json!(null), json!([1]), json!(true)] {
            assert_eq!(parse_finite_number(&bad), None, "{bad}");
        }
        assert_eq!(parse_count(&json!("4")), Some(4));
        assert_eq!((parse_count(&json!(-1)), parse_count(&json!(1e13))), (None, None));
        assert_eq!(parse_duration_s(&json!(5_000_000_000_u64), 1e-9), Some(5.0));
        assert_eq!(
            (parse_duration_s(&json!(0), 1.0), parse_duration_s(&json!(1e12), 1.0)),
            (None, None)
        );
        assert_eq!(parse_rounded_latency_us(&json!(0.0015), 1e6), Some(1_500));
    }
}

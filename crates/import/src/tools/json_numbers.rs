//! Reads numbers from JSON values, which may have any type in a malformed file.
//!
//! Invariant: counts, times and rates are finite, non-negative and within the limits of a run file.

use serde_json::Value;

use crate::units::{MAX_DURATION_S, MAX_LATENCY_US};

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
    use super::*;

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

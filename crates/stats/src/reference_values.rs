//! The reference values of tests/fixtures/vectors.json, for unit tests.

use serde_json::Value;

pub(crate) fn load_reference_values() -> Value {
    serde_json::from_str(include_str!("../../../tests/fixtures/vectors.json")).unwrap()
}

pub(crate) fn as_f64_list(v: &Value) -> Vec<f64> {
    v.as_array().unwrap().iter().map(as_f64).collect()
}

pub(crate) fn as_f64(v: &Value) -> f64 {
    v.as_f64().unwrap()
}

/// Asserts that each value is within `tolerance` of its reference.
#[track_caller]
pub(crate) fn assert_close(actual: &[f64], expected: &[f64], tolerance: f64) {
    assert_eq!(actual.len(), expected.len());
    for (i, (a, b)) in actual.iter().zip(expected).enumerate() {
        assert!((a - b).abs() <= tolerance, "position {i}: {a} is not {b} (tolerance {tolerance})");
    }
}

//! Parses the JSON body of a write.

use axum::response::Response;
use serde::Deserialize;

use super::{MAX_VALUE_BYTES, responses};

/// The fields in the bodies of writes. As in Go, a missing field is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct WriteRequestBody {
    pub key: String,
    /// The value, or the step of a bump.
    pub value: String,
    /// The value that a cas expects.
    pub old_value: String,
    /// The value that a cas sets.
    pub new_value: String,
}

/// Reads the body of `route`, whatever its content type says, and checks its sizes.
pub fn parse_write_body(route: &str, bytes: &[u8]) -> Result<WriteRequestBody, Box<Response>> {
    let body: WriteRequestBody = serde_json::from_slice(bytes).map_err(|e| {
        Box::new(responses::bad_request(format!("Invalid JSON payload for {route}: {e}")))
    })?;
    if body.key.is_empty() {
        return Err(Box::new(responses::bad_request(format!(
            "Missing key in {route} request payload"
        ))));
    }
    if body.key.len() > MAX_VALUE_BYTES {
        return Err(Box::new(responses::bad_request("Key is too large")));
    }
    if [&body.value, &body.old_value, &body.new_value]
        .iter()
        .any(|value| value.len() > MAX_VALUE_BYTES)
    {
        return Err(Box::new(responses::bad_request("Value is too large")));
    }
    Ok(body)
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;

    use super::*;

    #[test]
    fn invalid_bodies_get_bad_request() {
        assert!(parse_write_body("set", br#"{"key":"k"}"#).is_ok());
        for bad in [&b"{"[..], b"[]", br#"{"value":"v"}"#, br#"{"key":5}"#] {
            assert_eq!(parse_write_body("set", bad).unwrap_err().status(), StatusCode::BAD_REQUEST);
        }
    }
}

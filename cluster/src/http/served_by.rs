//! The headers that tell a client which node served its request, and how fast.

use std::time::Duration;

use axum::http::header::{HeaderMap, HeaderName, HeaderValue};

const SERVER_TIMING: HeaderName = HeaderName::from_static("server-timing");
/// The node that processed the request.
pub const SERVED_BY: HeaderName = HeaderName::from_static("x-served-by");

/// Adds the node's name and the time that the request took in the node.
pub fn add_served_by_and_timing(headers: &mut HeaderMap, node: &HeaderValue, took: Duration) {
    if !headers.contains_key(SERVED_BY) {
        headers.insert(SERVED_BY, node.clone());
    }
    // Digits and a dot are always valid in a header value.
    if let Ok(value) =
        HeaderValue::try_from(format!("handler;dur={:.3}", took.as_secs_f64() * 1000.0))
    {
        headers.insert(SERVER_TIMING, value);
    }
}

//! Responses in insi's formats: empty, one line of text, JSON with a line end.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{CONTENT_TYPE, HeaderValue};
use axum::http::{HeaderMap, HeaderName, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

use super::cors;
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;
use crate::raft::batch::SubmitError;

const TEXT_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
const JSON_CONTENT_TYPE: HeaderValue = HeaderValue::from_static("application/json");
pub const CONTENT_TYPE_OPTIONS_HEADER: HeaderName =
    HeaderName::from_static("x-content-type-options");
const NOSNIFF_HEADER: (HeaderName, HeaderValue) =
    (CONTENT_TYPE_OPTIONS_HEADER, HeaderValue::from_static("nosniff"));

/// A line of text. All errors have this form, except for `ping`'s 401.
pub fn text_response(code: StatusCode, message: impl Into<String>) -> Response {
    let mut line: String = message.into();
    line.push('\n');
    (code, [(CONTENT_TYPE, TEXT_CONTENT_TYPE), NOSNIFF_HEADER], line).into_response()
}

/// 400 with a line of text.
pub fn bad_request(message: impl Into<String>) -> Response {
    text_response(StatusCode::BAD_REQUEST, message)
}

/// JSON and a line end.
pub fn json_response(code: StatusCode, value: &impl Serialize) -> Response {
    match serde_json::to_string(value) {
        Ok(mut body) => {
            body.push('\n');
            (code, [(CONTENT_TYPE, JSON_CONTENT_TYPE)], body).into_response()
        }
        Err(error) => text_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            format!("cannot encode the response: {error}"),
        ),
    }
}

#[derive(Serialize)]
struct DataBody<T> {
    data: T,
}

/// 200 with `{"data":…}`.
pub fn data_response(data: impl Serialize) -> Response {
    json_response(StatusCode::OK, &DataBody { data })
}

/// An empty response.
pub fn empty_response(code: StatusCode) -> Response {
    (code, Body::empty()).into_response()
}

/// The 204 response to a CORS preflight with these request headers.
pub fn preflight_response(request_headers: &HeaderMap) -> Response {
    let mut response = empty_response(StatusCode::NO_CONTENT);
    cors::add_preflight_headers(request_headers, response.headers_mut());
    response
}

/// 404, with the text of Go's default handler.
pub async fn handle_unknown_route() -> Response {
    not_found_response()
}

/// 404 for a missing key.
pub fn not_found_response() -> Response {
    text_response(StatusCode::NOT_FOUND, "404 page not found")
}

/// The response to a write that was not acknowledged.
pub fn submit_error_response(error: &SubmitError) -> Response {
    match error {
        SubmitError::NotLeader => text_response(
            StatusCode::SERVICE_UNAVAILABLE,
            "Failed to determine cluster leader for forwarding: leadership has moved; the write \
             may still be applied",
        ),
        SubmitError::TimedOut | SubmitError::Stopped(_) => text_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            format!("Internal Server Error: {error}"),
        ),
    }
}

/// 503: no node leads.
pub fn no_leader_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::NoLeader);
    let message = "Failed to determine cluster leader for forwarding: no current leader";
    text_response(StatusCode::SERVICE_UNAVAILABLE, message)
}

/// 503: this node leads, but can't reach a majority.
pub fn no_majority_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::NoMajority);
    text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        "This node is the leader, but no majority of the nodes responds to it; nothing was changed",
    )
}

/// 503: this node no longer processes requests, and does not know the leader.
pub fn consensus_stopped_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::Stopped);
    let reason = node.consensus_stop_reason().unwrap_or_default();
    text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        format!("This node's consensus has stopped ({reason}); fix the cause and restart it"),
    )
}

/// 503: this node has just started, and has not yet applied everything that was acknowledged.
pub fn catching_up_response(node: &ClusterNode) -> Response {
    node.metrics.record_rejection(RejectionReason::CatchingUp);
    text_response(
        StatusCode::SERVICE_UNAVAILABLE,
        "This node is catching up with the cluster; try again",
    )
}

/// 502: the leader is gone, or was replaced before it responded.
pub fn leader_unreachable_response() -> Response {
    text_response(StatusCode::BAD_GATEWAY, "Failed to forward request to leader")
}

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

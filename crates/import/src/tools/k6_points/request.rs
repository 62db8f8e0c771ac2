//! Turns a point of `http_req_duration` into a request.

use std::borrow::Cow;

use fwit_quantities::sample::RequestOutcome;

use crate::draft::{RequestSample, RunDraft};
use crate::request_classification::{
    classify_failure, classify_success, kind_from_method, outcome_from_status,
};
use crate::truncation::truncate_name;
use crate::units::millis_to_micros;
use crate::url::url_path;

/// The warning for points without the tags `status`, `expected_response` and `error`.
const NO_STATUS_WARNING: &str = "It does not say which requests failed: all count as successful. Keep k6's tags \
                        “status” and “expected_response”.";

/// The tag `expected_response`: whether the script takes the response for a success.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ExpectedResponse {
    #[default]
    Missing,
    Yes,
    No,
    Unreadable,
}

impl ExpectedResponse {
    pub(super) fn from_tag(tag: &str) -> ExpectedResponse {
        match tag {
            "" => ExpectedResponse::Missing,
            "true" => ExpectedResponse::Yes,
            "false" => ExpectedResponse::No,
            _ => ExpectedResponse::Unreadable,
        }
    }
}

/// A point of the metric that has one point per request. A text is empty if its tag is missing.
#[derive(Debug, Default)]
pub(super) struct RequestPoint<'a> {
    pub method: &'a str,
    pub name: &'a str,
    pub url: &'a str,
    pub status: &'a str,
    pub error: &'a str,
    pub expected: ExpectedResponse,
    pub vu: &'a str,
    pub ended_us: Option<i64>,
    pub ms: f64,
}

impl RequestPoint<'_> {
    /// Whether a tag says if the request failed.
    pub(super) fn has_outcome_tag(&self) -> bool {
        self.expected != ExpectedResponse::Missing
            || !self.status.is_empty()
            || !self.error.is_empty()
    }

    /// `status` is 0 without a response.
    fn outcome(&self, status: u16) -> RequestOutcome {
        match (self.expected, outcome_from_status(status)) {
            _ if !self.has_outcome_tag() => RequestOutcome::Ok,
            (ExpectedResponse::Yes, _) => classify_success(status),
            // Only `http_req_failed` says so.
            (ExpectedResponse::No, _) if status == 0 && self.error.is_empty() => {
                RequestOutcome::Rejected
            }
            (ExpectedResponse::No, _) => classify_failure(status, self.error),
            (_, RequestOutcome::Network) => classify_failure(status, self.error),
            (_, other) => other,
        }
    }
}

/// Adds a request. Returns `false` if its numbers are not valid.
pub(super) fn add_request_to_draft(draft: &mut RunDraft, point: &RequestPoint<'_>) -> bool {
    let (Some(latency_us), Some(ended_us)) = (millis_to_micros(point.ms), point.ended_us) else {
        return false;
    };
    let status = point.status.parse().unwrap_or_default();
    let redirected = (300..400).contains(&status);
    let outcome = point.outcome(status);
    let name = truncate_name(if point.name.is_empty() { point.url } else { point.name });
    let vu = (!point.vu.is_empty() && point.vu != "0")
        .then(|| format!("VU {}", truncate_name(point.vu)));
    draft.add_sample(&RequestSample {
        op: &operation_name(truncate_name(point.method), name),
        kind: Some(kind_from_method(point.method)),
        // The tag `url` repeats the name if the script set one.
        url: if point.url.contains("://") { point.url } else { "" },
        began_us: Some(ended_us.saturating_sub_unsigned(latency_us)),
        latency_us: Some(latency_us),
        outcome,
        redirected,
        client: vu.as_deref(),
        status,
        error: point.error,
    });
    if !point.has_outcome_tag() {
        draft.warn(NO_STATUS_WARNING);
    }
    if redirected {
        draft.warn(
            "k6 counts each hop of a redirect as a request of its own. Such a hop is counted as a \
             successful request here.",
        );
    }
    true
}

/// The operation name, such as `GET /kv`. If the request's name is a URL, only its path is used.
fn operation_name<'a>(method: &str, name: &'a str) -> Cow<'a, str> {
    let path = if name.contains("://") || name.is_empty() { url_path(name) } else { name };
    if method.is_empty() { Cow::Borrowed(path) } else { Cow::Owned(format!("{method} {path}")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_operation_by_url_path() {
        assert_eq!(operation_name("GET", "http://u:p@h:1/kv/a?token=x#y"), "GET /kv/a");
        assert_eq!(operation_name("GET", "http://h:1?token=a/b"), "GET /");
        assert_eq!(operation_name("POST", "set a key"), "POST set a key");
        assert_eq!(operation_name("", ""), "/");
    }
}

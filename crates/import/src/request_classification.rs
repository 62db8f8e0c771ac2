//! Classifies a single request in the same way for all importers: its URL's origin, read or write,
//! and its outcome.
//!
//! Covered by the importers' tests.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

/// The `http://host:port` part of a URL. A URL without a scheme keeps its host. If the URL has
/// credentials, they are removed together with the scheme.
pub fn url_origin(url: &str) -> &str {
    let after = url.find("://").map_or(0, |at| at + 3);
    let end = url.get(after..).and_then(|rest| rest.find(['/', '?', '#']));
    let origin = end.and_then(|end| url.get(..after + end)).unwrap_or(url);
    // A user name and a password must not get into the run's file.
    match (origin.get(after..).and_then(|host| host.rfind('@')), after) {
        (Some(at), _) => origin.get(after + at + 1..).unwrap_or(origin),
        (None, _) => origin,
    }
}

/// The host and port of a URL.
pub fn url_host(url: &str) -> &str {
    let origin = url_origin(url);
    origin.split_once("://").map_or(origin, |(_, host)| host)
}

/// The path of a URL. The query is removed because it may contain secrets, or differ between
/// requests.
pub fn url_path(url: &str) -> &str {
    let without_query = url.split(['?', '#']).next().unwrap_or_default();
    let rest = without_query.split_once("://").map_or(without_query, |(_, rest)| rest);
    rest.find('/').and_then(|at| rest.get(at..)).unwrap_or("/")
}

/// Classifies an HTTP method as a read or a write.
pub fn kind_from_method(method: &str) -> OperationKind {
    let reads = ["GET", "HEAD", "OPTIONS"].iter().any(|m| method.eq_ignore_ascii_case(m));
    if reads { OperationKind::Read } else { OperationKind::Write }
}

/// The outcome of a request with this status, if the tool reports nothing else. Status 0 means that
/// there was no response.
pub fn outcome_from_status(status: u16) -> RequestOutcome {
    match status {
        100..=399 => RequestOutcome::Ok,
        429 => RequestOutcome::RateLimited,
        400..=499 => RequestOutcome::Rejected,
        500.. => RequestOutcome::Unavailable,
        _ => RequestOutcome::Network,
    }
}

/// The outcome of a request that the tool reports as successful.
pub fn classify_success(status: u16) -> RequestOutcome {
    match status {
        404 => RequestOutcome::NotFound,
        409 | 412 => RequestOutcome::Conflict,
        _ => RequestOutcome::Ok,
    }
}

/// The outcome of a request that the tool reports as failed.
pub fn classify_failure(status: u16, text: &str) -> RequestOutcome {
    let mentions_timeout = || {
        let text = text.to_ascii_lowercase();
        ["timeout", "timed out", "timedout", "deadline"].iter().any(|word| text.contains(word))
    };
    match outcome_from_status(status) {
        RequestOutcome::Ok if (100..400).contains(&status) => RequestOutcome::Rejected,
        RequestOutcome::Network if mentions_timeout() => RequestOutcome::Timeout,
        other => other,
    }
}

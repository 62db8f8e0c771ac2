//! Classifies a single request in the same way for all importers.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

/// The operation of requests that have neither a name nor a URL.
pub const UNNAMED_OPERATION: &str = "request";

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

/// The kind of an operation of which only the name is known: a read, unless its name begins with a
/// method that writes.
pub(crate) fn kind_from_op_name(name: &str) -> OperationKind {
    let first = name.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
    let writes = ["POST", "PUT", "PATCH", "DELETE"].iter().any(|m| first.eq_ignore_ascii_case(m));
    if writes { OperationKind::Write } else { OperationKind::Read }
}

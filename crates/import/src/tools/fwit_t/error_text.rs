//! Interprets the error messages of fwit-t, which are all that it prints of a failure.

use fwit_quantities::sample::RequestOutcome;

use super::operations::{OPERATIONS, Operation};
use crate::request_classification::classify_failure;

/// Substrings of error messages, and the name of the operation that they identify. The more
/// specific ones come first.
const ERROR_OPERATION_HINTS: [(&str, &str); 13] = [
    ("/blob/set", "blob_set"),
    ("/blob/get", "blob_get"),
    ("/blob/delete", "blob_delete"),
    ("/cache/set", "cache_set"),
    ("/v1/events", "publish"),
    ("/v1/bump", "bump"),
    ("/v1/delete", "delete"),
    ("/v1/set", "set"),
    ("/v1/get", "get"),
    ("blob upload", "blob_set"),
    ("get blob", "blob_get"),
    ("delete blob", "blob_delete"),
    ("publish", "publish"),
];

/// The operation that an error message refers to.
pub fn operation_from_error(text: &str) -> Option<Operation> {
    let (_, name) = ERROR_OPERATION_HINTS.iter().find(|(hint, _)| text.contains(hint))?;
    OPERATIONS.into_iter().find(|operation| operation.name == *name)
}

/// Whether this is the error that requests get when the end of the run interrupts them.
pub fn is_cancellation_error(text: &str) -> bool {
    text.contains("context deadline exceeded") || text.contains("context canceled")
}

/// The outcome of a request, from the client's error text.
pub fn outcome_from_error(text: &str) -> RequestOutcome {
    let lower = text.to_ascii_lowercase();
    let status = |word: &str| {
        let rest = lower.split_once(word)?.1;
        rest.get(..3)?.parse::<u16>().ok().filter(|n| (400..600).contains(n))
    };
    if let Some(status) = status("status ").or_else(|| status("status: ")) {
        return classify_failure(status, "");
    }
    let any = |needles: &[&str]| needles.iter().any(|w| lower.contains(w));
    if any(&["rate limit"]) {
        RequestOutcome::RateLimited
    } else if any(&["api key", "tombstone", "limit exceeded", "(404)", "conflict"]) {
        // The tool counts a conflict between clients as a failure.
        RequestOutcome::Rejected
    } else if any(&["redirects, last", "missing location"]) {
        RequestOutcome::NotLeader
    } else {
        classify_failure(0, text)
    }
}

/// Whether a subscriber ended because the run did. 1000 is WebSocket's code for a normal closure.
pub fn is_normal_disconnect(reason: &str) -> bool {
    reason.contains("close 1000") || is_cancellation_error(reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classifies_outcomes_by_error_message() {
        for (text, expected) in [
            ("server error (status 401): TOMBSTONE - the key is gone", RequestOutcome::Rejected),
            (
                "server returned status 503 for POST http://a/b: no leader",
                RequestOutcome::Unavailable,
            ),
            ("rate limited (limit: 10, burst: 20)", RequestOutcome::RateLimited),
            (
                "http request failed: dial tcp 127.0.0.1:9: connection refused",
                RequestOutcome::Network,
            ),
            ("Post \"http://a\": context deadline exceeded", RequestOutcome::Timeout),
            ("unknown api key", RequestOutcome::Rejected),
            ("stopped after 10 redirects, last URL: http://a", RequestOutcome::NotLeader),
        ] {
            assert_eq!(outcome_from_error(text), expected, "{text}");
        }
    }
}

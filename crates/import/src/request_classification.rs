//! Classifies a single request in the same way for all importers.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

/// The operation of requests that have neither a name nor a URL.
pub const UNNAMED_OPERATION: &str = "request";

const READ_METHODS: [&str; 3] = ["GET", "HEAD", "OPTIONS"];
const WRITE_METHODS: [&str; 4] = ["POST", "PUT", "PATCH", "DELETE"];

/// Classifies an HTTP method as a read or a write.
pub fn kind_from_method(method: &str) -> OperationKind {
    if is_among(method, &READ_METHODS) { OperationKind::Read } else { OperationKind::Write }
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

/// `None` unless the name begins with a method. Groups may come first, as in `Shop / GET items`.
pub(crate) fn kind_from_op_name(name: &str) -> Option<OperationKind> {
    let mut first_words =
        name.rsplit(" / ").filter_map(|part| part.split(|c: char| !c.is_ascii_alphabetic()).next());
    let method =
        first_words.find(|word| is_among(word, &READ_METHODS) || is_among(word, &WRITE_METHODS))?;
    Some(kind_from_method(method))
}

fn is_among(word: &str, methods: &[&str]) -> bool {
    methods.iter().any(|method| word.eq_ignore_ascii_case(method))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_method_tells_the_kind_of_a_name() {
        for (name, kind) in [
            ("GET /items", Some(OperationKind::Read)),
            ("Shop / post_order", Some(OperationKind::Write)),
            ("Checkout", None),
            ("Posts", None),
        ] {
            assert_eq!(kind_from_op_name(name), kind, "{name}");
        }
    }
}

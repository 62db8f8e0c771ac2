//! Describes a failed request to a node, for the user.

use std::error::Error;

/// Why a request failed, with all causes, in one line.
pub fn describe_request_error(error: &(dyn Error + 'static)) -> String {
    let mut texts: Vec<String> = Vec::new();
    for cause in error_chain(error) {
        let text = cause.to_string();
        // Many causes repeat the text of the next one.
        if !texts.last().is_some_and(|last| last.ends_with(&text)) {
            texts.push(text);
        }
    }
    // The first text only names the part of the client that reported the error.
    if texts.len() > 1 {
        texts.remove(0);
    }
    let text = texts.join(": ");
    let hint = if names_untrusted_certificate(&text) {
        "; name the cluster's own certificate with --ca FILE"
    } else {
        ""
    };
    format!("{text}{hint}")
}

/// The error and its causes, outermost first.
pub fn error_chain<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Whether the text of an error says that no trusted authority has signed the node's certificate.
/// rustls's error arrives inside `io::Error`s, whose `source` skips the error that they wrap, so
/// [`error_chain`] has only its text.
fn names_untrusted_certificate(text: &str) -> bool {
    ["UnknownIssuer", "CaUsedAsEndEntity"].iter().any(|code| text.contains(code))
}

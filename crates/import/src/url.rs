//! Takes the parts of a URL that may be stored in a run file.

use fwit_plan::secret::redact_path;
use fwit_plan::url_parts::{UrlParts, without_query};

use crate::request_classification::UNNAMED_OPERATION;

/// The `http://host:port` part of a URL. A URL without a scheme keeps its host. If the URL has
/// credentials, they are removed together with the scheme.
pub fn url_origin(url: &str) -> &str {
    let parts = UrlParts::new(url);
    // A user name and a password must not get into the run's file.
    if parts.credentials.is_some() { parts.host } else { parts.before_path }
}

/// The host and port of a URL.
pub fn url_host(url: &str) -> &str {
    UrlParts::new(url).host
}

/// The path of a URL. The query is removed because it may contain secrets, or differ between
/// requests.
pub fn url_path(url: &str) -> &str {
    let path = UrlParts::new(without_query(url)).after_host;
    if path.is_empty() { "/" } else { path }
}

/// The operation of a tool that requests one URL.
pub(crate) fn op_name_from_url(url: &str) -> &str {
    if url.is_empty() { UNNAMED_OPERATION } else { url_path(url) }
}

/// A name or a message without the secrets in the queries of its URLs.
pub(crate) fn redact_queries(text: &str) -> String {
    const URL_ENDS: [char; 4] = [' ', '"', '\'', '\n'];
    let words = text.split_inclusive(URL_ENDS).map(|word| {
        let url = word.trim_end_matches(URL_ENDS);
        redact_path(url) + &word[url.len()..]
    });
    words.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_secrets_of_a_query_are_removed() {
        assert_eq!(
            redact_queries(r#"Get "http://a/b?page=2&api_key=hunter2": why? EOF"#),
            r#"Get "http://a/b?page=2&api_key=left-out": why? EOF"#
        );
    }

    #[test]
    fn op_name_omits_query_and_password() {
        for (url, expected) in [
            ("http://a:1/kv/a?token=x#y", "/kv/a"),
            ("http://u:p@a:1", "/"),
            ("http://u:p@a?x=/y", "/"),
            ("http://a/", "/"),
            ("/kv/a?b", "/kv/a"),
            ("", "request"),
        ] {
            assert_eq!(op_name_from_url(url), expected, "{url}");
        }
    }
}

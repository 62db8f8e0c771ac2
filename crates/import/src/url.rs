//! Takes the parts of a URL that may be stored in a run file.

use crate::request_classification::UNNAMED_OPERATION;

/// The `http://host:port` part of a URL. A URL without a scheme keeps its host. If the URL has
/// credentials, they are removed together with the scheme.
pub fn url_origin(url: &str) -> &str {
    let after = url.find("://").map_or(0, |at| at + "://".len());
    let end = url.get(after..).and_then(|rest| rest.find(['/', '?', '#']));
    let origin = end.and_then(|end| url.get(..after + end)).unwrap_or(url);
    // A user name and a password must not get into the run's file.
    match origin.get(after..).and_then(|host| host.rfind('@')) {
        Some(at) => origin.get(after + at + 1..).unwrap_or(origin),
        None => origin,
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

/// The operation of a tool that requests one URL.
pub(crate) fn op_name_from_url(url: &str) -> &str {
    if url.is_empty() { UNNAMED_OPERATION } else { url_path(url) }
}

#[cfg(test)]
mod tests {
    use super::*;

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

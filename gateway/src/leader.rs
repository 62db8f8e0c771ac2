//! Resolves a node's redirect to the leader's address. A page's `fetch` would follow a redirect
//! silently and bypass the gateway, so the page gets a response that names the leader instead.

use axum::http::{HeaderMap, StatusCode, header};
use url::Url;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RedirectTarget {
    /// A node of the gateway, by its index.
    Node(usize),
    /// Another server, by its origin.
    Origin(String),
}

/// The `Location` of a response, if the response is a redirect.
pub(crate) fn redirect_location(
    status: StatusCode,
    headers: &HeaderMap,
) -> Option<&header::HeaderValue> {
    let redirects = status.is_redirection() && status != StatusCode::NOT_MODIFIED;
    headers.get(header::LOCATION).filter(|_| redirects)
}

/// Resolves a `Location` against the requested URL. `None` if the result is not an HTTP address.
pub(crate) fn resolve_redirect_target<'a>(
    nodes: impl Iterator<Item = &'a Url>,
    request_url: &str,
    location: &str,
) -> Option<RedirectTarget> {
    let destination = Url::parse(request_url).ok()?.join(location).ok()?;
    if !matches!(destination.scheme(), "http" | "https") {
        return None;
    }
    let same = nodes.enumerate().filter(|(_, node)| is_under_node_url(node, &destination));
    let node = same.max_by_key(|(_, node)| base_path(node).len());
    Some(node.map_or_else(
        || RedirectTarget::Origin(destination.origin().ascii_serialization()),
        |(index, _)| RedirectTarget::Node(index),
    ))
}

/// A node's base path, without a slash at its end.
pub(crate) fn base_path(node: &Url) -> &str {
    node.path().trim_end_matches('/')
}

fn is_under_node_url(node: &Url, destination: &Url) -> bool {
    let rest = destination.path().strip_prefix(base_path(node));
    node.origin() == destination.origin()
        && rest.is_some_and(|r| r.is_empty() || r.starts_with('/'))
}

/// The path and query of a `Location`, below a node's URL.
pub(crate) fn path_at_node(node: &Url, request_url: &str, location: &str) -> Option<String> {
    let destination = Url::parse(request_url).ok()?.join(location).ok()?;
    destination.as_str().strip_prefix(node.as_str().trim_end_matches('/')).map(Into::into)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve_test_location(location: &str) -> Option<RedirectTarget> {
        let nodes = ["http://a:1/", "https://b/x", "https://b/x/y/", "http://[::1]:7/"];
        let nodes: Vec<Url> = nodes.iter().map(|n| Url::parse(n).unwrap()).collect();
        resolve_redirect_target(nodes.iter(), "https://b/x/db/set?a=1", location)
    }

    #[test]
    fn resolves_location_to_node_or_origin() {
        for (location, node) in [
            ("http://a:1/db/set", 0),
            ("http://A:1", 0),
            ("https://b:443/x/db/set?q", 1),
            ("https://b/x", 1),
            ("/x/other", 1),
            ("other", 1),
            ("https://b/x/y/z", 2),
            ("//b/x/y", 2),
            ("http://[0:0::1]:7/", 3),
        ] {
            assert_eq!(
                resolve_test_location(location),
                Some(RedirectTarget::Node(node)),
                "{location}"
            );
        }
        for (location, origin) in [
            ("https://b/xy", "https://b"),
            ("/", "https://b"),
            ("http://b/x", "http://b"),
            ("https://user:pw@c:9/x?key=1", "https://c:9"),
        ] {
            assert_eq!(
                resolve_test_location(location),
                Some(RedirectTarget::Origin(origin.to_owned())),
                "{location}"
            );
        }
        for location in ["javascript:1", "http://", "ftp://a:1/"] {
            assert_eq!(resolve_test_location(location), None, "{location}");
        }
    }

    #[test]
    fn ignores_location_unless_status_is_redirect() {
        let mut headers = HeaderMap::new();
        assert_eq!(redirect_location(StatusCode::FOUND, &headers), None);
        headers.insert(header::LOCATION, header::HeaderValue::from_static("/"));
        for code in [301, 302, 303, 307, 308] {
            assert!(
                redirect_location(StatusCode::from_u16(code).unwrap(), &headers).is_some(),
                "{code}"
            );
        }
        for code in [200, 201, 304, 503] {
            assert!(
                redirect_location(StatusCode::from_u16(code).unwrap(), &headers).is_none(),
                "{code}"
            );
        }
    }
}

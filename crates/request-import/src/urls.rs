//! Takes URLs apart. They may have variables, so a URL parser would reject them.

mod credentials;
mod detection;
mod segments;

pub(crate) use self::credentials::strip_credentials;
pub use self::credentials::{UNENCODED_PASSWORD_ADVICE, has_unencoded_password};
pub(crate) use self::detection::looks_like_url;
pub(crate) use self::segments::{last_path_segment, remove_dot_segments};

/// The parts of an HTTP URL that a request needs.
pub(crate) struct OriginAndPath {
    /// Without credentials.
    pub origin: String,
    /// With the query, and without the fragment.
    pub path: String,
}

/// A URL as it was written, cut in two.
pub(crate) struct UrlHalves<'a> {
    /// The scheme, the credentials, the host and the port.
    pub before_path: &'a str,
    /// With the query and the fragment.
    pub path: &'a str,
}

/// Splits an absolute URL into its origin and its path with query. `None` if it is not one.
pub(crate) fn split_origin_and_path(url: &str) -> Option<OriginAndPath> {
    let url = url.trim();
    let (scheme, rest) = match url.split_once("://") {
        Some((scheme, rest)) => (scheme.to_ascii_lowercase(), rest),
        None => ("http".to_string(), url),
    };
    if !["http", "https"].contains(&scheme.as_str()) {
        return None;
    }
    let at = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at(at);
    // User name and password are removed: the address is shown.
    let host = authority.rsplit('@').next().unwrap_or_default();
    if host.is_empty() || host.chars().any(char::is_whitespace) || has_unencoded_password(url) {
        return None;
    }
    let path = path.split('#').next().unwrap_or_default();
    let path = if path.starts_with('/') { path.to_string() } else { format!("/{path}") };
    Some(OriginAndPath { origin: format!("{scheme}://{host}"), path })
}

pub(crate) fn split_before_path(url: &str) -> UrlHalves<'_> {
    let after = url.find("://").map_or(0, |at| at + "://".len());
    let end = url[after..].find(['/', '?', '#']).map_or(url.len(), |end| after + end);
    let (before_path, path) = url.split_at(end);
    UrlHalves { before_path, path }
}

//! Takes URLs apart. They may have variables, so a URL parser would reject them.

use crate::variable_markers::{VARIABLE_MARKERS, VARIABLE_START};

/// Splits an absolute URL into its origin and its path with query. `None` if it is not one.
pub(crate) fn split_origin_and_path(url: &str) -> Option<(String, String)> {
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
    Some((format!("{scheme}://{host}"), path))
}

/// What to tell the user about such a URL. It must not be quoted.
pub const UNENCODED_PASSWORD_ADVICE: &str =
    "A URL seems to have a password with #, / or ?. Percent-encode these as %23, %2F and %3F.";

/// Whether a URL is like `http://user:pass#word@host`, whose password would be read as a port.
pub fn has_unencoded_password(url: &str) -> bool {
    let (before, path) = split_before_path(url);
    let host = before.rsplit(['/', '@', ']']).next().unwrap_or_default();
    let port = host.split_once(':').map(|(_, port)| port);
    let is_port = |port: &str| port.parse::<u16>().is_ok() || port.starts_with(VARIABLE_MARKERS);
    path.contains('@') && port.is_some_and(|port| !is_port(port))
}

/// Splits a URL before its path. The first part has the scheme and the host.
pub(crate) fn split_before_path(url: &str) -> (&str, &str) {
    let after = url.find("://").map_or(0, |at| at + "://".len());
    let end = url[after..].find(['/', '?', '#']).map_or(url.len(), |end| after + end);
    url.split_at(end)
}

/// Resolves `.` and `..` in a path, as curl and browsers do.
pub(crate) fn remove_dot_segments(path: &str) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => drop(kept.pop()),
            name => kept.push(name),
        }
    }
    kept.extend((path.ends_with("/.") || path.ends_with("/..")).then_some(""));
    format!("/{}{query}", kept.join("/"))
}

/// Removes `user:password@` from a URL. Returns whether there was one.
pub(crate) fn strip_credentials(url: &str) -> (String, bool) {
    let (host, path) = split_before_path(url);
    let Some((before, host)) = host.rsplit_once('@') else { return (url.to_string(), false) };
    let scheme = before.split_once("://").map_or("", |(scheme, _)| scheme);
    let sign = if scheme.is_empty() { "" } else { "://" };
    (format!("{scheme}{sign}{host}{path}"), true)
}

/// Whether a token looks like a URL: it has a scheme, or begins with a host name.
pub(crate) fn looks_like_url(word: &str) -> bool {
    if word.contains("://") {
        return !word.starts_with("://");
    }
    if word.starts_with(VARIABLE_START) || word.starts_with("{{") {
        return true;
    }
    let (host, path) = split_before_path(word);
    let host = host.rsplit('@').next().unwrap_or_default();
    if host.starts_with('[') {
        return host.contains(']');
    }
    let (name, port) = host.split_once(':').map_or((host, None), |(name, port)| (name, Some(port)));
    let is_name = name.split('.').all(|part| {
        !part.is_empty() && part.chars().all(|c| c.is_alphanumeric() || "-_".contains(c))
    });
    let is_port = |port: &str| !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit());
    is_name
        && match port {
            Some(port) => is_port(port) || port.starts_with(VARIABLE_START),
            None => name.contains('.') || name == "localhost" || path.len() > 1,
        }
}

/// The last segment of a path, without the query.
pub(crate) fn last_path_segment(path: &str) -> &str {
    let path = path.split('?').next().unwrap_or_default();
    path.rsplit('/').next().unwrap_or_default()
}

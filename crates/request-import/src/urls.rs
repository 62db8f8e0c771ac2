//! Takes URLs apart. They may have variables, so a URL parser would reject them.

use fwit_plan::protocol::{encode_query_value, is_url_safe_char, percent_decode};
use fwit_plan::secret::{has_placeholder, is_secret_parameter};
use fwit_plan::url_parts::{UrlParts, has_scheme, resolve_path, without_query};

use crate::notes::Notes;
use crate::passwords::RecordedPasswords;
use crate::placeholders::{VARIABLE_MARKERS, VARIABLE_START};

/// The parts of an HTTP URL that a request needs.
pub(crate) struct OriginAndPath {
    /// Without credentials.
    pub origin: String,
    /// With the query, and without the fragment.
    pub path: String,
}

/// Splits an absolute URL into its origin and its path with query. `None` if it is not one.
pub(crate) fn parse_http_url(url: &str) -> Option<OriginAndPath> {
    let url = url.trim();
    let parts = UrlParts::new(url);
    if parts.scheme.is_some() && !parts.is_http() {
        return None;
    }
    let scheme = parts.scheme.unwrap_or("http").to_ascii_lowercase();
    // User name and password are removed: the address is shown.
    let host = parts.host;
    if host.is_empty() || host.chars().any(char::is_whitespace) || has_unencoded_password(url) {
        return None;
    }
    let path = parts.target();
    let path = if path.starts_with('/') { path.to_string() } else { format!("/{path}") };
    Some(OriginAndPath { origin: format!("{scheme}://{host}"), path })
}

/// What to tell the user if [`has_unencoded_password`]. The URL must not be quoted.
pub const UNENCODED_PASSWORD_ADVICE: &str =
    "A URL seems to have a password with #, / or ?. Percent-encode these as %23, %2F and %3F.";

/// Whether a URL is like `http://user:pass#word@host`, whose password would be read as a port.
pub fn has_unencoded_password(url: &str) -> bool {
    let UrlParts { before_path, after_host: path, .. } = UrlParts::new(url);
    let host = before_path.rsplit(['/', '@', ']']).next().unwrap_or_default();
    let port = host.split_once(':').map(|(_, port)| port);
    let is_port = |port: &str| port.parse::<u16>().is_ok() || port.starts_with(VARIABLE_MARKERS);
    path.contains('@') && port.is_some_and(|port| !is_port(port))
}

/// The URL without `user:password@`. `None` if it has no credentials.
pub(crate) fn strip_credentials(url: &str) -> Option<String> {
    let UrlParts { scheme, credentials, host, after_host: path, .. } = UrlParts::new(url);
    credentials.map(|_| match scheme {
        Some(scheme) if !scheme.is_empty() => format!("{scheme}://{host}{path}"),
        _ => format!("{host}{path}"),
    })
}

pub(crate) struct RedactedPath {
    pub path: String,
    /// The name of the first parameter whose value was removed.
    pub removed: Option<String>,
}

/// Encodes a path and its query like a URL parser, and removes the values of secret parameters.
/// Placeholders `${…}` are kept.
pub(crate) fn encode_and_redact_path(
    path: &str,
    passwords: &RecordedPasswords,
    notes: &mut Notes,
) -> RedactedPath {
    let (path, query) = path.split_once('?').map_or((path, None), |(p, q)| (p, Some(q)));
    let path = match path
        .rsplit_once(';')
        .and_then(|(before, parameter)| Some((before, parameter.split_once('=')?)))
    {
        Some((before, (name, value)))
            if is_secret_parameter("", name, value) && !value.contains('/') =>
        {
            notes.push(format!("{name} was left out of a path: it belongs to a session."));
            before
        }
        _ => path,
    };
    let mut out = percent_encode_url(path);
    let mut removed = None;
    let is_secret = |name: &str, value: &str| {
        let is_password = !value.is_empty()
            && !has_placeholder(value)
            && passwords
                .is_in_parameter(&percent_decode(name), &percent_decode(&value.replace('+', " ")));
        is_password || is_secret_parameter(query.unwrap_or_default(), name, value)
    };
    for (i, pair) in query.into_iter().flat_map(|q| q.split('&')).enumerate() {
        out.push(if i == 0 { '?' } else { '&' });
        match pair.split_once('=') {
            Some((name, value)) if is_secret(name, value) => {
                removed.get_or_insert_with(|| name.to_owned());
                notes.push(format!(
                    "The value of {name} in an address was left out: an API key goes into a header."
                ));
                out.push_str(&format!("{}=", percent_encode_url(name)));
            }
            _ => out.push_str(&percent_encode_url(pair)),
        }
    }
    RedactedPath { path: out, removed }
}

/// Percent-encodes the characters that a URL parser would encode.
pub(crate) fn percent_encode_url(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        if let Some(end) = rest.strip_prefix("${").and_then(|placeholder| placeholder.find('}')) {
            let (placeholder, after) = rest.split_at(end + "${}".len());
            out.push_str(placeholder);
            rest = after;
            continue;
        }
        let (this, after) = rest.split_at(c.len_utf8());
        if is_url_safe_char(c) {
            out.push(c);
        } else {
            out.push_str(&encode_query_value(this));
        }
        rest = after;
    }
    out
}

/// Whether a token looks like a URL: it has a scheme, or begins with a host name.
pub(crate) fn looks_like_url(word: &str) -> bool {
    if has_scheme(word) {
        return !word.starts_with("://");
    }
    if word.starts_with(VARIABLE_START) || word.starts_with("{{") {
        return true;
    }
    let UrlParts { before_path, after_host: path, .. } = UrlParts::new(word);
    let host = before_path.rsplit('@').next().unwrap_or_default();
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

/// Where a `Location` leads from a path with its query.
pub(crate) fn resolve_reference(
    origin: &str,
    from: &str,
    reference: &str,
) -> Option<OriginAndPath> {
    let reference = reference.split('#').next()?;
    if without_query(reference).contains("://") {
        parse_http_url(reference)
    } else if reference.starts_with("//") {
        parse_http_url(&format!("{}:{reference}", origin.split(':').next()?))
    } else {
        parse_http_url(&format!("{origin}{}", resolve_path(from, reference)))
    }
}

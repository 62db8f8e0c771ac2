//! Finds the credentials in a URL.

use super::{UrlHalves, split_before_path};
use crate::variable_markers::VARIABLE_MARKERS;

/// What to tell the user if [`has_unencoded_password`]. The URL must not be quoted.
pub const UNENCODED_PASSWORD_ADVICE: &str =
    "A URL seems to have a password with #, / or ?. Percent-encode these as %23, %2F and %3F.";

/// Whether a URL is like `http://user:pass#word@host`, whose password would be read as a port.
pub fn has_unencoded_password(url: &str) -> bool {
    let UrlHalves { before_path, path } = split_before_path(url);
    let host = before_path.rsplit(['/', '@', ']']).next().unwrap_or_default();
    let port = host.split_once(':').map(|(_, port)| port);
    let is_port = |port: &str| port.parse::<u16>().is_ok() || port.starts_with(VARIABLE_MARKERS);
    path.contains('@') && port.is_some_and(|port| !is_port(port))
}

/// The URL without `user:password@`. `None` if it has no credentials.
pub(crate) fn strip_credentials(url: &str) -> Option<String> {
    let UrlHalves { before_path, path } = split_before_path(url);
    let (before_host, host) = before_path.rsplit_once('@')?;
    Some(match before_host.split_once("://") {
        Some((scheme, _)) if !scheme.is_empty() => format!("{scheme}://{host}{path}"),
        _ => format!("{host}{path}"),
    })
}

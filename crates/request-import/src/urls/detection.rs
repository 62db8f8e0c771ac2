//! Tells URLs from the other words of a command.

use super::{UrlHalves, split_before_path};
use crate::variable_markers::VARIABLE_START;

/// Whether a token looks like a URL: it has a scheme, or begins with a host name.
pub(crate) fn looks_like_url(word: &str) -> bool {
    if word.contains("://") {
        return !word.starts_with("://");
    }
    if word.starts_with(VARIABLE_START) || word.starts_with("{{") {
        return true;
    }
    let UrlHalves { before_path, path } = split_before_path(word);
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

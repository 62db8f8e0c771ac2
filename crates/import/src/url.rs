//! Takes the parts of a URL that may be stored in a run file.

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

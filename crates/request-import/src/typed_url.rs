//! Reads a URL that a user has typed, possibly without its scheme.

use fwit_plan::protocol::percent_decode;
use fwit_plan::url_parts::{UrlParts, has_scheme};

use crate::placeholders::escape_unknown_placeholders;
use crate::urls::{OriginAndPath, parse_http_url, percent_encode_url};

/// The parts of a URL that a user has typed.
#[derive(Clone, PartialEq, Eq)]
pub struct TypedUrl {
    pub origin: String,
    /// With the query, as a protocol's template.
    pub path: String,
    /// `user:password`, decoded.
    pub credentials: Option<String>,
}

impl std::fmt::Debug for TypedUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TypedUrl").field("origin", &self.origin).finish_non_exhaustive()
    }
}

impl TypedUrl {
    /// `None` unless it is an HTTP URL. The scheme may be left out.
    pub fn parse(url: &str) -> Option<TypedUrl> {
        let OriginAndPath { origin, path } = parse_http_url(url)?;
        let credentials = UrlParts::new(url).credentials.map(|credentials| {
            percent_decode(credentials) + if credentials.contains(':') { "" } else { ":" }
        });
        Some(TypedUrl {
            origin,
            path: percent_encode_url(&escape_unknown_placeholders(&path)),
            credentials,
        })
    }
}

/// Whether a word is certainly a URL and not a file's name: it has a scheme or a port, or its host
/// is `localhost` or an IP address.
pub fn is_url(word: &str) -> bool {
    let host = UrlParts::new(word).before_path.rsplit('@').next().unwrap_or_default();
    has_scheme(word)
        || host == "localhost"
        || host.parse::<std::net::Ipv4Addr>().is_ok()
        || host
            .rsplit_once(':')
            .is_some_and(|(name, port)| !name.is_empty() && port.parse::<u16>().is_ok())
}

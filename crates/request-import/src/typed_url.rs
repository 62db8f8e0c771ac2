//! Reads a URL that a user has typed, possibly without its scheme.

use fwit_plan::protocol::percent_decode;

use crate::placeholders::escape_unknown_placeholders;
use crate::urls::{OriginAndPath, percent_encode_url, split_before_path, split_origin_and_path};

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
        let OriginAndPath { origin, path } = split_origin_and_path(url)?;
        let authority = split_before_path(url).before_path.rsplit("://").next().unwrap_or_default();
        let credentials = authority.rsplit_once('@').map(|(credentials, _)| {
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
    let host = split_before_path(word).before_path.rsplit('@').next().unwrap_or_default();
    word.contains("://")
        || host == "localhost"
        || host.parse::<std::net::Ipv4Addr>().is_ok()
        || host
            .rsplit_once(':')
            .is_some_and(|(name, port)| !name.is_empty() && port.parse::<u16>().is_ok())
}

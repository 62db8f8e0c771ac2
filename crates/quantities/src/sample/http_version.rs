//! The HTTP version of a connection.

use serde::{Deserialize, Serialize};

/// The HTTP version of a connection (Resource Timing's `nextHopProtocol`).
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum HttpVersion {
    /// Not reported (no `Timing-Allow-Origin`).
    #[default]
    Unknown,
    /// One request at a time per connection, six connections per origin.
    Http1,
    /// Many streams on one connection.
    Http2,
    /// HTTP/3 over QUIC.
    Http3,
}

impl HttpVersion {
    /// From ALPN names as browsers give them: `http/1.1`, `h2`, `h3`.
    pub fn from_alpn(name: &str) -> HttpVersion {
        match name {
            "http/1.1" | "http/1.0" => HttpVersion::Http1,
            "h2" | "h2c" => HttpVersion::Http2,
            "h3" => HttpVersion::Http3,
            _ => HttpVersion::Unknown,
        }
    }

    /// The name in text and files.
    pub fn label(self) -> &'static str {
        match self {
            HttpVersion::Unknown => "unknown",
            HttpVersion::Http1 => "HTTP/1.1",
            HttpVersion::Http2 => "HTTP/2",
            HttpVersion::Http3 => "HTTP/3",
        }
    }
}

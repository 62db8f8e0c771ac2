//! How connections are made. The options have the meaning of curl's.

mod resolve;

pub use self::resolve::ResolveRule;
pub use crate::proxy::Proxy;

#[derive(Clone, Debug, Default)]
pub struct ConnectionOptions {
    pub http_version: HttpVersionChoice,
    /// Each timed request opens a connection with a full handshake, which is part of its latency.
    pub disable_keepalive: bool,
    /// Of several rules for one name and port, the last applies.
    pub resolve: Vec<ResolveRule>,
    pub proxy: Option<Proxy>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HttpVersionChoice {
    /// HTTP/2 if an https server offers it.
    #[default]
    Negotiated,
    Http1Only,
    /// HTTP/2 without TLS too.
    Http2PriorKnowledge,
}

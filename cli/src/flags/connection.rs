//! The flags that say how a native load makes its connections.

use anyhow::{Result, anyhow};
use clap::Args;
use fwit_native_transport::options::{ConnectionOptions, HttpVersionChoice, ResolveRule};

#[derive(Clone, Default, Args)]
pub struct ConnectionFlags {
    /// Open a connection with a full handshake for each request, and include that in the latency
    #[arg(long)]
    pub disable_keepalive: bool,
    /// Use HTTP/1.1, even if a server offers HTTP/2
    #[arg(long = "http1.1")]
    pub http1_1: bool,
    /// Use HTTP/2 without TLS too
    #[arg(long, conflicts_with = "http1_1")]
    pub http2_prior_knowledge: bool,
    /// Connect to this address for a name and port. The Host header, SNI and the certificate's
    /// check use the name. May be repeated
    #[arg(long, value_name = "HOST:PORT:ADDRESS")]
    pub resolve: Vec<ResolveRule>,
    /// Send all requests through this HTTP proxy: http://[USER:PASSWORD@]HOST:PORT
    // It stays text here, because clap quotes an invalid value.
    #[arg(short = 'x', long, value_name = "URL")]
    pub proxy: Option<String>,
}

impl std::fmt::Debug for ConnectionFlags {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The proxy's URL may contain a password.
        f.debug_struct("ConnectionFlags").finish_non_exhaustive()
    }
}

impl ConnectionFlags {
    pub fn first_set_flag(&self) -> Option<&'static str> {
        let flags = [
            ("--disable-keepalive", self.disable_keepalive),
            ("--http1.1", self.http1_1),
            ("--http2-prior-knowledge", self.http2_prior_knowledge),
            ("--resolve", !self.resolve.is_empty()),
            ("--proxy", self.proxy.is_some()),
        ];
        flags.into_iter().find(|(_, is_set)| *is_set).map(|(name, _)| name)
    }

    pub fn to_options(&self) -> Result<ConnectionOptions> {
        // As in curl, an empty URL means no proxy.
        let proxy = self.proxy.as_deref().filter(|url| !url.is_empty()).map(str::parse).transpose();
        let http_version = match (self.http1_1, self.http2_prior_knowledge) {
            (true, _) => HttpVersionChoice::Http1Only,
            (_, true) => HttpVersionChoice::Http2PriorKnowledge,
            _ => HttpVersionChoice::Negotiated,
        };
        Ok(ConnectionOptions {
            http_version,
            disable_keepalive: self.disable_keepalive,
            resolve: self.resolve.clone(),
            proxy: proxy.map_err(|problem| anyhow!("--proxy: {problem}"))?,
        })
    }
}

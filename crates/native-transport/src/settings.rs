//! What the HTTP clients of all sender threads have in common.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use fwit_plan::plan::BaseUrl;
use rustls::ClientConfig;

use crate::body::BodyMemoryBudget;
use crate::clock::NativeClock;
use crate::connection_reuse::ReusePolicies;
use crate::options::ConnectionOptions;
use crate::stream_limits::StreamLimits;

/// Explains a connection that a node has closed before its first response.
pub trait CertificateAdvice: std::fmt::Debug + Send + Sync {
    /// `None` if no node has asked for a client certificate.
    fn advice(&self) -> Option<&'static str>;
}

/// The settings that each sender thread needs.
#[derive(Clone, Debug)]
pub(crate) struct HttpClientSettings {
    pub(crate) clock: NativeClock,
    pub(crate) options: ConnectionOptions,
    /// Whether some requests of the protocol have `Connection: close`.
    pub(crate) has_closing_requests: bool,
    pub(crate) tls: Option<Arc<ClientConfig>>,
    /// The same for WebSockets, which need HTTP/1.1.
    pub(crate) websocket_tls: Option<Arc<ClientConfig>>,
    pub(crate) certificate_advice: Option<Arc<dyn CertificateAdvice>>,
    /// Counts the response bytes that all threads buffer.
    pub(crate) memory: BodyMemoryBudget,
    pub(crate) own_requests: Arc<OwnRequestCounters>,
    /// This thread's share of the limit of connections to an address, if there is one.
    pub(crate) connection_limit: Option<u32>,
    /// Only filled with a limit of connections.
    pub(crate) stream_limits: StreamLimits,
    pub(crate) reuse_policies: ReusePolicies,
    /// Names and values of the headers that carry the API key and other credentials.
    pub(crate) credentials: Vec<(String, String)>,
    /// Name of the header in which nodes name the leader.
    pub(crate) leader_hint_header: Option<String>,
    /// Name of the header in which nodes return the request's id.
    pub(crate) request_id_header: String,
    /// Whether each request has a `traceparent` header.
    pub(crate) traceparent: bool,
    /// The plan's nodes, their extra addresses, and its trusted origins.
    pub(crate) allowed_origins: BTreeSet<BaseUrl>,
}

/// The requests that all threads have sent by themselves.
#[derive(Debug, Default)]
pub(crate) struct OwnRequestCounters {
    pub(crate) retries: AtomicU64,
    pub(crate) followed_redirects: AtomicU64,
}

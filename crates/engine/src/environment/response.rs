//! What a transport returns for a request.

use fwit_plan::protocol::{Operation, Protocol, ProtocolResponse};
use fwit_quantities::sample::{NetworkTiming, RequestOutcome};
use fwit_quantities::units::Micros;

/// Largest body whose text is read, in bytes: 16 times the largest value that a plan may write.
pub const MAX_BODY_BYTES: u64 = 16 * 1024 * 1024;

/// A response, read to its last byte.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransportResponse {
    /// HTTP status; 0 for a redirect that was not followed.
    pub status: u16,
    /// The node redirected, and the transport did not follow. Browsers hide everything else about a
    /// redirect, even its target.
    pub redirect: bool,
    /// The absolute URL of that redirect, if it is visible.
    pub location: Option<String>,
    /// Bytes of the body, uncompressed unless `is_compressed`.
    pub bytes: u64,
    /// The body was not decompressed, because its text was not needed.
    pub is_compressed: bool,
    /// Bytes of the body as it arrived, if that is known.
    pub transferred_bytes: Option<u64>,
    /// The body's text, if it was requested.
    pub text: Option<String>,
    /// The body was not read to its end, because it is longer than [`MAX_BODY_BYTES`].
    pub too_long: bool,
    /// The URL of the leader, if fwit-gateway reports that the node redirects there. The node does
    /// not lead then.
    pub leader: Option<String>,
    /// The value of the header in which the protocol's nodes name the leader.
    pub leader_hint: Option<String>,
    /// `Retry-After`, if the response has it and the page may read it.
    pub retry_after: Option<Micros>,
    /// The URL that responded after a followed redirect.
    pub final_url: Option<String>,
    /// The name of the node that responded (`X-Served-By`), if the response has it.
    pub served_by: Option<String>,
    /// The node's id for this request, if the response has one.
    pub id: Option<String>,
    /// The names and values of the headers that the request captures, as far as they can be read.
    pub headers: Vec<(String, String)>,
    /// How long the browser may cache the CORS preflight (`Access-Control-Max-Age`), if the text
    /// was requested and the page may read the header.
    pub max_age: Option<Micros>,
    /// The browser sent a CORS preflight first, which is one more request.
    pub preflight: bool,
    /// The browser's timing of the request.
    pub network_timing: TimingAvailability,
}

impl TransportResponse {
    /// The outcome of an operation with this response.
    pub fn outcome(&self, protocol: &Protocol, operation: &Operation) -> RequestOutcome {
        if self.redirect || self.location.is_some() {
            return protocol
                .classify_redirect(operation, &self.as_protocol_response())
                .unwrap_or(RequestOutcome::NotLeader);
        }
        if self.leader.is_some() {
            return RequestOutcome::NotLeader;
        }
        // The limit is fwit's, so only an error status says something about the server.
        if self.too_long && self.status < 400 {
            return RequestOutcome::Aborted;
        }
        protocol.classify_response(Some(operation), &self.as_protocol_response())
    }

    pub(crate) fn as_protocol_response(&self) -> ProtocolResponse<'_> {
        ProtocolResponse {
            status: self.status,
            bytes: self.bytes,
            text: self.text.as_deref(),
            headers: &self.headers,
        }
    }
}

/// The timing of a request as the network saw it: known, expected later, or not available.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TimingAvailability {
    /// The timing is known.
    Known(NetworkTiming),
    /// [`super::Transport::drain_resource_timings`] will return it later with this ticket.
    Pending(u64),
    /// Not available: the node does not send `Timing-Allow-Origin`.
    #[default]
    Absent,
}

impl TimingAvailability {
    pub fn known(&self) -> Option<&NetworkTiming> {
        match self {
            TimingAvailability::Known(timing) => Some(timing),
            _ => None,
        }
    }
}

/// Why there is no response. Each kind has a message for the user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// The connection was refused or broke off, or its response was not valid.
    #[error("{0}")]
    Network(String),
    /// The node was reached, but a certificate or the TLS handshake was refused.
    #[error("{0}")]
    Tls(String),
    /// The proxy was not reached, or did not pass the request on.
    #[error("{0}")]
    Proxy(String),
    /// This machine lacks open files, ports or memory.
    #[error("{0}")]
    LocalResource(String),
    /// The node has responded to a subscription with this status.
    #[error("the event stream ended: HTTP {0}")]
    StreamRefused(u16),
}

impl TransportError {
    /// Whether it says nothing about the node.
    pub fn is_client_side(&self) -> bool {
        matches!(self, TransportError::Proxy(_) | TransportError::LocalResource(_))
    }
}

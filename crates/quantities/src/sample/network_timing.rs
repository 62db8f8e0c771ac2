//! What the network stack reports about a request's last hop.

use super::http_version::HttpVersion;
use crate::units::Micros;

/// Times of a request's last hop, from the network stack. All instants are on the run's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetworkTiming {
    /// The request was sent (Resource Timing's `requestStart`).
    pub request_start: Micros,
    /// The first byte of the response arrived; `None` in a simulation, which has no bytes.
    pub response_start: Option<Micros>,
    /// The last byte of the response arrived.
    pub response_end: Micros,
    /// Connection set-up (DNS, TCP, TLS); zero on a reused connection.
    pub connect: Micros,
    /// Time before `request_start` in which the request waited for a free HTTP/2 stream.
    pub queue: Micros,
    /// Whether a new connection was opened.
    pub new_connection: bool,
    /// Whether the response came from the browser's cache, not from the node.
    pub from_cache: bool,
    /// The node's processing time, if it reports one (`Server-Timing`).
    pub server: Option<Micros>,
    /// The HTTP version of the connection.
    pub http_version: HttpVersion,
}

impl NetworkTiming {
    /// False if a browser tells only when the fetch began and when it ended: for an opaque redirect,
    /// and without `Timing-Allow-Origin`. Such a time includes the browser's queue.
    pub fn is_detailed(&self) -> bool {
        self.response_start.is_some() || self.http_version != HttpVersion::Unknown
    }

    /// Service time: request start to last byte.
    pub fn service_time(&self) -> Micros {
        self.response_end.since(self.request_start)
    }
}

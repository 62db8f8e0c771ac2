//! What one thread keeps for the requests to one address.

mod header_cache;
mod idle;
mod multiplexing;

use std::cell::Cell;
use std::rc::Rc;

use fwit_engine::environment::TransportError;
use fwit_plan::protocol::RequestHeaders;
use fwit_quantities::units::Micros;
use hyper::header::HeaderMap;

use self::header_cache::HeaderCache;
pub(crate) use self::idle::IdleConnection;
use self::idle::IdleConnections;
use self::multiplexing::SharedConnections;
pub(crate) use self::multiplexing::{Grant, StreamLease, acquire_stream};
use crate::address::OriginAddress;
use crate::connection::HttpConnection;
use crate::settings::HttpClientSettings;

/// An address with its connections.
#[derive(Debug)]
pub(crate) struct OriginEndpoint {
    pub(crate) address: OriginAddress,
    pub(crate) idle: IdleConnections,
    shared: SharedConnections,
    headers: HeaderCache,
    last_connect_time: Cell<Micros>,
    has_responded: Cell<bool>,
    /// What this thread has last told the others. It saves a lock for each response.
    published_stream_limit: Cell<Option<u32>>,
}

impl OriginEndpoint {
    pub(crate) fn new(
        base: &str,
        settings: Rc<HttpClientSettings>,
    ) -> Result<OriginEndpoint, TransportError> {
        Ok(OriginEndpoint {
            address: OriginAddress::new(base, settings)?,
            headers: HeaderCache::default(),
            idle: IdleConnections::default(),
            shared: SharedConnections::default(),
            last_connect_time: Cell::default(),
            has_responded: Cell::default(),
            published_stream_limit: Cell::default(),
        })
    }

    /// See [`HeaderCache::get_or_build`].
    pub(crate) fn request_headers(
        &self,
        set: &RequestHeaders,
        with_key: bool,
        empty_map: impl FnOnce() -> HeaderMap,
    ) -> Result<HeaderMap, TransportError> {
        self.headers.get_or_build(&self.address, set, with_key, empty_map)
    }

    /// Only HTTP/2 connections can be shared, and the node may have chosen HTTP/1.1.
    pub(crate) fn may_share_connections(&self) -> bool {
        self.address.may_use_http2() && !self.shared.is_http1()
    }

    /// How long the last connection took to open, which is at least a round trip.
    pub(crate) fn last_connect_time(&self) -> Micros {
        self.last_connect_time.get()
    }

    pub(crate) fn record_connect_time(&self, time: Micros) {
        self.last_connect_time.set(time);
    }

    /// Whether any request of this thread got a response.
    pub(crate) fn has_responded(&self) -> bool {
        self.has_responded.get()
    }

    /// A response shows that the connection has received the server's settings.
    pub(crate) fn record_response(&self, connection: &HttpConnection) {
        self.has_responded.set(true);
        self.publish_stream_limit(connection);
    }

    /// Requests beyond the server's limit must wait in the engine, before their timeout begins.
    pub(crate) fn publish_stream_limit(&self, connection: &HttpConnection) {
        let (HttpConnection::Http2(connection), Some(_)) =
            (connection, self.address.settings.connection_limit)
        else {
            return;
        };
        let limit = connection.stream_limit();
        if self.published_stream_limit.replace(Some(limit)) != Some(limit) {
            self.address.settings.stream_limits.set(&self.address.root, limit);
        }
    }
}

//! A node's address, and the connections to it that are kept open.

pub(crate) mod multiplexing;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_engine::environment::TransportError;
use fwit_quantities::units::Micros;
use hyper::header::HeaderMap;

use self::multiplexing::SharedConnections;
use crate::address::OriginAddress;
use crate::connection::HttpConnection;
use crate::settings::HttpClientSettings;

/// A connection is not used in the last second before the node closes it.
const KEEP_ALIVE_MARGIN: Micros = Micros(1_000_000);

/// An open connection without a request.
#[derive(Debug)]
pub(crate) struct IdleConnection {
    pub(crate) connection: HttpConnection,
    pub(crate) since: Micros,
    /// When the node will close it, if it has said so.
    pub(crate) expires_at: Micros,
}

/// An address with its connections.
#[derive(Debug)]
pub(crate) struct OriginEndpoint {
    pub(crate) address: OriginAddress,
    /// Cache of the headers of a protocol's sets, with and without the secret headers.
    pub(crate) headers: RefCell<BTreeMap<(u16, bool), HeaderMap>>,
    /// Idle connections. The one that was used last is taken first.
    pub(crate) idle: RefCell<Vec<IdleConnection>>,
    pub(crate) shared: SharedConnections,
    /// How long the last connection took to open, which is at least a round trip.
    pub(crate) connect_time: Cell<Micros>,
    pub(crate) has_responded: Cell<bool>,
    /// The last one that this thread has published.
    pub(crate) stream_limit: Cell<Option<u32>>,
}

impl OriginEndpoint {
    pub(crate) fn new(
        base: &str,
        settings: Rc<HttpClientSettings>,
    ) -> Result<OriginEndpoint, TransportError> {
        Ok(OriginEndpoint {
            address: OriginAddress::new(base, settings)?,
            headers: RefCell::default(),
            idle: RefCell::default(),
            shared: SharedConnections::default(),
            connect_time: Cell::default(),
            has_responded: Cell::default(),
            stream_limit: Cell::default(),
        })
    }

    /// Requests beyond the server's limit must wait in the engine, before their timeout begins.
    pub(crate) fn publish_stream_limit(&self, connection: &HttpConnection) {
        let (HttpConnection::Http2(connection), Some(_)) =
            (connection, self.address.settings.connection_limit)
        else {
            return;
        };
        let limit = connection.stream_limit();
        if self.stream_limit.replace(Some(limit)) != Some(limit)
            && let Ok(mut limits) = self.address.settings.stream_limits.lock()
        {
            limits.insert(self.address.root.clone(), limit);
        }
    }

    /// Keeps a connection for later requests. The node closes it after `keep_alive_timeout`.
    pub(crate) fn add_idle_connection(
        &self,
        connection: HttpConnection,
        since: Micros,
        keep_alive_timeout: Option<Micros>,
    ) {
        let expires_at = keep_alive_timeout.map_or(Micros::MAX, |timeout| {
            since + timeout - KEEP_ALIVE_MARGIN.min(Micros(timeout.0 / 2))
        });
        self.idle.borrow_mut().push(IdleConnection { connection, since, expires_at });
    }
}

//! Finds the connection for one request: an idle one, a stream of a shared one, or a new one.

use std::rc::Rc;

use fwit_engine::environment::{Clock as _, TransportError};
use fwit_quantities::units::Micros;

use crate::connection::HttpConnection;
use crate::http_client::ThreadHttpClient;
use crate::origin::{Grant, IdleConnection, OriginEndpoint, StreamLease, acquire_stream};

/// After this time without a request, the runtime may not have noticed yet that the node has closed
/// a connection.
const IDLE_RECHECK_THRESHOLD: Micros = Micros(1_000);

pub(crate) struct LeasedConnection {
    pub connection: HttpConnection,
    /// How long it took to open, if it is new.
    pub connect_time: Option<Micros>,
    /// How long the request waited for a free stream.
    pub queue_time: Micros,
    /// When its last request ended, if it was idle.
    pub idle_since: Option<Micros>,
    /// Set if other requests share it.
    pub stream: Option<Box<StreamLease>>,
}

impl LeasedConnection {
    fn new(connection: HttpConnection) -> LeasedConnection {
        LeasedConnection {
            connection,
            connect_time: None,
            queue_time: Micros::ZERO,
            idle_since: None,
            stream: None,
        }
    }

    /// Records that the server has ended the request, so the connection is not silent.
    pub fn record_end(&self) {
        if let Some(stream) = &self.stream {
            stream.record_end();
        }
    }
}

impl ThreadHttpClient {
    /// An idle connection that the node has not closed, as far as is known.
    pub(crate) async fn take_idle_connection(
        &self,
        origin: &OriginEndpoint,
    ) -> Option<LeasedConnection> {
        loop {
            let idle = origin.idle.pop()?;
            let now = self.settings.clock.now();
            if idle.is_expired(now) {
                continue;
            }
            let IdleConnection { mut connection, since, .. } = idle;
            if now.since(since) > IDLE_RECHECK_THRESHOLD {
                // Lets the runtime poll all connections before this continues.
                tokio::task::yield_now().await;
            }
            if connection.is_ready().await {
                return Some(LeasedConnection {
                    idle_since: Some(since),
                    ..LeasedConnection::new(connection)
                });
            }
        }
    }

    /// A new connection, or a shared one if the number of HTTP/2 connections is limited. A request
    /// keeps its `ticket` when it is sent again.
    pub(crate) async fn open_or_share_connection(
        &self,
        origin: &Rc<OriginEndpoint>,
        is_single_use: bool,
        ticket: &mut Option<u64>,
    ) -> Result<LeasedConnection, TransportError> {
        let began = self.settings.clock.now();
        let may_share = !is_single_use && origin.may_share_connections();
        let grant = match self.settings.connection_limit.filter(|_| may_share) {
            Some(limit) => acquire_stream(origin, limit as usize, ticket).await?,
            None => Grant::Nothing,
        };
        let mut lease = match grant {
            Grant::Stream(connection, stream) => LeasedConnection {
                stream: Some(Box::new(stream)),
                ..LeasedConnection::new(HttpConnection::Http2(connection))
            },
            Grant::Unshared(connection) => LeasedConnection::new(connection),
            // Boxed, because the state of a TLS handshake would be copied for every shared stream.
            Grant::Nothing => LeasedConnection::new(Box::pin(self.open_connection(origin)).await?),
        };
        let waited = self.settings.clock.now().since(began);
        if lease.stream.as_ref().is_some_and(|stream| !stream.is_first) {
            lease.queue_time = waited;
        } else {
            lease.connect_time = Some(waited);
            origin.record_connect_time(waited);
        }
        Ok(lease)
    }

    /// Opens a connection. If this machine allows no more, idle ones are closed for it.
    pub(crate) async fn open_connection(
        &self,
        origin: &OriginEndpoint,
    ) -> Result<HttpConnection, TransportError> {
        match HttpConnection::open(&origin.address).await {
            Err(TransportError::LocalResource(_)) if self.close_idle_connections() => {
                tokio::task::yield_now().await;
                HttpConnection::open(&origin.address).await
            }
            opened => opened,
        }
    }
}

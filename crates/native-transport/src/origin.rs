//! A node's address, and the connections to it that are kept open.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_engine::environment::TransportError;
use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::Micros;
use hyper::Uri;
use hyper::header::{HeaderMap, HeaderValue};
use hyper::http::uri::InvalidUri;

use crate::connection::HttpConnection;
use crate::multiplexing::SharedConnections;
use crate::options::{HttpVersionChoice, Proxy};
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

/// A parsed base URL, with its idle connections.
#[derive(Debug)]
pub(crate) struct OriginEndpoint {
    pub(crate) settings: Rc<HttpClientSettings>,
    pub(crate) base: BaseUrl,
    /// Without the brackets of IPv6.
    pub(crate) host: String,
    /// For the header `Host`.
    pub(crate) authority: HeaderValue,
    /// `http://host:port`.
    pub(crate) root: String,
    /// Prefix of all paths.
    pub(crate) path: String,
    /// Cache of the headers of a protocol's sets, with and without the secret headers.
    pub(crate) headers: RefCell<BTreeMap<(u16, bool), HeaderMap>>,
    /// The target of the last HTTP/1.1 request. A request without variables has the same one.
    last_target: RefCell<Uri>,
    /// Idle connections. The one that was used last is taken first.
    pub(crate) idle: RefCell<Vec<IdleConnection>>,
    pub(crate) shared: SharedConnections,
    /// How long the last connection took to open, which is at least a round trip.
    pub(crate) connect_time: Cell<Micros>,
    /// Whether a connection was opened before.
    pub(crate) was_reached: Cell<bool>,
    pub(crate) has_responded: Cell<bool>,
    /// The last one that this thread has published.
    pub(crate) stream_limit: Cell<Option<u32>>,
}

impl OriginEndpoint {
    pub(crate) fn new(
        base: &str,
        settings: Rc<HttpClientSettings>,
    ) -> Result<OriginEndpoint, TransportError> {
        let base = BaseUrl::parse(base).map_err(TransportError::Network)?;
        let root = base.origin();
        let authority = root.split_once("://").map_or(root.as_str(), |(_, rest)| rest);
        let authority = HeaderValue::from_str(authority)
            .map_err(|_| TransportError::Network(format!("{root} can't be sent as a header")))?;
        let path = base.path().trim_end_matches('/').to_owned();
        let host = base.host().trim_matches(['[', ']']).to_owned();
        Ok(OriginEndpoint {
            settings,
            host,
            authority,
            root,
            path,
            headers: RefCell::default(),
            last_target: RefCell::default(),
            idle: RefCell::default(),
            shared: SharedConnections::default(),
            connect_time: Cell::default(),
            was_reached: Cell::default(),
            has_responded: Cell::default(),
            stream_limit: Cell::default(),
            base,
        })
    }

    /// `HOST:PORT`, also with a default port.
    pub(crate) fn host_and_port(&self) -> String {
        format!("{}:{}", self.base.host(), self.base.port())
    }

    /// The proxy, if it gets the requests themselves instead of opening a tunnel.
    pub(crate) fn forwarding_proxy(&self) -> Option<&Proxy> {
        self.settings
            .options
            .proxy
            .as_ref()
            .filter(|_| !self.base.is_secure() && !self.may_use_http2())
    }

    pub(crate) fn may_use_http2(&self) -> bool {
        match self.settings.options.http_version {
            HttpVersionChoice::Negotiated => self.base.is_secure(),
            HttpVersionChoice::Http1Only => false,
            HttpVersionChoice::Http2PriorKnowledge => true,
        }
    }

    /// Requests beyond the server's limit must wait in the engine, before their timeout begins.
    pub(crate) fn publish_stream_limit(&self, connection: &HttpConnection) {
        let (HttpConnection::Http2(connection), Some(_)) =
            (connection, self.settings.connection_limit)
        else {
            return;
        };
        let limit = connection.stream_limit();
        if self.stream_limit.replace(Some(limit)) != Some(limit)
            && let Ok(mut limits) = self.settings.stream_limits.lock()
        {
            limits.insert(self.root.clone(), limit);
        }
    }

    pub(crate) fn parse_path(&self, path: &str) -> Result<Uri, InvalidUri> {
        let mut last = self.last_target.borrow_mut();
        if last.path_and_query().is_none_or(|known| known.as_str() != path) {
            *last = Uri::try_from(path)?;
        }
        Ok(last.clone())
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

//! Where requests go: an address of the plan, and its open connections.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use fwit_engine::environment::TransportError;
use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::Micros;
use hyper::header::{HeaderMap, HeaderValue};

use crate::connection::HttpConnection;
use crate::resource_exhaustion::ExhaustedResource;

/// A parsed base URL, with its idle connections.
#[derive(Debug)]
pub(crate) struct OriginEndpoint {
    pub(crate) base: BaseUrl,
    /// Without the brackets of IPv6.
    pub(crate) host: String,
    /// For the header `Host`.
    pub(crate) authority: HeaderValue,
    /// `http://host:port`.
    pub(crate) root: String,
    /// Prefix of all paths.
    pub(crate) path: String,
    /// Cache of the headers of a protocol's sets, with and without the API key.
    pub(crate) headers: RefCell<HashMap<(u16, bool), HeaderMap>>,
    /// Idle connections. The one that was used last is taken first.
    pub(crate) idle: RefCell<Vec<IdleConnection>>,
    /// Whether a connection was opened before.
    pub(crate) was_reached: Cell<bool>,
}

/// An open connection without a request.
#[derive(Debug)]
pub(crate) struct IdleConnection {
    pub(crate) connection: HttpConnection,
    pub(crate) since: Micros,
    /// When the node will close it, if it has said so.
    pub(crate) expires_at: Micros,
}

impl OriginEndpoint {
    pub(crate) fn new(base: &str) -> Result<OriginEndpoint, TransportError> {
        let base = BaseUrl::parse(base).map_err(TransportError)?;
        let root = base.origin();
        let authority = root.split_once("://").map_or(root.as_str(), |(_, rest)| rest);
        let authority = HeaderValue::from_str(authority)
            .map_err(|_| TransportError(format!("{root} can't be sent as a header")))?;
        let path = base.path().trim_end_matches('/').to_owned();
        let host = base.host().trim_matches(['[', ']']).to_owned();
        Ok(OriginEndpoint {
            host,
            authority,
            root,
            path,
            headers: RefCell::default(),
            idle: RefCell::default(),
            was_reached: Cell::default(),
            base,
        })
    }

    /// The IP addresses of its host, resolved as in a browser: names under `localhost` mean this
    /// machine.
    pub(crate) async fn resolve_socket_addresses(&self) -> Result<Vec<SocketAddr>, TransportError> {
        let (host, port) = (self.host.as_str(), self.base.port());
        if host == "localhost" || host.ends_with(".localhost") {
            let ips = [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];
            return Ok(ips.map(|ip| SocketAddr::new(ip, port)).into());
        }
        if let Ok(ip) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(ip, port)]);
        }
        let found = tokio::net::lookup_host((host, port)).await;
        let found = found.map_err(|error| match ExhaustedResource::from_error(&error, false) {
            Some(resource) => resource.to_transport_error(),
            None => TransportError(format!("the name {host} is unknown: {error}")),
        })?;
        Ok(found.collect())
    }
}

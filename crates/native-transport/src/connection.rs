//! A node's address and the connections to it.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use fwit_engine::environment::TransportError;
use fwit_process::format_error_chain;
use fwit_quantities::sample::HttpVersion;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::header::HOST;
use hyper::http::uri::InvalidUri;
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::spawn_local;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::http2::{self, Http2Connection};
use crate::multiplexing::SharedConnections;
use crate::resource_exhaustion::ExhaustedResource;
use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::Micros;
use hyper::header::{HeaderMap, HeaderValue};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Time after which the next address of a name is tried, too.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(300);
/// Maximum number of bytes that an HTTP/1.1 connection buffers.
const MAX_HTTP1_BUFFER_BYTES: usize = 64 * 1024;
/// A connection is not used in the last second before the node closes it.
const KEEP_ALIVE_MARGIN: Micros = Micros(1_000_000);

pub(crate) type HttpRequest = Request<Bytes>;

/// TCP, with or without TLS.
pub(crate) trait SocketStream: AsyncRead + AsyncWrite + Unpin {}
impl<T: AsyncRead + AsyncWrite + Unpin> SocketStream for T {}

/// An HTTP/1.1 or HTTP/2 connection.
#[derive(Debug)]
pub(crate) enum HttpConnection {
    Http1(http1::SendRequest<Full<Bytes>>),
    Http2(Http2Connection),
}

/// Why a request has no response.
pub(crate) struct SendFailure {
    pub error: TransportError,
    /// False if none of it was written.
    pub was_sent: bool,
    /// Whether the server provably did not process it.
    pub is_unprocessed: bool,
}

pub(crate) enum ResponseBody {
    Http1(Incoming),
    Http2(h2::RecvStream),
}

impl ResponseBody {
    pub(crate) async fn next_chunk(&mut self) -> Option<Result<Bytes, TransportError>> {
        match self {
            ResponseBody::Http1(body) => Some(match body.frame().await? {
                Ok(frame) => Ok(frame.into_data().unwrap_or_default()),
                Err(error) => Err(to_transport_error(&error)),
            }),
            ResponseBody::Http2(body) => http2::next_chunk(body).await,
        }
    }
}

/// Connects. The second value is whether the connection uses HTTP/2.
///
/// # Errors
/// If nothing listens at the address, the certificate is not trusted, or this machine has run out
/// of a resource.
pub(crate) async fn connect_socket(
    origin: &OriginEndpoint,
    tls: Option<&Arc<ClientConfig>>,
) -> Result<(Box<dyn SocketStream>, bool), TransportError> {
    let failed = |error: std::io::Error| {
        ExhaustedResource::from_error(&error, origin.was_reached.get()).map_or_else(
            || TransportError::Network(format!("can't connect to {}: {error}", origin.root)),
            ExhaustedResource::to_transport_error,
        )
    };
    let tcp = connect_to_first_reachable(&origin.resolve_socket_addresses().await?)
        .await
        .map_err(failed)?;
    origin.was_reached.set(true);
    tcp.set_nodelay(true).map_err(failed)?;
    if !origin.base.is_secure() {
        return Ok((Box::new(tcp), false));
    }
    let tls =
        tls.ok_or_else(|| TransportError::Network("no certificates were loaded for https".into()))?;
    let name = ServerName::try_from(origin.host.clone()).map_err(|_| {
        TransportError::Network(format!("{} is not a valid TLS server name", origin.host))
    })?;
    let secure = TlsConnector::from(tls.clone()).connect(name, tcp).await;
    let secure = secure.map_err(|error| {
        TransportError::Tls(format!(
            "no TLS connection to {}: {}",
            origin.root,
            describe_handshake_error(&error)
        ))
    })?;
    let is_http2 = secure.get_ref().1.alpn_protocol() == Some(b"h2");
    Ok((Box::new(secure), is_http2))
}

/// The cause, and what to do.
fn describe_handshake_error(error: &std::io::Error) -> String {
    use CertificateError::{
        ExpiredContext, NotValidForNameContext, NotValidYetContext, Other, UnknownIssuer,
    };
    match error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>()) {
        Some(rustls::Error::InvalidCertificate(problem)) => match problem {
            UnknownIssuer | Other(_) => "its certificate is not from an authority that this machine trusts. Give \
                 that authority's, or the node's own, with --ca FILE, or trust any with --insecure".into(),
            NotValidForNameContext { .. } => "its certificate is not valid for that name. Use a name that it lists, or --insecure".into(),
            ExpiredContext { .. } | NotValidYetContext { .. } => "its certificate has expired, or is not valid yet. To accept it, add --insecure".into(),
            _ => "its certificate is not valid. To accept it, add --insecure".into(),
        },
        Some(rustls::Error::InvalidMessage(_)) => "it does not respond with TLS. If it has none, use http://".into(),
        _ => error.to_string(),
    }
}

/// Connects to the first address that responds. If one takes long, the next one is tried too, as in
/// a browser.
async fn connect_to_first_reachable(addresses: &[SocketAddr]) -> std::io::Result<TcpStream> {
    let mut rest = addresses.iter();
    let mut attempts = FuturesUnordered::new();
    let mut failed: Option<std::io::Error> = None;
    loop {
        match rest.next() {
            Some(address) => attempts.push(TcpStream::connect(address)),
            None if attempts.is_empty() => {
                return Err(failed.unwrap_or_else(|| ErrorKind::NotFound.into()));
            }
            None => {}
        }
        let delay = if rest.len() > 0 { NEXT_ADDRESS_DELAY } else { Duration::MAX };
        match timeout(delay, attempts.next()).await {
            Ok(Some(Ok(connected))) => return Ok(connected),
            // If this machine has no IPv6, the other address has the better reason.
            Ok(Some(Err(error))) => {
                let is_vague = error.kind() == ErrorKind::AddrNotAvailable;
                failed = Some(failed.filter(|_| is_vague).unwrap_or(error));
            }
            Ok(None) | Err(_) => {}
        }
    }
}

impl HttpConnection {
    pub(crate) async fn open(
        origin: &OriginEndpoint,
        tls: Option<&Arc<ClientConfig>>,
    ) -> Result<HttpConnection, TransportError> {
        let (socket, is_http2) = connect_socket(origin, tls).await?;
        if is_http2 {
            return Ok(HttpConnection::Http2(Http2Connection::handshake(socket).await?));
        }
        let socket = TokioIo::new(socket);
        let failed = |error| to_transport_error(&error);
        let mut settings = http1::Builder::new();
        settings.max_buf_size(MAX_HTTP1_BUFFER_BYTES);
        // One `send` of a copied buffer costs less than `writev` for requests of ordinary size.
        settings.writev(false);
        let (sender, task) = settings.handshake(socket).await.map_err(failed)?;
        // The error of a connection is reported by its request.
        spawn_local(async { drop(task.await) });
        Ok(HttpConnection::Http1(sender))
    }

    pub(crate) fn http_version(&self) -> HttpVersion {
        match self {
            HttpConnection::Http1(_) => HttpVersion::Http1,
            HttpConnection::Http2(_) => HttpVersion::Http2,
        }
    }

    /// Whether it can send a request; `false` after the node has closed it.
    pub(crate) async fn is_ready(&mut self) -> bool {
        match self {
            HttpConnection::Http1(sender) => sender.ready().await.is_ok(),
            HttpConnection::Http2(connection) => !connection.is_closed(),
        }
    }

    /// Sets a request's URI: HTTP/2 needs the whole URL, and no `Host` header.
    pub(crate) fn set_request_target(
        &self,
        request: &mut HttpRequest,
        origin: &OriginEndpoint,
        path: &str,
    ) -> Result<(), TransportError> {
        let uri = match self {
            HttpConnection::Http1(_) => origin.parse_path(path),
            // The plan may name another host than the URL does.
            HttpConnection::Http2(_) => match request.headers_mut().remove(HOST) {
                Some(host) if host != origin.authority => {
                    Uri::try_from([b"https://", host.as_bytes(), path.as_bytes()].concat())
                }
                _ => Uri::try_from(format!("{}{path}", origin.root)),
            },
        };
        *request.uri_mut() =
            uri.map_err(|error| TransportError::Network(format!("{path}: {error}")))?;
        Ok(())
    }

    pub(crate) async fn send(
        &mut self,
        request: HttpRequest,
    ) -> Result<Response<ResponseBody>, SendFailure> {
        match self {
            HttpConnection::Http1(sender) => {
                match sender.try_send_request(request.map(Full::new)).await {
                    Ok(response) => Ok(response.map(ResponseBody::Http1)),
                    Err(failure) => {
                        let was_sent = failure.message().is_none();
                        Err(SendFailure {
                            error: to_transport_error(failure.error()),
                            was_sent,
                            is_unprocessed: !was_sent,
                        })
                    }
                }
            }
            // Boxed, so that its state is not copied for requests over HTTP/1.1.
            HttpConnection::Http2(connection) => {
                Ok(Box::pin(connection.send(request)).await?.map(ResponseBody::Http2))
            }
        }
    }
}

fn to_transport_error(error: &hyper::Error) -> TransportError {
    TransportError::Network(format_error_chain(error))
}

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
    pub(crate) fn new(base: &str) -> Result<OriginEndpoint, TransportError> {
        let base = BaseUrl::parse(base).map_err(TransportError::Network)?;
        let root = base.origin();
        let authority = root.split_once("://").map_or(root.as_str(), |(_, rest)| rest);
        let authority = HeaderValue::from_str(authority)
            .map_err(|_| TransportError::Network(format!("{root} can't be sent as a header")))?;
        let path = base.path().trim_end_matches('/').to_owned();
        let host = base.host().trim_matches(['[', ']']).to_owned();
        Ok(OriginEndpoint {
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

    fn parse_path(&self, path: &str) -> Result<Uri, InvalidUri> {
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
            None => TransportError::Network(format!("the name {host} is unknown: {error}")),
        })?;
        Ok(found.collect())
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpSocket;

    use super::*;

    #[tokio::test]
    async fn falls_back_quickly_from_unresponsive_address() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        // Its queue is full after two connections, so the next ones wait for minutes.
        let listener = socket.listen(0).unwrap();
        let unresponsive = listener.local_addr().unwrap();
        let mut waiting = Vec::new();
        while let Ok(connection) =
            timeout(Duration::from_secs(1), TcpStream::connect(unresponsive)).await
        {
            waiting.push(connection.unwrap());
        }
        let good = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let good = good.local_addr().unwrap();
        let connected =
            timeout(Duration::from_secs(30), connect_to_first_reachable(&[unresponsive, good]))
                .await;
        assert_eq!(connected.unwrap().unwrap().peer_addr().unwrap(), good);
    }
}

//! Opens a byte stream to a node, with the layers that its address needs.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use fwit_engine::environment::TransportError;
use fwit_quantities::sample::HttpVersion;
use rustls::pki_types::ServerName;
use rustls::{AlertDescription, CertificateError, ClientConfig};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;

use crate::address::OriginAddress;
use crate::byte_stream::SocketStream;
use crate::options::HttpVersionChoice;
use crate::resource_exhaustion::ExhaustedResource;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SocketUse {
    Requests,
    WebSocket,
}

/// Connects, and returns the HTTP version to speak.
///
/// # Errors
/// If nothing listens at the address, the proxy refuses, the certificate is not trusted, or this
/// machine has run out of a resource.
pub(crate) async fn connect_socket(
    origin: &OriginAddress,
    purpose: SocketUse,
) -> Result<(Box<dyn SocketStream>, HttpVersion), TransportError> {
    let settings = &origin.settings;
    let tcp = connect_tcp(origin).await?;
    let is_forwarded = origin.forwarding_proxy().is_some() && purpose == SocketUse::Requests;
    let socket: Box<dyn SocketStream> = match &settings.options.proxy {
        Some(proxy) if !is_forwarded => {
            Box::new(proxy.open_tunnel(tcp, &origin.host_and_port()).await?)
        }
        _ => Box::new(tcp),
    };
    if origin.base.is_secure() {
        let tls = match purpose {
            SocketUse::Requests => &settings.tls,
            SocketUse::WebSocket => &settings.websocket_tls,
        };
        return start_tls(origin, socket, tls.clone()).await;
    }
    match settings.options.http_version {
        HttpVersionChoice::Http2PriorKnowledge => Ok((socket, HttpVersion::Http2)),
        _ => Ok((socket, HttpVersion::Http1)),
    }
}

/// Time after which the next address of a name is tried, too.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(300);

/// Connects to the proxy if there is one, and otherwise to the node.
async fn connect_tcp(origin: &OriginAddress) -> Result<TcpStream, TransportError> {
    let options = &origin.settings.options;
    let (host, port) = match &options.proxy {
        Some(proxy) => proxy.host_and_port(),
        None => (origin.host.as_str(), origin.base.port()),
    };
    let failed = |error: &io::Error, message: String| {
        if let Some(resource) = ExhaustedResource::from_error(error, origin.was_reached()) {
            return resource.to_transport_error();
        }
        match &options.proxy {
            Some(proxy) => proxy.error(&format!("can't be reached: {error}")),
            None => TransportError::Network(format!("{message}: {error}")),
        }
    };
    let addresses = resolve_addresses(origin, host, port)
        .await
        .map_err(|error| failed(&error, format!("the name {host} is unknown")))?;
    let (address, tcp) = connect_to_first_reachable(&addresses, origin.reached_address())
        .await
        .and_then(|(address, tcp)| tcp.set_nodelay(true).map(|()| (address, tcp)))
        .map_err(|error| failed(&error, format!("can't connect to {}", origin.root)))?;
    origin.mark_reached(address);
    Ok(tcp)
}

/// As in a browser, names under `localhost` mean this machine.
async fn resolve_addresses(
    origin: &OriginAddress,
    host: &str,
    port: u16,
) -> io::Result<Vec<SocketAddr>> {
    let with_port = |ips: &[IpAddr]| ips.iter().map(|ip| SocketAddr::new(*ip, port)).collect();
    if let Some(rule) = origin.settings.options.resolve_rule(host, port) {
        return Ok(with_port(rule.addresses()));
    }
    if host == "localhost" || host.ends_with(".localhost") {
        return Ok(with_port(&[Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()]));
    }
    if let Ok(ip) = host.parse() {
        return Ok(with_port(&[ip]));
    }
    let look_up = async || Ok(tokio::net::lookup_host((host, port)).await?.collect());
    origin.resolver.resolve(look_up, Instant::now()).await
}

/// Connects to the first address that responds. If one takes long, the next one is tried too, as in
/// a browser. If all fail, the error is that of the one that was `reached` before, because nothing may
/// listen at the others.
async fn connect_to_first_reachable(
    addresses: &[SocketAddr],
    reached: Option<SocketAddr>,
) -> io::Result<(SocketAddr, TcpStream)> {
    let mut rest = addresses.iter();
    let mut attempts = FuturesUnordered::new();
    let mut failed: Option<(SocketAddr, io::Error)> = None;
    loop {
        match rest.next() {
            Some(&address) => {
                attempts.push(async move { (address, TcpStream::connect(address).await) });
            }
            None if attempts.is_empty() => {
                return Err(failed.map_or_else(|| ErrorKind::NotFound.into(), |(_, error)| error));
            }
            None => {}
        }
        let delay = if rest.len() > 0 { NEXT_ADDRESS_DELAY } else { Duration::MAX };
        match timeout(delay, attempts.next()).await {
            Ok(Some((address, Ok(connected)))) => return Ok((address, connected)),
            Ok(Some((address, Err(error)))) => {
                // If this machine has no IPv6, the other address has the better reason.
                let is_vague =
                    error.kind() == ErrorKind::AddrNotAvailable && Some(address) != reached;
                let earlier = failed.filter(|(earlier, _)| is_vague || Some(*earlier) == reached);
                failed = Some(earlier.unwrap_or((address, error)));
            }
            Ok(None) | Err(_) => {}
        }
    }
}

/// Starts TLS on a byte stream, or explains why that failed.
async fn start_tls(
    origin: &OriginAddress,
    socket: Box<dyn SocketStream>,
    tls: Option<Arc<ClientConfig>>,
) -> Result<(Box<dyn SocketStream>, HttpVersion), TransportError> {
    let tls =
        tls.ok_or_else(|| TransportError::Tls("no certificates were loaded for https".into()))?;
    let name = ServerName::try_from(origin.host.clone()).map_err(|_| {
        TransportError::Tls(format!("{} is not a valid TLS server name", origin.host))
    })?;
    let secure = TlsConnector::from(tls).connect(name, socket).await.map_err(|error| {
        let cause = describe_handshake_error(&error, origin.host.parse::<IpAddr>().is_ok());
        TransportError::Tls(format!("no TLS connection to {}: {cause}", origin.root))
    })?;
    let version = match secure.get_ref().1.alpn_protocol() {
        Some(b"h2") => HttpVersion::Http2,
        _ => HttpVersion::Http1,
    };
    Ok((Box::new(OptionalCloseNotify(secure)), version))
}

/// The cause, and what to do.
fn describe_handshake_error(error: &io::Error, has_no_name: bool) -> String {
    match error.get_ref().and_then(|error| error.downcast_ref::<rustls::Error>()) {
        Some(rustls::Error::InvalidCertificate(problem)) => {
            describe_certificate_error(problem).into()
        }
        Some(rustls::Error::InvalidMessage(_)) => {
            "it does not respond with TLS. If it has none, use http://".into()
        }
        Some(rustls::Error::AlertReceived(AlertDescription::HandshakeFailure)) => format!(
            "{error}. fwit needs TLS 1.2 or 1.3, and a certificate with RSA, P-256, P-384 or Ed25519, \
             but not P-521. The server may also require --client-cert{}",
            if has_no_name {
                ", or its name in the URL, with --resolve NAME:PORT:ADDRESS"
            } else {
                ""
            }
        ),
        Some(rustls::Error::AlertReceived(_)) if has_no_name => format!(
            "{error}. If the server needs its name, write that in the URL, and add --resolve NAME:PORT:ADDRESS"
        ),
        _ => error.to_string(),
    }
}

fn describe_certificate_error(problem: &CertificateError) -> &'static str {
    match problem {
        CertificateError::Other(error)
            if error.0.downcast_ref() == Some(&webpki::Error::UnsupportedCertVersion) =>
        {
            "its certificate has X.509 version 1, which fwit can't verify. Issue one with a \
             subjectAltName, or accept it with --insecure"
        }
        CertificateError::UnknownIssuer | CertificateError::Other(_) => {
            "its certificate is not from an authority that this machine trusts. Give that \
             authority's, or the node's own, with --ca FILE, or trust any with --insecure"
        }
        CertificateError::NotValidForNameContext { .. } => {
            "its certificate is not valid for that name. Use a name that it lists, with --resolve \
             if necessary, or --insecure"
        }
        CertificateError::ExpiredContext { .. } | CertificateError::NotValidYetContext { .. } => {
            "its certificate has expired, or is not valid yet. To accept it, add --insecure"
        }
        _ => "its certificate is not valid. To accept it, add --insecure",
    }
}

/// A TLS stream that may end without `close_notify`, as in curl. HTTP's own framing still reveals a
/// truncated response, unless that has neither a length nor chunks.
struct OptionalCloseNotify<S>(S);

impl<S: AsyncRead + Unpin> AsyncRead for OptionalCloseNotify<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Poll::Ready(match ready!(Pin::new(&mut self.0).poll_read(context, buffer)) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(()),
            result => result,
        })
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for OptionalCloseNotify<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.0.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpSocket;

    use super::*;

    #[test]
    fn a_failed_handshake_names_the_supported_keys() {
        let alert = rustls::Error::AlertReceived(AlertDescription::HandshakeFailure);
        for has_no_name in [false, true] {
            let message = describe_handshake_error(&io::Error::other(alert.clone()), has_no_name);
            assert!(message.contains("not P-521"), "{message}");
            assert_eq!(message.contains("--resolve"), has_no_name);
        }
    }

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
        let connected = timeout(
            Duration::from_secs(30),
            connect_to_first_reachable(&[unresponsive, good], None),
        )
        .await;
        assert_eq!(connected.unwrap().unwrap().0, good);
    }

    #[tokio::test]
    async fn the_error_is_that_of_the_address_that_was_reached_before() {
        // Bound and dropped: nobody listens there now. TCP can't use a broadcast address at all.
        let refusing = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let unusable = SocketAddr::from(([127, 255, 255, 255], refusing.port()));
        for addresses in [[refusing, unusable], [unusable, refusing]] {
            for reached in addresses {
                let error =
                    connect_to_first_reachable(&addresses, Some(reached)).await.unwrap_err();
                assert_eq!(error.kind() == ErrorKind::ConnectionRefused, reached == refusing);
            }
        }
    }
}

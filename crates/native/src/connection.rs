//! One connection to a node, with one request at a time.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use fwit_engine::environment::NoAnswer;
use fwit_quantities::sample::HttpVersion;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper::header::HOST;
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use rustls::pki_types::ServerName;
use rustls::{CertificateError, ClientConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::spawn_local;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::lack::Lack;
use crate::origin::Origin;

/// Time after which the next address of a name is tried, too.
const NEXT_AFTER: Duration = Duration::from_millis(300);
/// Most bytes that an HTTP/1.1 connection buffers.
const BUFFER_MAX: usize = 64 * 1024;

/// TCP, with or without TLS.
pub(crate) trait Wire: AsyncRead + AsyncWrite + Unpin {}
impl<T: AsyncRead + AsyncWrite + Unpin> Wire for T {}

/// An HTTP/1.1 or HTTP/2 connection.
#[derive(Debug)]
pub(crate) enum Channel {
    One(http1::SendRequest<Full<Bytes>>),
    Two(http2::SendRequest<Full<Bytes>>),
}

/// Runs the tasks that HTTP/2 spawns on the current thread.
#[derive(Clone, Copy, Debug)]
struct Here;

impl<F: Future<Output = ()> + 'static> hyper::rt::Executor<F> for Here {
    fn execute(&self, work: F) {
        spawn_local(work);
    }
}

/// Why a request has no answer.
pub(crate) struct Unanswered {
    pub(crate) why: NoAnswer,
    /// Whether the node may have received it.
    pub(crate) was_sent: bool,
}

/// Connects. The second value is whether the connection uses HTTP/2.
///
/// # Errors
/// If nothing listens at the address, the certificate is not trusted, or this machine lacks
/// something.
pub(crate) async fn connect(
    origin: &Origin,
    tls: Option<&Arc<ClientConfig>>,
) -> Result<(Box<dyn Wire>, bool), NoAnswer> {
    let failed = |why: std::io::Error| {
        Lack::from_error(&why, origin.is_known.get()).map_or_else(
            || NoAnswer(format!("can't connect to {}: {why}", origin.root)),
            Lack::failure,
        )
    };
    let tcp = first_of(&origin.addresses().await?).await.map_err(failed)?;
    origin.is_known.set(true);
    tcp.set_nodelay(true).map_err(failed)?;
    if !origin.base.is_secure() {
        return Ok((Box::new(tcp), false));
    }
    let tls = tls.ok_or_else(|| NoAnswer("no certificates were loaded for https".into()))?;
    let name = ServerName::try_from(origin.host.clone())
        .map_err(|_| NoAnswer(format!("{} is no name that a certificate can have", origin.host)))?;
    let secure = TlsConnector::from(tls.clone()).connect(name, tcp).await;
    let secure = secure.map_err(|why| {
        NoAnswer(format!("no TLS connection to {}: {why}{}", origin.root, remedy(&why)))
    })?;
    let two = secure.get_ref().1.alpn_protocol() == Some(b"h2");
    Ok((Box::new(secure), two))
}

/// What to do if a certificate is not trusted.
fn remedy(why: &std::io::Error) -> &'static str {
    let why = why.get_ref().and_then(|why| why.downcast_ref::<rustls::Error>());
    match why {
        Some(rustls::Error::InvalidCertificate(
            CertificateError::UnknownIssuer | CertificateError::Other(_),
        )) => {
            ". The certificate is not from an authority that this machine trusts: give that \
             authority's, or the node's own, with --ca FILE, or trust any with --insecure"
        }
        _ => "",
    }
}

/// Connects to the first address that answers. If one takes long, the next one is tried too, as in
/// a browser.
async fn first_of(addresses: &[SocketAddr]) -> std::io::Result<TcpStream> {
    let mut rest = addresses.iter();
    let mut tries = FuturesUnordered::new();
    let mut failed: Option<std::io::Error> = None;
    loop {
        match rest.next() {
            Some(address) => tries.push(TcpStream::connect(address)),
            None if tries.is_empty() => {
                return Err(failed.unwrap_or_else(|| ErrorKind::NotFound.into()));
            }
            None => {}
        }
        let patience = if rest.len() > 0 { NEXT_AFTER } else { Duration::MAX };
        match timeout(patience, tries.next()).await {
            Ok(Some(Ok(connected))) => return Ok(connected),
            // If this machine has no IPv6, the other address has the better reason.
            Ok(Some(Err(why))) => {
                let is_vague = why.kind() == ErrorKind::AddrNotAvailable;
                failed = Some(failed.filter(|_| is_vague).unwrap_or(why));
            }
            Ok(None) | Err(_) => {}
        }
    }
}

impl Channel {
    pub(crate) async fn open(
        origin: &Origin,
        tls: Option<&Arc<ClientConfig>>,
    ) -> Result<Channel, NoAnswer> {
        let (wire, two) = connect(origin, tls).await?;
        let wire = TokioIo::new(wire);
        let failed = |why: hyper::Error| NoAnswer(words(&why));
        // The error of a connection is reported by its request.
        if two {
            let (sender, work) = http2::handshake(Here, wire).await.map_err(failed)?;
            spawn_local(async { drop(work.await) });
            return Ok(Channel::Two(sender));
        }
        let mut settings = http1::Builder::new();
        settings.max_buf_size(BUFFER_MAX);
        let (sender, work) = settings.handshake(wire).await.map_err(failed)?;
        spawn_local(async { drop(work.await) });
        Ok(Channel::One(sender))
    }

    pub(crate) fn http_version(&self) -> HttpVersion {
        match self {
            Channel::One(_) => HttpVersion::Http1,
            Channel::Two(_) => HttpVersion::Http2,
        }
    }

    /// Whether it can send a request; `false` after the node has closed it.
    pub(crate) async fn is_ready(&mut self) -> bool {
        match self {
            Channel::One(sender) => sender.ready().await.is_ok(),
            Channel::Two(sender) => sender.ready().await.is_ok(),
        }
    }

    /// Sets a request's URI: HTTP/2 needs the whole URL, and no `Host` header.
    pub(crate) fn direct(
        &self,
        request: &mut Request<Full<Bytes>>,
        origin: &Origin,
        path: &str,
    ) -> Result<(), NoAnswer> {
        let uri = match self {
            Channel::One(_) => {
                request.headers_mut().entry(HOST).or_insert_with(|| origin.authority.clone());
                Uri::try_from(path)
            }
            Channel::Two(_) => {
                request.headers_mut().remove(HOST);
                Uri::try_from(format!("{}{path}", origin.root))
            }
        };
        *request.uri_mut() = uri.map_err(|why| NoAnswer(format!("{path}: {why}")))?;
        Ok(())
    }

    pub(crate) async fn send(
        &mut self,
        request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, Unanswered> {
        let sent = match self {
            Channel::One(sender) => sender.try_send_request(request).await,
            Channel::Two(sender) => sender.try_send_request(request).await,
        };
        sent.map_err(|mut failed| {
            let was_sent = failed.take_message().is_none();
            Unanswered { why: NoAnswer(words(&failed.into_error())), was_sent }
        })
    }
}

/// An error with its causes.
pub(crate) fn words(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        text += &format!(": {next}");
        cause = next.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpSocket;

    use super::*;

    #[tokio::test]
    async fn an_address_that_does_not_answer_costs_little() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        // Its queue is full after two connections, so the next ones wait for minutes.
        let listener = socket.listen(0).unwrap();
        let silent = listener.local_addr().unwrap();
        let mut waiting = Vec::new();
        while let Ok(connection) = timeout(Duration::from_secs(1), TcpStream::connect(silent)).await
        {
            waiting.push(connection.unwrap());
        }
        let good = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let good = good.local_addr().unwrap();
        let connected = timeout(Duration::from_secs(30), first_of(&[silent, good])).await;
        assert_eq!(connected.unwrap().unwrap().peer_addr().unwrap(), good);
    }
}

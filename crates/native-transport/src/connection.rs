//! One connection to a node, in either HTTP version.

pub(crate) mod http2;

use bytes::Bytes;
use fwit_engine::environment::TransportError;
use fwit_process::format_error_chain;
use fwit_quantities::sample::HttpVersion;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::header::HOST;
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use tokio::task::spawn_local;

use self::http2::Http2Connection;
use crate::address::OriginAddress;
use crate::socket::{SocketUse, connect_socket};

/// Maximum number of bytes that an HTTP/1.1 connection buffers. A response's headers must fit, and
/// curl accepts 300 KiB of them.
const MAX_HTTP1_BUFFER_BYTES: usize = 320 * 1024;
/// hyper allocates, but does not initialize, 64 bytes for each.
const MAX_HTTP1_HEADERS: usize = 2_000;

pub(crate) type HttpRequest = Request<Bytes>;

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
    pub processing: Processing,
}

/// Whether the server has processed a request that has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Processing {
    Possible,
    /// It has refused the request, and may do so again.
    Refused,
    /// It has closed the connection after other requests, as servers do routinely.
    Postponed,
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

impl HttpConnection {
    pub(crate) async fn open(origin: &OriginAddress) -> Result<HttpConnection, TransportError> {
        let (socket, version) = connect_socket(origin, SocketUse::Requests).await?;
        if version == HttpVersion::Http2 {
            let stream_limit = origin.settings.stream_limits.get(&origin.root);
            return Ok(HttpConnection::Http2(
                Http2Connection::handshake(socket, stream_limit).await?,
            ));
        }
        let socket = TokioIo::new(socket);
        let failed = |error| to_transport_error(&error);
        let mut settings = http1::Builder::new();
        settings.max_buf_size(MAX_HTTP1_BUFFER_BYTES).max_headers(MAX_HTTP1_HEADERS);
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

    /// Sets a request's URI. A proxy needs the whole URL. So does HTTP/2, but without a `Host` header.
    pub(crate) fn set_request_target(
        &self,
        request: &mut HttpRequest,
        origin: &OriginAddress,
        path: &str,
    ) -> Result<(), TransportError> {
        let uri = match self {
            HttpConnection::Http1(_) => match origin.forwarding_proxy() {
                Some(proxy) => {
                    proxy.add_authorization(request.headers_mut());
                    Uri::try_from(format!("{}{path}", origin.root))
                }
                None => origin.parse_path(path),
            },
            // The plan may name another host than the URL does.
            HttpConnection::Http2(_) => match request.headers_mut().remove(HOST) {
                Some(host) if host != origin.authority => {
                    let scheme = if origin.base.is_secure() { "https://" } else { "http://" };
                    Uri::try_from([scheme.as_bytes(), host.as_bytes(), path.as_bytes()].concat())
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
                            processing: if was_sent {
                                Processing::Possible
                            } else {
                                Processing::Postponed
                            },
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

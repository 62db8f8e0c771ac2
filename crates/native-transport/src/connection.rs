//! One connection to a node, in either HTTP version.

use std::cell::Cell;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use fwit_engine::environment::TransportError;
use fwit_process::format_error_chain;
use fwit_quantities::sample::HttpVersion;
use h2::client::{Builder, SendRequest};
use h2::{Ping, PingPong, Reason, RecvStream};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper::header::{CONTENT_LENGTH, HOST};
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;
use tokio::task::spawn_local;

use crate::address::OriginAddress;
use crate::socket::{SocketStream, SocketUse, connect_socket};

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
            ResponseBody::Http2(body) => next_chunk(body).await,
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

// HTTP/2 connections. hyper's client can't tell whether a request was sent before its connection
// closed, so this uses `h2` directly.

/// Flow control windows, bytes. They are hyper's.
const STREAM_WINDOW: u32 = 2 << 20;
const CONNECTION_WINDOW: u32 = 5 << 20;
/// Bounds the memory for small DATA frames that wait to be read: about half a million frames.
const DATA_FRAME_BUDGET_BYTES: usize = 128 << 20;
/// HTTP/2 forbids them (RFC 9113, 8.2.2).
const CONNECTION_HEADERS: [&str; 5] =
    ["connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"];

/// Clones share the connection.
#[derive(Clone)]
pub(crate) struct Http2Connection {
    sender: SendRequest<Bytes>,
    pings: Rc<Cell<Option<PingPong>>>,
    /// Whether the server has ended it without accepting even the first request.
    has_refused_all: Rc<Cell<bool>>,
}

impl std::fmt::Debug for Http2Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.sender.fmt(f)
    }
}

impl Http2Connection {
    /// `stream_limit` applies until the server's settings arrive.
    async fn handshake(
        socket: Box<dyn SocketStream>,
        stream_limit: Option<u32>,
    ) -> Result<Http2Connection, TransportError> {
        let mut settings = Builder::new();
        settings
            .initial_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .data_frame_budget(DATA_FRAME_BUDGET_BYTES)
            .enable_push(false);
        if let Some(limit) = stream_limit {
            settings.initial_max_send_streams(limit.max(1) as usize);
        }
        let (sender, mut task) =
            settings.handshake(socket).await.map_err(|error| http2_transport_error(&error))?;
        let pings = Rc::new(Cell::new(task.ping_pong()));
        // The error of a connection is reported by its requests.
        spawn_local(async { drop(task.await) });
        Ok(Http2Connection { sender, pings, has_refused_all: Rc::default() })
    }

    /// Whether it has ended, or the server has announced that.
    pub fn is_closed(&self) -> bool {
        matches!(
            self.sender.clone().poll_ready(&mut Context::from_waker(Waker::noop())),
            Poll::Ready(Err(_))
        )
    }

    /// Waits for a round trip, after which the server's settings are known. Returns whether the
    /// server has responded.
    pub async fn ping(&self) -> bool {
        let Some(mut pings) = self.pings.take() else { return false };
        let pong = pings.ping(Ping::opaque()).await;
        self.pings.set(Some(pings));
        pong.is_ok()
    }

    /// How many requests the server accepts at a time.
    pub fn stream_limit(&self) -> u32 {
        u32::try_from(self.sender.current_max_send_streams()).unwrap_or(u32::MAX)
    }

    async fn send(&self, request: HttpRequest) -> Result<Response<RecvStream>, SendFailure> {
        let (mut head, body) = request.into_parts();
        CONNECTION_HEADERS.iter().for_each(|name| drop(head.headers.remove(*name)));
        if head.headers.get("te").is_some_and(|value| value != "trailers") {
            head.headers.remove("te");
        }
        if !body.is_empty() {
            head.headers.entry(CONTENT_LENGTH).or_insert_with(|| body.len().into());
        }
        let started =
            self.sender.clone().send_request(hyper::Request::from_parts(head, ()), body.is_empty());
        let (response, mut stream) = started.map_err(|error| SendFailure {
            error: http2_transport_error(&error),
            was_sent: false,
            processing: Processing::Postponed,
        })?;
        if !body.is_empty() {
            // The response reports a stream that has failed.
            let _queued = stream.send_data(body, true);
        }
        let is_first = response.stream_id().as_u32() == 1;
        response.await.map_err(|error| SendFailure {
            error: http2_transport_error(&error),
            was_sent: true,
            processing: self.classify_failure(&error, is_first),
        })
    }

    /// RFC 9113, 8.7. `h2` reports a GOAWAY only for the streams beyond its last stream ID, in the
    /// order of the streams.
    fn classify_failure(&self, error: &h2::Error, is_first_stream: bool) -> Processing {
        if !error.is_remote() {
            return Processing::Possible;
        }
        if !error.is_go_away() {
            let is_refused = error.reason() == Some(Reason::REFUSED_STREAM);
            return if is_refused { Processing::Refused } else { Processing::Possible };
        }
        self.has_refused_all.update(|has_refused| has_refused || is_first_stream);
        if self.has_refused_all.get() { Processing::Refused } else { Processing::Postponed }
    }
}

/// The next part of a response's body. A reset before END_STREAM is an error, whatever its code.
async fn next_chunk(body: &mut RecvStream) -> Option<Result<Bytes, TransportError>> {
    match body.data().await? {
        Ok(chunk) => {
            let _closed = body.flow_control().release_capacity(chunk.len());
            Some(Ok(chunk))
        }
        Err(error) => {
            Some(Err(TransportError::Network(format!("the response was cut off: {error}"))))
        }
    }
}

fn http2_transport_error(error: &h2::Error) -> TransportError {
    TransportError::Network(format!("http2 error: {error}"))
}

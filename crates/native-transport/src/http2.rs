//! An HTTP/2 connection. hyper's client can't tell whether a request was sent before its connection
//! closed, so this uses `h2` directly.

use std::cell::Cell;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use fwit_engine::environment::TransportError;
use fwit_plan::protocol::ProtocolRequest;
use h2::client::{Builder, SendRequest};
use h2::{Ping, PingPong, Reason, RecvStream};
use http::header::{HOST, TE};
use http::{Request, Uri};
use tokio::task::spawn_local;

use crate::byte_stream::SocketStream;
use crate::headers::ResponseHead;
use crate::outgoing_request::{OutgoingRequest, Processing, SendFailure};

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
    pub async fn handshake(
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

    /// Passes the head of the response to `inspect`.
    pub async fn send<R>(
        &self,
        outgoing: &OutgoingRequest<'_>,
        inspect: &impl Fn(&ResponseHead<'_>) -> R,
    ) -> Result<(R, Http2Body), SendFailure> {
        let request = build_request(outgoing).map_err(SendFailure::invalid_request)?;
        let ProtocolRequest { body, binary_body, .. } = outgoing.request;
        let body = binary_body
            .clone()
            .map_or_else(|| Bytes::copy_from_slice(body.as_bytes()), Bytes::from_owner);
        let started = self.sender.clone().send_request(request, body.is_empty());
        let (response, mut stream) = started.map_err(|error| SendFailure {
            error: http2_transport_error(&error),
            was_sent: false,
            has_responded: false,
            is_unanswered_close: false,
            processing: Processing::Postponed,
        })?;
        if !body.is_empty() {
            // The response reports a stream that has failed.
            let _queued = stream.send_data(body, true);
        }
        let is_first = response.stream_id().as_u32() == 1;
        let response = response.await.map_err(|error| SendFailure {
            error: http2_transport_error(&error),
            was_sent: true,
            has_responded: false,
            is_unanswered_close: error.is_io(),
            processing: self.classify_failure(&error, is_first),
        })?;
        let headers = Vec::from_iter(response.headers().iter().map(|(name, value)| {
            httparse::Header { name: name.as_str(), value: value.as_bytes() }
        }));
        let length = response.headers().get(http::header::CONTENT_LENGTH);
        let body_length = length.and_then(|value| value.to_str().ok()?.parse().ok());
        let status = response.status().into();
        let inspected = inspect(&ResponseHead { status, headers: &headers, body_length });
        Ok((inspected, Http2Body { stream: response.into_body(), chunk: Bytes::new() }))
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

/// The URI has the whole URL, and takes the place of `Host`, which may name another host.
fn build_request(outgoing: &OutgoingRequest<'_>) -> Result<Request<()>, TransportError> {
    let mut request = Request::new(());
    *request.method_mut() = outgoing.method();
    request.headers_mut().reserve(outgoing.headers.len());
    outgoing.for_each_header(|name, value| {
        let is_forbidden =
            CONNECTION_HEADERS.contains(&name.as_str()) || name == TE && value != "trailers";
        if name != HOST && !is_forbidden {
            request.headers_mut().insert(name, value.clone());
        }
    });
    let (address, path) = (outgoing.address, outgoing.path);
    let scheme = if address.base.is_secure() { "https://" } else { "http://" };
    let host = outgoing.headers.get(HOST).unwrap_or(&address.authority);
    let uri = Uri::try_from([scheme.as_bytes(), host.as_bytes(), path.as_bytes()].concat());
    *request.uri_mut() =
        uri.map_err(|error| TransportError::Network(format!("{path}: {error}")))?;
    Ok(request)
}

#[derive(Debug)]
pub(crate) struct Http2Body {
    stream: RecvStream,
    chunk: Bytes,
}

impl Http2Body {
    /// A reset before END_STREAM is an error, whatever its code.
    pub async fn next_chunk(&mut self) -> Result<Option<&[u8]>, TransportError> {
        let Some(chunk) = self.stream.data().await else { return Ok(None) };
        self.chunk = chunk.map_err(|error| {
            TransportError::Network(format!("the response was cut off: {error}"))
        })?;
        let _closed = self.stream.flow_control().release_capacity(self.chunk.len());
        Ok(Some(&self.chunk))
    }
}

fn http2_transport_error(error: &h2::Error) -> TransportError {
    TransportError::Network(format!("http2 error: {error}"))
}

//! HTTP/2 connections. hyper's client can't tell whether a request was sent before its connection
//! closed, so this uses `h2` directly.

use std::cell::Cell;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use fwit_engine::environment::TransportError;
use h2::client::{Builder, SendRequest};
use h2::{Ping, PingPong, Reason, RecvStream};
use hyper::Response;
use hyper::header::CONTENT_LENGTH;
use tokio::task::spawn_local;

use crate::connection::{HttpRequest, Processing, SendFailure};
use crate::socket::SocketStream;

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
            settings.handshake(socket).await.map_err(|error| to_transport_error(&error))?;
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

    pub async fn send(&self, request: HttpRequest) -> Result<Response<RecvStream>, SendFailure> {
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
            error: to_transport_error(&error),
            was_sent: false,
            processing: Processing::Postponed,
        })?;
        if !body.is_empty() {
            // The response reports a stream that has failed.
            let _queued = stream.send_data(body, true);
        }
        let is_first = response.stream_id().as_u32() == 1;
        response.await.map_err(|error| SendFailure {
            error: to_transport_error(&error),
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
pub(crate) async fn next_chunk(body: &mut RecvStream) -> Option<Result<Bytes, TransportError>> {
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

fn to_transport_error(error: &h2::Error) -> TransportError {
    TransportError::Network(format!("http2 error: {error}"))
}

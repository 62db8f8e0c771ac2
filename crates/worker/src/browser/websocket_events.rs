//! Events from a WebSocket.

use std::future::poll_fn;
use std::pin::{Pin, pin};

use futures_util::future::{Either, select};
use futures_util::{Sink, SinkExt, StreamExt};
use fwit_engine::environment::{EventStream, EventStreamItem, TransportError};
use fwit_quantities::units::Micros;
use gloo_net::websocket::futures::WebSocket;
use gloo_net::websocket::{Message, State, WebSocketError};
use gloo_timers::future::TimeoutFuture;
use web_sys::Performance;

/// How long a node may take to confirm the first message, ms.
const CONFIRMATION_TIMEOUT_MS: u32 = 2_000;

/// A WebSocket as a stream of events.
#[allow(missing_debug_implementations, reason = "the socket has none")]
pub struct WebSocketEventStream {
    socket: Result<WebSocket, String>,
    opened: bool,
    /// The first message to send; empty for none.
    subscribe_message: String,
    /// A message that arrived while the stream was being opened.
    buffered_message: Option<String>,
    performance: Performance,
}

impl WebSocketEventStream {
    /// Opens the WebSocket. If the browser refuses the URL, the first [`EventStream::next`] returns
    /// the error.
    pub fn open(
        url: &str,
        subscribe_message: &str,
        performance: Performance,
    ) -> WebSocketEventStream {
        // The URL may contain the API key, so the error does not quote it.
        let socket = WebSocket::open(url)
            .map_err(|_| "the browser refused to open the event stream".to_string());
        WebSocketEventStream {
            socket,
            opened: false,
            subscribe_message: subscribe_message.to_string(),
            buffered_message: None,
            performance,
        }
    }
}

impl EventStream for WebSocketEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        let socket = self.socket.as_mut().map_err(|e| TransportError::Network(e.clone()))?;
        if !self.opened {
            // A WebSocket can be written to as soon as it is open.
            poll_fn(|cx| Pin::new(&mut *socket).poll_ready(cx))
                .await
                .map_err(|e| websocket_close_error(&e))?;
            self.opened = true;
            // A refused connection is also ready. The loop below reads its error.
            if matches!(socket.state(), State::Open) {
                if !self.subscribe_message.is_empty() {
                    self.buffered_message = subscribe(socket, &self.subscribe_message).await?;
                }
                return Ok(EventStreamItem::Open);
            }
        }
        if let Some(text) = self.buffered_message.take() {
            let now = Micros::from_millis(self.performance.now());
            return Ok(EventStreamItem::Message(text, now));
        }
        loop {
            match socket.next().await {
                Some(Ok(Message::Text(text))) => {
                    return Ok(EventStreamItem::Message(
                        text,
                        Micros::from_millis(self.performance.now()),
                    ));
                }
                Some(Ok(Message::Bytes(_))) => {}
                Some(Err(error)) => return Err(websocket_close_error(&error)),
                None => {
                    return Err(TransportError::Network("the node closed the event stream".into()));
                }
            }
        }
    }
}

/// Sends the first message. The subscription is active when the node has received it, which most
/// nodes confirm. Returns the node's first message, if that comes in time.
async fn subscribe(
    socket: &mut WebSocket,
    message: &str,
) -> Result<Option<String>, TransportError> {
    socket.send(Message::Text(message.into())).await.map_err(|e| websocket_close_error(&e))?;
    let confirmation = pin!(socket.next());
    let timeout = pin!(TimeoutFuture::new(CONFIRMATION_TIMEOUT_MS));
    match select(confirmation, timeout).await {
        Either::Left((Some(Ok(Message::Text(text))), _)) => Ok(Some(text)),
        _ => Ok(None),
    }
}

fn websocket_close_error(error: &WebSocketError) -> TransportError {
    TransportError::Network(match error {
        WebSocketError::ConnectionClose(close) if !close.reason.is_empty() => {
            format!("the event stream closed: {} (code {})", close.reason, close.code)
        }
        WebSocketError::ConnectionClose(close) => {
            format!("the event stream closed (code {})", close.code)
        }
        _ => "the event stream could not be opened, or broke".into(),
    })
}

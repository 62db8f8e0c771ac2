//! An event stream of either kind, as one type for the engine.

use fwit_engine::environment::{EventStream, EventStreamItem, TransportError};

use super::body_events::HttpBodyEventStream;
use super::websocket_events::WebSocketEventStream;

#[allow(missing_debug_implementations, reason = "the socket has none")]
pub enum BrowserEventStream {
    Socket(WebSocketEventStream),
    /// The body of a response.
    Body(HttpBodyEventStream),
}

impl EventStream for BrowserEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        match self {
            BrowserEventStream::Socket(events) => events.next().await,
            BrowserEventStream::Body(events) => events.next().await,
        }
    }
}

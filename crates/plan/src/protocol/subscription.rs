//! What a transport needs to subscribe to events.

use serde::{Deserialize, Serialize};

use super::request::RequestHeaders;

/// How events are transferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum EventStreamKind {
    /// A WebSocket, with one event per message.
    Websocket,
    /// A body of JSON values one after another (ndjson).
    Json,
    /// Server-sent events.
    Sse,
    /// Long polling: repeated requests, each of which returns once there is something new. Each
    /// response is one message.
    Poll,
}

/// How to subscribe to the events of a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventSubscription {
    /// How events are transferred.
    pub kind: EventStreamKind,
    /// Path and query, relative to the node's base URL.
    pub path: String,
    /// Headers of all requests. A browser's WebSocket sends none.
    pub headers: RequestHeaders,
    /// The first message of a WebSocket, or the body of a POST. Empty if there is none.
    pub send: String,
    /// For [`EventStreamKind::Poll`], the response header that has the stream's position. Empty if
    /// there is none.
    pub position_header: String,
    /// The value of the header `Last-Event-ID`. Empty if it is not sent.
    pub last_event_id: String,
}

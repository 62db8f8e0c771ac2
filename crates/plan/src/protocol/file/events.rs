//! The part of a protocol file that describes its event stream.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{ValueExtractorSpec, is_false};
use crate::protocol::EventStreamKind;

/// How to subscribe to events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct EventStreamSpec {
    pub stream: EventStreamKind,
    /// Path and query; `${key}` is the topic.
    pub path: String,
    /// Added to the path if there is an API key, because a WebSocket can't send it in a header.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub path_with_key: String,
    /// The nodes also read the key from the header, so clients that can send it omit
    /// `path_with_key`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub accepts_key_header: bool,
    /// The WebSocket can't be authenticated, so a run with a key uses the stream `json` instead.
    #[serde(default, skip_serializing_if = "is_false")]
    pub http_with_key: bool,
    /// For `websocket` the first message, otherwise the body of a POST.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub send: Option<Value>,
    /// Where a message has the event's JSON. `*` in the pointer matches all items of a list.
    pub event: ValueExtractorSpec,
    /// How to get missed events after an interruption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resume: Option<StreamResumeSpec>,
}

/// How to resume listening after an interruption. `${position}` is the last position seen, and
/// `${version}` the one after it, if positions are whole numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct StreamResumeSpec {
    /// A pointer to the positions of the events in a message. Left out if the stream has them
    /// outside its messages: server-sent events in their `id`, long polling in `position_header`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position_at: Option<String>,
    /// `poll`: the response header that has the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position_header: Option<String>,
    /// A pointer to the stream's current position in the first message, which has no events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub begins_at: Option<String>,
    /// Sent instead of `send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub send: Option<Value>,
    /// Requested instead of `path`. Without it, server-sent events are requested with the header
    /// `Last-Event-ID`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}

//! Types shared by protocols and their users: kinds of operations, keys, requests, responses.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

/// Whether an operation reads or writes. Comparisons group by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    /// Changes nothing; a follower may serve it.
    Read,
    /// Goes through the leader.
    Write,
    /// Sends an event; goes through the leader.
    Publish,
}

/// Which key an operation uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySelection {
    /// Any key of the key space; added to the pool after a success.
    Any(KeyPool),
    /// A key of the pool, or any key of the key space if the pool is empty.
    Known(KeyPool),
    /// Like `Known`, and removes the key from the pool.
    Forget(KeyPool),
    /// A key that this run has never used; added to the pool after a success.
    Fresh(KeyPool),
    /// A counter's key.
    Counter,
    /// The run's events topic.
    Topic,
}

impl KeySelection {
    /// The pool in which such keys are remembered. `None` for counters and topics.
    pub fn pool(self) -> Option<KeyPool> {
        match self {
            KeySelection::Any(pool)
            | KeySelection::Known(pool)
            | KeySelection::Forget(pool)
            | KeySelection::Fresh(pool) => Some(pool),
            KeySelection::Counter | KeySelection::Topic => None,
        }
    }
}

/// The pool in which a client remembers the keys that it wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyPool {
    /// Keys are not remembered.
    None,
    /// Keys of values.
    Values,
    /// Keys of blobs.
    Blobs,
    /// A pool that the protocol names, by its index. Its keys may come from responses, and have
    /// captured values.
    Named(u8),
}

/// An HTTP method. The worker's `fetch.js` lists them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "UPPERCASE")]
pub enum HttpMethod {
    Get,
    Post,
    Put,
    Delete,
    Patch,
    Head,
    Options,
}

impl HttpMethod {
    /// All methods.
    pub const ALL: [HttpMethod; 7] = [
        HttpMethod::Get,
        HttpMethod::Post,
        HttpMethod::Put,
        HttpMethod::Delete,
        HttpMethod::Patch,
        HttpMethod::Head,
        HttpMethod::Options,
    ];

    /// As HTTP writes it.
    pub fn name(self) -> &'static str {
        match self {
            HttpMethod::Get => "GET",
            HttpMethod::Post => "POST",
            HttpMethod::Put => "PUT",
            HttpMethod::Delete => "DELETE",
            HttpMethod::Patch => "PATCH",
            HttpMethod::Head => "HEAD",
            HttpMethod::Options => "OPTIONS",
        }
    }

    /// Whether its requests have a body.
    pub fn has_body(self) -> bool {
        !matches!(self, HttpMethod::Get | HttpMethod::Head | HttpMethod::Options)
    }
}

/// A request's headers, as far as the protocol sets them. If there is a body but no content type,
/// `text/plain;charset=UTF-8` is sent, as by a browser.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestHeaders {
    /// Identifies the set among those of its protocol. The empty set is 0. `None` if its
    /// values differ between requests, so that transports must not cache it.
    pub index: Option<u16>,
    /// Names and values.
    pub list: Vec<(String, String)>,
    /// Whether a browser sends these headers to another origin without a preflight (Fetch standard:
    /// CORS-safelisted request headers).
    pub simple: bool,
    /// The response headers that are captured, which the transport must return.
    pub captured: Vec<String>,
    /// The names of the headers with the sender's key and cookies. They take precedence over the
    /// headers that a transport adds to every request.
    pub credentials: Vec<String>,
}

pub(super) fn is_connection_close(name: &str, value: &str) -> bool {
    name.eq_ignore_ascii_case("connection")
        && value.split(',').any(|option| option.trim().eq_ignore_ascii_case("close"))
}

static NO_HEADERS: LazyLock<RequestHeaders> =
    LazyLock::new(|| RequestHeaders::new(Some(0), Vec::new()));

impl RequestHeaders {
    /// `index`: the set's number among those of its protocol.
    pub fn new(index: Option<u16>, list: Vec<(String, String)>) -> RequestHeaders {
        let safe = |(name, value): &(String, String)| match name.to_ascii_lowercase().as_str() {
            "accept" | "accept-language" | "content-language" => true,
            "content-type" => {
                let kind = value.split(';').next().unwrap_or_default().trim();
                let kinds =
                    ["text/plain", "multipart/form-data", "application/x-www-form-urlencoded"];
                kinds.contains(&kind)
            }
            _ => false,
        };
        let simple = list.iter().all(safe);
        RequestHeaders { index, list, simple, captured: Vec::new(), credentials: Vec::new() }
    }

    /// Whether it has `Connection: close`.
    pub fn closes_connection(&self) -> bool {
        self.list.iter().any(|(name, value)| is_connection_close(name, value))
    }

    /// The set with one more header, which replaces one of the same name.
    pub fn with_header(&self, name: &str, value: String) -> RequestHeaders {
        let mut list = self.list.clone();
        list.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
        list.push((name.into(), value));
        let captured = self.captured.clone();
        let credentials = self.credentials.clone();
        RequestHeaders { captured, credentials, ..RequestHeaders::new(None, list) }
    }

    /// Like [`RequestHeaders::with_header`], for one of its `credentials`.
    pub fn with_credential(&self, name: &str, value: String) -> RequestHeaders {
        let mut headers = self.with_header(name, value);
        headers.credentials.push(name.into());
        headers
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        let (_, value) = self.list.iter().find(|(other, _)| other.eq_ignore_ascii_case(name))?;
        Some(value)
    }
}

/// The request for an operation, without the node that it goes to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtocolRequest<'a> {
    pub method: HttpMethod,
    /// Path and query, relative to the node's base URL.
    pub path: Cow<'a, str>,
    /// Body text, empty for none.
    pub body: Cow<'a, str>,
    /// The body instead of `body`, if it contains a file.
    pub binary_body: Option<Arc<[u8]>>,
    pub headers: Cow<'a, RequestHeaders>,
    /// It changes nothing, so it may be sent again if its connection breaks off.
    pub safe: bool,
}

impl<'a> ProtocolRequest<'a> {
    /// A GET request without a body or headers.
    pub fn get(path: impl Into<Cow<'a, str>>) -> ProtocolRequest<'a> {
        let body = Cow::Borrowed("");
        ProtocolRequest {
            method: HttpMethod::Get,
            path: path.into(),
            body,
            binary_body: None,
            headers: Cow::Borrowed(&NO_HEADERS),
            safe: true,
        }
    }

    /// The same request with other headers.
    pub fn with_headers<'b>(&'b self, headers: &'b RequestHeaders) -> ProtocolRequest<'b> {
        ProtocolRequest {
            method: self.method,
            path: Cow::Borrowed(&self.path),
            body: Cow::Borrowed(&self.body),
            binary_body: self.binary_body.clone(),
            headers: Cow::Borrowed(headers),
            safe: self.safe,
        }
    }

    pub fn body_bytes(&self) -> &[u8] {
        self.binary_body.as_deref().unwrap_or(self.body.as_bytes())
    }

    /// Whether a browser sends this request to another origin without a CORS preflight, if no other
    /// header is added (Fetch standard).
    pub fn is_cors_simple(&self) -> bool {
        matches!(self.method, HttpMethod::Get | HttpMethod::Post | HttpMethod::Head)
            && self.headers.simple
    }
}

/// The values that an operation uses.
#[derive(Clone, Copy, Debug, Default)]
pub struct OperationArgs<'a> {
    /// The key, the counter or the topic.
    pub key: &'a str,
    /// The value; for events, their JSON text.
    pub value: &'a str,
    /// The last known version of the key.
    pub version: &'a str,
}

/// The parts of a response that a protocol needs.
#[derive(Clone, Copy, Debug)]
pub struct ProtocolResponse<'a> {
    /// HTTP status.
    pub status: u16,
    /// Bytes of the body.
    pub bytes: u64,
    /// The body's text, if [`super::Protocol::needs_body_text`] returned true.
    pub text: Option<&'a str>,
    /// The headers that the request captures, or that its rules test.
    pub headers: &'a [(String, String)],
}

/// The content of an event: `{"run": …, "publisher": …, "seq": …, "sent_us": …}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PublishedEvent {
    /// The run's id.
    pub run: String,
    /// The client that sent it.
    pub publisher: u32,
    /// Its number among that client's events, starting at 1.
    pub seq: u64,
    /// When it was sent, on the run's clock.
    pub sent_us: u64,
}

/// What a node reports about itself and its leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeStatus {
    /// Its own name.
    pub name: Option<String>,
    /// Whether it leads; `None` if it does not report this.
    pub is_leader: Option<bool>,
    /// Whether it reports a connection to a leader, without naming it.
    pub is_following: bool,
    /// Whether the node does not offer the protocol's faults.
    pub lacks_faults: bool,
    /// Whether it has no role and no term, although the members of its protocol report them.
    pub is_non_member: bool,
    /// A name of the leader that can only be compared with those from other nodes.
    pub leader_id: Option<String>,
    /// The leader's URL, if reported.
    pub leader_url: Option<String>,
    /// An address of the leader with another port, if reported. Only its host is used.
    pub leader_host: Option<String>,
    /// Its term, if reported.
    pub term: Option<u64>,
    /// Its ID, as the requests of faults need it, if reported.
    pub id: Option<String>,
}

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

/// A set of HTTP statuses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HttpStatusSet([u64; 10]);

impl HttpStatusSet {
    /// Adds a status, which must be below 640.
    pub fn insert(&mut self, status: u16) {
        if let Some(word) = self.0.get_mut(usize::from(status / 64)) {
            *word |= 1 << (status % 64);
        }
    }

    /// Whether the set contains this status.
    pub fn contains(&self, status: u16) -> bool {
        self.0.get(usize::from(status / 64)).is_some_and(|word| word & (1 << (status % 64)) != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_requests_that_need_no_preflight() {
        let with =
            |name: &str, value: &str| RequestHeaders::new(None, vec![(name.into(), value.into())]);
        let simple = |method, headers: &RequestHeaders| {
            ProtocolRequest { method, headers: Cow::Borrowed(headers), ..ProtocolRequest::get("/") }
                .is_cors_simple()
        };
        assert!(ProtocolRequest::get("/").is_cors_simple());
        assert!(simple(HttpMethod::Post, &with("Content-Type", "text/plain; charset=UTF-8")));
        assert!(simple(HttpMethod::Head, &with("accept", "a/b")));
        for headers in [with("content-type", "application/json"), with("X-A", "b")] {
            assert!(!simple(HttpMethod::Post, &headers), "{headers:?}");
        }
        for method in [HttpMethod::Put, HttpMethod::Delete, HttpMethod::Patch] {
            assert!(!simple(method, &RequestHeaders::new(None, Vec::new())));
        }
    }

    #[test]
    fn status_set_contains_inserted_statuses() {
        let mut set = HttpStatusSet::default();
        for status in [200, 599, 9_999] {
            set.insert(status);
        }
        assert_eq!([200, 201, 599, 9_999].map(|s| set.contains(s)), [true, false, true, false]);
    }
}

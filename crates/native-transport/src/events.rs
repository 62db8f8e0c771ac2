//! Event streams: a WebSocket, or the body of a response.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use fwit_engine::environment::{Clock as _, EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::{MessageOrResumePosition, StreamSplitter};
use fwit_plan::protocol::{EventStreamKind, EventSubscription};
use fwit_process::format_error_chain;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, Request, StatusCode};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;

use crate::body::BodyTextReader;
use crate::connection::HttpConnection;
use crate::headers;
use crate::http_client::ThreadHttpClient;
use crate::socket::{SocketUse, connect_socket};

/// Maximum number of items that wait to be counted. At this limit, reading from the node pauses.
const MAX_QUEUED_ITEMS: usize = 10_000;
/// How long to wait for a node's response to the first message.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(2);

type StreamItemResult = Result<EventStreamItem, TransportError>;

/// An open event stream.
#[derive(Debug)]
pub struct NativeEventStream {
    items: Receiver<StreamItemResult>,
    task: JoinHandle<()>,
}

impl NativeEventStream {
    pub(crate) fn open(
        client: Rc<ThreadHttpClient>,
        base: String,
        stream: EventSubscription,
    ) -> NativeEventStream {
        let (out, items) = channel(MAX_QUEUED_ITEMS);
        let listener = EventStreamReader { inner: client, base, stream, out };
        let task = spawn_local(async move {
            if let Err(error) = listener.read_stream().await {
                // The receiver may have been dropped.
                let _ = listener.out.send(Err(error)).await;
            }
        });
        NativeEventStream { items, task }
    }
}

impl Drop for NativeEventStream {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl EventStream for NativeEventStream {
    async fn next(&mut self) -> StreamItemResult {
        let closed =
            || Err(TransportError::Network("the event stream ended: the node closed it".into()));
        self.items.recv().await.unwrap_or_else(closed)
    }
}

/// Reads a stream, and forwards its items.
struct EventStreamReader {
    inner: Rc<ThreadHttpClient>,
    base: String,
    stream: EventSubscription,
    out: Sender<StreamItemResult>,
}

impl EventStreamReader {
    async fn read_stream(&self) -> Result<(), TransportError> {
        match self.stream.kind {
            EventStreamKind::Websocket => self.read_websocket().await,
            _ => self.read_http_stream().await,
        }
    }

    async fn forward_item(&self, item: EventStreamItem) -> Result<(), TransportError> {
        self.out.send(Ok(item)).await.map_err(|_| TransportError::Network("nobody listens".into()))
    }

    /// Reads a response body that does not end, or, for long polling, ends when there are new
    /// events.
    async fn read_http_stream(&self) -> Result<(), TransportError> {
        let (inner, stream) = (&*self.inner, &self.stream);
        let origin = inner.get_allowed_origin(&self.base)?;
        let mut request = Request::new(Bytes::from(stream.send.clone()));
        let path = format!("{}{}", origin.address.path, stream.path);
        *request.headers_mut() = inner.cached_request_headers(&origin, &stream.headers, true)?;
        if !stream.send.is_empty() {
            *request.method_mut() = Method::POST;
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT_CONTENT_TYPE);
        }
        if let Ok(last) = HeaderValue::from_str(&stream.last_event_id)
            && !last.is_empty()
        {
            request.headers_mut().insert(HeaderName::from_static("last-event-id"), last);
        }
        // zstd can't be decoded before its end.
        let encodings = HeaderValue::from_static("gzip, deflate, br");
        request.headers_mut().insert(header::ACCEPT_ENCODING, encodings);
        let mut channel = HttpConnection::open(&origin.address).await?;
        channel.set_request_target(&mut request, &origin.address, &path)?;
        let response = channel.send(request).await.map_err(|failure| failure.error)?;
        let status = response.status();
        let poll = stream.kind == EventStreamKind::Poll;
        // 304: there are no new events.
        let is_accepted = status.is_success() || poll && status == StatusCode::NOT_MODIFIED;
        if !is_accepted {
            return Err(TransportError::StreamRefused(status.as_u16()));
        }
        self.forward_item(EventStreamItem::Open).await?;
        let position = headers::header_as_string(response.headers(), &stream.position_header);
        let mut text = BodyTextReader::new(response.headers(), &inner.settings.memory);
        let mut body = response.into_body();
        let mut splitter = StreamSplitter::new(stream.kind);
        let mut rest = Vec::new();
        while let Some(data) = body.next_chunk().await {
            let data = data.map_err(|error| {
                TransportError::Network(format!("the event stream ended: {error}"))
            })?;
            text.push_chunk(&data)?;
            if text.exceeded_limit().is_some() {
                return Err(TransportError::Network(
                    "the event stream ended: too much data arrived at once".into(),
                ));
            }
            rest.extend_from_slice(&text.take_decoded().0);
            let now = inner.settings.clock.now();
            for part in splitter.push_chunk(&take_complete_utf8(&mut rest)) {
                self.forward_item(match part {
                    MessageOrResumePosition::Message(text) => EventStreamItem::Message(text, now),
                    MessageOrResumePosition::Position(text) => EventStreamItem::Position(text),
                })
                .await?;
            }
        }
        if !poll {
            return Err(TransportError::Network(
                "the event stream ended: the node closed it".into(),
            ));
        }
        if let Some(message) = splitter.finish_response().map_err(TransportError::Network)? {
            self.forward_item(EventStreamItem::Message(message, inner.settings.clock.now()))
                .await?;
        }
        if let Some(position) = position {
            self.forward_item(EventStreamItem::Position(position)).await?;
        }
        self.forward_item(EventStreamItem::PollCompleted).await
    }

    async fn read_websocket(&self) -> Result<(), TransportError> {
        let (inner, stream) = (&*self.inner, &self.stream);
        let origin = inner.get_allowed_origin(&self.base)?;
        let failed = |error: tokio_tungstenite::tungstenite::Error| {
            TransportError::Network(format!(
                "the event stream ended: {}",
                format_error_chain(&error)
            ))
        };
        let (stream_socket, _) = connect_socket(&origin.address, SocketUse::WebSocket).await?;
        let url = format!("{}{}", origin.address.base.to_websocket_url(), stream.path);
        let mut request = url.into_client_request().map_err(failed)?;
        let headers = inner.cached_request_headers(&origin, &stream.headers, true)?;
        for (name, value) in &headers {
            request.headers_mut().entry(name).or_insert_with(|| value.clone());
        }
        let (mut socket, _) =
            tokio_tungstenite::client_async(request, stream_socket).await.map_err(failed)?;
        let mut first = None;
        if !stream.send.is_empty() {
            socket.send(Message::text(stream.send.clone())).await.map_err(failed)?;
            // The subscription is active once the node has processed this message. Most nodes
            // confirm that.
            if let Ok(Some(message)) =
                tokio::time::timeout(CONFIRMATION_TIMEOUT, socket.next()).await
            {
                first = Some(message);
            }
        }
        self.forward_item(EventStreamItem::Open).await?;
        loop {
            let next = match first.take() {
                Some(message) => Some(message),
                None => socket.next().await,
            };
            match next {
                Some(Ok(Message::Text(text))) => {
                    let text = text.to_string();
                    self.forward_item(EventStreamItem::Message(text, inner.settings.clock.now()))
                        .await?;
                }
                Some(Ok(Message::Close(error))) => {
                    let error = error.map_or_else(String::new, |error| format!(" ({error})"));
                    return Err(TransportError::Network(format!("the event stream closed{error}")));
                }
                Some(Ok(_)) => {}
                Some(Err(error)) => return Err(failed(error)),
                None => {
                    return Err(TransportError::Network("the node closed the event stream".into()));
                }
            }
        }
    }
}

/// Removes the complete UTF-8 characters from the bytes received so far, and returns them.
fn take_complete_utf8(bytes: &mut Vec<u8>) -> String {
    let end = match std::str::from_utf8(bytes) {
        Err(error) if error.error_len().is_none() => error.valid_up_to(),
        _ => bytes.len(),
    };
    let rest = bytes.split_off(end);
    let text = String::from_utf8_lossy(bytes).into_owned();
    *bytes = rest;
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf8_character_may_span_two_chunks() {
        let mut bytes = "aé".as_bytes()[..2].to_vec();
        assert_eq!(take_complete_utf8(&mut bytes), "a");
        bytes.push("é".as_bytes()[1]);
        assert_eq!((take_complete_utf8(&mut bytes).as_str(), bytes.len()), ("é", 0));
        bytes.extend(b"x\xff");
        assert_eq!(take_complete_utf8(&mut bytes), "x\u{fffd}");
    }
}

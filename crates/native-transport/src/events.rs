//! Hands the items of an event stream from the task that reads it to the engine.

use std::borrow::Cow;
use std::rc::Rc;
use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use fwit_engine::environment::{Clock as _, EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::{MessageOrResumePosition, StreamSplitter};
use fwit_plan::protocol::{EventStreamKind, EventSubscription, HttpMethod, ProtocolRequest};
use fwit_process::format_error_chain;
use http::header::{self, HeaderMap, HeaderValue};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;

use crate::body::BodyTextReader;
use crate::connection::{HttpConnection, ResponseBody};
use crate::headers::ResponseHead;
use crate::http_client::ThreadHttpClient;
use crate::origin::OriginEndpoint;
use crate::outgoing_request::OutgoingRequest;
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
        let reader = EventStreamReader { client, base, stream, out };
        let task = spawn_local(async move {
            if let Err(error) = reader.read_stream().await {
                // The receiver may have been dropped.
                let _ = reader.out.send(Err(error)).await;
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
        self.items.recv().await.unwrap_or_else(|| Err(stream_ended("the node closed it")))
    }
}

fn stream_ended(reason: impl std::fmt::Display) -> TransportError {
    TransportError::Network(format!("the event stream ended: {reason}"))
}

/// Reads a stream, and forwards its items.
struct EventStreamReader {
    client: Rc<ThreadHttpClient>,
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

    /// Forwards a message that has just arrived.
    async fn forward_message(&self, text: String) -> Result<(), TransportError> {
        self.forward_item(EventStreamItem::Message(text.into(), self.client.settings.clock.now()))
            .await
    }

    /// Reads events from a WebSocket.
    async fn read_websocket(&self) -> Result<(), TransportError> {
        let stream = &self.stream;
        let origin = self.client.get_allowed_origin(&self.base)?;
        let failed =
            |error: tokio_tungstenite::tungstenite::Error| stream_ended(format_error_chain(&error));
        let (stream_socket, _) = connect_socket(&origin.address, SocketUse::WebSocket).await?;
        let url = format!("{}{}", origin.address.base.to_websocket_url(), stream.path);
        let mut request = url.into_client_request().map_err(failed)?;
        let headers = origin.request_headers(&stream.headers, true)?;
        for (name, value) in &*headers {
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
                Some(Ok(Message::Text(text))) => self.forward_message(text.to_string()).await?,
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

    /// Reads a response body that does not end, or, for long polling, ends when there are new
    /// events.
    async fn read_http_stream(&self) -> Result<(), TransportError> {
        let origin = self.client.get_allowed_origin(&self.base)?;
        let stream = &self.stream;
        let request = ProtocolRequest {
            method: if stream.send.is_empty() { HttpMethod::Get } else { HttpMethod::Post },
            path: format!("{}{}", origin.address.path, stream.path).into(),
            body: Cow::Borrowed(&stream.send),
            binary_body: None,
            headers: Cow::Borrowed(&stream.headers),
            safe: true,
        };
        let outgoing = OutgoingRequest {
            address: &origin.address,
            path: &request.path,
            request: &request,
            headers: Rc::new(self.build_headers(&origin)?),
            is_single_use: false,
            trace: None,
        };
        let inspect = |head: &ResponseHead<'_>| {
            let position = head.text(&stream.position_header).map(str::to_owned);
            (head.status, position, BodyTextReader::new(head, &self.client.settings.memory))
        };
        let mut connection = HttpConnection::open(&origin.address).await?;
        let ((status, position, decoder), body) =
            connection.send(&outgoing, &inspect).await.map_err(|failure| failure.error)?;

        let is_poll = stream.kind == EventStreamKind::Poll;
        let has_no_new_events = is_poll && status == 304;
        if !(200..300).contains(&status) && !has_no_new_events {
            return Err(TransportError::StreamRefused(status));
        }
        self.forward_item(EventStreamItem::Open).await?;

        let mut splitter = StreamSplitter::new(self.stream.kind);
        self.forward_body(connection, body, decoder, &mut splitter).await?;
        if !is_poll {
            return Err(stream_ended("the node closed it"));
        }

        if let Some(message) = splitter.finish_response().map_err(TransportError::Network)? {
            self.forward_message(message).await?;
        }
        if let Some(position) = position {
            self.forward_item(EventStreamItem::Position(position.into())).await?;
        }
        self.forward_item(EventStreamItem::PollCompleted).await
    }

    /// Those of the request that subscribes.
    fn build_headers(&self, origin: &OriginEndpoint) -> Result<HeaderMap, TransportError> {
        let mut headers = Rc::unwrap_or_clone(origin.request_headers(&self.stream.headers, true)?);
        if let Ok(last) = HeaderValue::from_bytes(self.stream.last_event_id.as_bytes())
            && !last.is_empty()
        {
            headers.insert("last-event-id", last);
        }
        // zstd can't be decoded before its end.
        headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static("gzip, deflate, br"));
        Ok(headers)
    }

    /// Forwards the messages of a body as they arrive, until its end.
    async fn forward_body(
        &self,
        mut connection: HttpConnection,
        mut body: ResponseBody,
        mut decoder: BodyTextReader,
        splitter: &mut StreamSplitter,
    ) -> Result<(), TransportError> {
        let settings = &self.client.settings;
        let ended = |error: TransportError| stream_ended(error.message().unmasked());
        let mut pending = Vec::new();
        while let Some(chunk) = connection.next_chunk(&mut body).await.map_err(ended)? {
            decoder.push_chunk(chunk)?;
            if decoder.exceeded_limit().is_some() {
                return Err(stream_ended("too much data arrived at once"));
            }
            pending.extend_from_slice(&decoder.take_decoded().bytes);

            let now = settings.clock.now();
            for part in splitter.push_chunk(&take_complete_utf8(&mut pending)) {
                let item = match part {
                    MessageOrResumePosition::Message(text) => {
                        EventStreamItem::Message(text.into(), now)
                    }
                    MessageOrResumePosition::Position(text) => {
                        EventStreamItem::Position(text.into())
                    }
                };
                self.forward_item(item).await?;
            }
        }
        Ok(())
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

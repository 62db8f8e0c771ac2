//! Event streams in a browser: from a WebSocket, or from the body of a response.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use futures_util::future::{Either, select};
use futures_util::{Sink, SinkExt, StreamExt};
use fwit_engine::environment::{EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::{MessageOrResumePosition, StreamSplitter};
use fwit_plan::protocol::{EventStreamKind, EventSubscription};
use fwit_quantities::units::Micros;
use gloo_net::websocket::futures::WebSocket;
use gloo_net::websocket::{Message, State, WebSocketError};
use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::prelude::*;
use web_sys::{Headers, Performance};

/// An event stream of either kind, as one type for the engine.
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
            return Ok(EventStreamItem::Message(text.into(), now));
        }
        loop {
            match socket.next().await {
                Some(Ok(Message::Text(text))) => {
                    return Ok(EventStreamItem::Message(
                        text.into(),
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

// The kinds of events of fetch.js. Any other kind is a failure.
const EVENT_OPENED: u8 = 0;
const EVENT_CHUNK: u8 = 1;
const EVENT_COMPLETE: u8 = 3;
const EVENT_REFUSED: u8 = 4;

#[wasm_bindgen(module = "/src/browser/fetch.js")]
extern "C" {
    type BodyStream;
    #[wasm_bindgen(constructor)]
    fn new(
        url: &str,
        post: bool,
        headers: Option<&Headers>,
        body: Option<&str>,
        last_event_id: &str,
        position_header: Option<&str>,
        on_event: &JsValue,
    ) -> BodyStream;
    #[wasm_bindgen(method)]
    fn close(this: &BodyStream);
}

/// Turns the events of `fetch.js` into items of the inbox.
struct BodyDecoder {
    splitter: StreamSplitter,
    /// The end of a long poll's body is normal. That of any other stream is an error.
    is_poll: bool,
    performance: Performance,
    inbox: Rc<RefCell<StreamInbox>>,
}

impl BodyDecoder {
    /// Depending on `kind`, `text` is a chunk, a resume position, an HTTP status or an error.
    fn handle_event(&mut self, kind: u8, text: String) {
        let now = Micros::from_millis(self.performance.now());
        let mut inbox = self.inbox.borrow_mut();
        match kind {
            EVENT_OPENED => inbox.push_item(Ok(EventStreamItem::Open)),
            EVENT_CHUNK => inbox.push_parts(self.splitter.push_chunk(&text), now),
            EVENT_COMPLETE if self.is_poll => match self.splitter.finish_response() {
                Ok(message) => inbox.push_completed_poll(message, text, now),
                Err(reason) => inbox.push_error(reason),
            },
            EVENT_REFUSED => {
                let status = text.parse().unwrap_or_default();
                inbox.push_item(Err(TransportError::StreamRefused(status)));
            }
            _ => {
                let was_closed = kind == EVENT_COMPLETE || text.is_empty();
                let reason = if was_closed { "the node closed it" } else { text.as_str() };
                inbox.push_error(format!("the event stream ended: {reason}"));
            }
        }
        inbox.wake_reader();
    }
}

/// Events from the body of a response, read with `fetch`, which can send headers. The body either
/// does not end (a sequence of JSON values, or server-sent events), or it ends when there is
/// something new (a long poll). The JavaScript part is `fetch.js`.
#[allow(missing_debug_implementations, reason = "the closure has none")]
pub struct HttpBodyEventStream {
    stream: Option<BodyStream>,
    _on_event: Option<Closure<dyn FnMut(u8, String)>>,
    inbox: Rc<RefCell<StreamInbox>>,
}

impl HttpBodyEventStream {
    /// Opens the stream. If the headers can't be sent, the first [`EventStream::next`] returns the
    /// error.
    pub fn open(
        url: &str,
        headers: Result<Option<Headers>, TransportError>,
        stream: &EventSubscription,
        performance: Performance,
    ) -> HttpBodyEventStream {
        let inbox = Rc::new(RefCell::new(StreamInbox::default()));
        let headers = match headers {
            Ok(headers) => headers,
            Err(error) => {
                inbox.borrow_mut().push_item(Err(error));
                return HttpBodyEventStream { stream: None, _on_event: None, inbox };
            }
        };
        let is_poll = stream.kind == EventStreamKind::Poll;
        let splitter = StreamSplitter::new(stream.kind);
        let mut decoder = BodyDecoder { splitter, is_poll, performance, inbox: inbox.clone() };
        let on_event = Closure::<dyn FnMut(u8, String)>::new(move |kind: u8, text: String| {
            decoder.handle_event(kind, text);
        });

        let body = Some(stream.send.as_str()).filter(|send| !send.is_empty());
        let is_post = body.is_some();
        let position_header = is_poll.then_some(stream.position_header.as_str());
        let js = BodyStream::new(
            url,
            is_post,
            headers.as_ref(),
            body,
            stream.last_event_id.as_str(),
            position_header,
            on_event.as_ref(),
        );
        HttpBodyEventStream { stream: Some(js), _on_event: Some(on_event), inbox }
    }
}

impl Drop for HttpBodyEventStream {
    fn drop(&mut self) {
        if let Some(stream) = &self.stream {
            stream.close();
        }
    }
}

impl EventStream for HttpBodyEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        poll_fn(|cx| self.inbox.borrow_mut().poll_next(cx)).await
    }
}

/// Maximum number of unread events. A page that is further behind has lost the stream.
const MAX_QUEUED_ITEMS: usize = 100_000;

/// Events that have arrived and were not read yet.
#[derive(Default)]
struct StreamInbox {
    items: VecDeque<Result<EventStreamItem, TransportError>>,
    waker: Option<Waker>,
}

impl StreamInbox {
    fn push_item(&mut self, item: Result<EventStreamItem, TransportError>) {
        self.items.push_back(item);
    }

    /// Tells a waiting reader that items were added.
    fn wake_reader(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn poll_next(&mut self, cx: &Context<'_>) -> Poll<Result<EventStreamItem, TransportError>> {
        match self.items.pop_front() {
            Some(item) => Poll::Ready(item),
            None => {
                self.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        }
    }

    fn push_error(&mut self, reason: String) {
        self.items.push_back(Err(TransportError::Network(reason)));
    }

    /// Adds the parts of a chunk. An error follows the first part that exceeds the limit.
    fn push_parts(&mut self, parts: Vec<MessageOrResumePosition>, now: Micros) {
        let items = parts.into_iter().map(|part| match part {
            MessageOrResumePosition::Message(text) => {
                Ok(EventStreamItem::Message(text.into(), now))
            }
            MessageOrResumePosition::Position(text) => Ok(EventStreamItem::Position(text.into())),
        });
        let count_before = self.items.len();
        let capacity = MAX_QUEUED_ITEMS.saturating_sub(count_before);
        self.items.extend(items.take(capacity + 1));
        if count_before <= MAX_QUEUED_ITEMS && self.items.len() > MAX_QUEUED_ITEMS {
            self.push_error(format!("more than {MAX_QUEUED_ITEMS} events wait to be counted"));
        }
    }

    /// Adds the response to a long poll. `position` is empty if the response names none.
    fn push_completed_poll(&mut self, message: Option<String>, position: String, now: Micros) {
        if let Some(message) = message {
            self.items.push_back(Ok(EventStreamItem::Message(message.into(), now)));
        }
        if !position.is_empty() {
            self.items.push_back(Ok(EventStreamItem::Position(position.into())));
        }
        self.items.push_back(Ok(EventStreamItem::PollCompleted));
    }
}

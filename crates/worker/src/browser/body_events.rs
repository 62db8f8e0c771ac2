//! Events from the body of a response, read with `fetch`, which can send headers. The body either
//! does not end (a sequence of JSON values, or server-sent events), or it ends when there is
//! something new (a long poll). The JavaScript part is `fetch.js`.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

use fwit_engine::environment::{EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::{MessageOrResumePosition, StreamSplitter};
use fwit_plan::protocol::{EventStreamKind, EventSubscription};
use fwit_quantities::units::Micros;
use wasm_bindgen::prelude::*;
use web_sys::{Headers, Performance};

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

/// Events that have arrived and were not read yet.
#[derive(Default)]
struct StreamInbox {
    items: VecDeque<Result<EventStreamItem, TransportError>>,
    waker: Option<Waker>,
}

/// Maximum number of unread events. A page that is further behind has lost the stream.
const MAX_QUEUED_ITEMS: usize = 100_000;

/// A body as a stream of events.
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
                inbox.borrow_mut().items.push_back(Err(error));
                return HttpBodyEventStream { stream: None, _on_event: None, inbox };
            }
        };
        let shared_inbox = inbox.clone();
        let mut splitter = StreamSplitter::new(stream.kind);
        let poll = stream.kind == EventStreamKind::Poll;
        let on_event = Closure::<dyn FnMut(u8, String)>::new(move |kind: u8, text: String| {
            let now = Micros::from_millis(performance.now());
            let mut inbox = shared_inbox.borrow_mut();
            match kind {
                EVENT_OPENED => inbox.items.push_back(Ok(EventStreamItem::Open)),
                EVENT_CHUNK => {
                    let items = splitter.push_chunk(&text).into_iter().map(|part| match part {
                        MessageOrResumePosition::Message(text) => {
                            Ok(EventStreamItem::Message(text, now))
                        }
                        MessageOrResumePosition::Position(text) => {
                            Ok(EventStreamItem::Position(text))
                        }
                    });
                    let capacity = MAX_QUEUED_ITEMS.saturating_sub(inbox.items.len());
                    let before = inbox.items.len();
                    inbox.items.extend(items.take(capacity + 1));
                    if before <= MAX_QUEUED_ITEMS && inbox.items.len() > MAX_QUEUED_ITEMS {
                        let reason =
                            format!("more than {MAX_QUEUED_ITEMS} events wait to be counted");
                        inbox.items.push_back(Err(TransportError::Network(reason)));
                    }
                }
                EVENT_COMPLETE if poll => match splitter.finish_response() {
                    Ok(message) => {
                        inbox.items.extend(message.map(|m| Ok(EventStreamItem::Message(m, now))));
                        let position = Some(text).filter(|text| !text.is_empty());
                        inbox.items.extend(position.map(|at| Ok(EventStreamItem::Position(at))));
                        inbox.items.push_back(Ok(EventStreamItem::PollCompleted));
                    }
                    Err(reason) => inbox.items.push_back(Err(TransportError::Network(reason))),
                },
                EVENT_REFUSED => {
                    let status = text.parse().unwrap_or_default();
                    inbox.items.push_back(Err(TransportError::StreamRefused(status)));
                }
                _ => {
                    let closed = kind == EVENT_COMPLETE || text.is_empty();
                    let reason = if closed { "the node closed it".into() } else { text };
                    let reason = format!("the event stream ended: {reason}");
                    inbox.items.push_back(Err(TransportError::Network(reason)));
                }
            }
            if let Some(waker) = inbox.waker.take() {
                waker.wake();
            }
        });
        let body = Some(stream.send.as_str()).filter(|send| !send.is_empty());
        let headers = headers.as_ref();
        let post = body.is_some();
        let position = poll.then_some(stream.position_header.as_str());
        let last = stream.last_event_id.as_str();
        let callback = on_event.as_ref();
        let js = BodyStream::new(url, post, headers, body, last, position, callback);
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
        let inbox = &self.inbox;
        poll_fn(|cx| {
            let mut inbox = inbox.borrow_mut();
            match inbox.items.pop_front() {
                Some(item) => Poll::Ready(item),
                None => {
                    inbox.waker = Some(cx.waker().clone());
                    Poll::Pending
                }
            }
        })
        .await
    }
}

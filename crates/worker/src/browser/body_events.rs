//! Events from the body of a response, read with `fetch`, which can send headers. The body either
//! does not end (a sequence of JSON values, or server-sent events), or it ends when there is
//! something new (a long poll). The JavaScript part is `fetch.js`.

mod inbox;

use std::cell::RefCell;
use std::future::poll_fn;
use std::rc::Rc;

use fwit_engine::environment::{EventStream, EventStreamItem, TransportError};
use fwit_plan::protocol::stream_splitter::StreamSplitter;
use fwit_plan::protocol::{EventStreamKind, EventSubscription};
use fwit_quantities::units::Micros;
use wasm_bindgen::prelude::*;
use web_sys::{Headers, Performance};

use self::inbox::StreamInbox;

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

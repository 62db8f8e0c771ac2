//! Event streams: a WebSocket, or the body of a response.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use fwit_engine::environment::{Clock as _, EventStream, NoAnswer, StreamItem};
use fwit_model::protocol::split::{Part, Splitter};
use fwit_model::protocol::{Stream, StreamKind};
use http_body_util::{BodyExt as _, Full};
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, Request, StatusCode};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::{JoinHandle, spawn_local};
use tokio_tungstenite::tungstenite::Message;

use crate::body::Text;
use crate::connection::{self, Channel, words};
use crate::headers;
use crate::transport::Inner;

/// Most items that wait to be counted. At this limit, reading from the node pauses.
const WAITING_MAX: usize = 10_000;
/// How long to wait for a node's answer to the first message.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(2);

type Item = Result<StreamItem, NoAnswer>;

/// An open event stream.
#[derive(Debug)]
pub struct NativeEvents {
    items: Receiver<Item>,
    work: JoinHandle<()>,
}

impl NativeEvents {
    pub(crate) fn open(inner: Rc<Inner>, base: String, stream: Stream) -> NativeEvents {
        let (out, items) = channel(WAITING_MAX);
        let listener = Listener { inner, base, stream, out };
        let work = spawn_local(async move {
            if let Err(NoAnswer(why)) = listener.listen().await {
                let why = listener.inner.settings.redactor.cleaned(why);
                // The receiver may have been dropped.
                let _ = listener.out.send(Err(NoAnswer(why))).await;
            }
        });
        NativeEvents { items, work }
    }
}

impl Drop for NativeEvents {
    fn drop(&mut self) {
        self.work.abort();
    }
}

impl EventStream for NativeEvents {
    async fn next(&mut self) -> Item {
        let closed = || Err(NoAnswer("the event stream ended: the node closed it".into()));
        self.items.recv().await.unwrap_or_else(closed)
    }
}

/// Reads a stream, and forwards its items.
struct Listener {
    inner: Rc<Inner>,
    base: String,
    stream: Stream,
    out: Sender<Item>,
}

impl Listener {
    async fn listen(&self) -> Result<(), NoAnswer> {
        match self.stream.kind {
            StreamKind::Websocket => self.socket().await,
            _ => self.body().await,
        }
    }

    async fn tell(&self, item: StreamItem) -> Result<(), NoAnswer> {
        self.out.send(Ok(item)).await.map_err(|_| NoAnswer("nobody listens".into()))
    }

    /// Reads a response body that does not end, or, for long polling, ends when there are new
    /// events.
    async fn body(&self) -> Result<(), NoAnswer> {
        let (inner, stream) = (&*self.inner, &self.stream);
        let origin = inner.origin(&self.base)?;
        let mut request = Request::new(Full::new(Bytes::from(stream.send.clone())));
        let path = format!("{}{}", origin.path, stream.path);
        *request.headers_mut() = inner.headers(&origin, &stream.headers, true)?;
        if !stream.send.is_empty() {
            *request.method_mut() = Method::POST;
            request.headers_mut().entry(header::CONTENT_TYPE).or_insert(headers::TEXT);
        }
        if let Ok(last) = HeaderValue::from_str(&stream.last_event_id)
            && !last.is_empty()
        {
            request.headers_mut().insert(HeaderName::from_static("last-event-id"), last);
        }
        // zstd can't be decoded before its end.
        let encodings = HeaderValue::from_static("gzip, deflate, br");
        request.headers_mut().insert(header::ACCEPT_ENCODING, encodings);
        let mut channel = Channel::open(&origin, inner.settings.tls.as_ref()).await?;
        channel.direct(&mut request, &origin, &path)?;
        let answer = channel.send(request).await.map_err(|unanswered| unanswered.why)?;
        let (status, poll) = (answer.status(), stream.kind == StreamKind::Poll);
        // 304: there are no new events.
        let taken = status.is_success() || poll && status == StatusCode::NOT_MODIFIED;
        if !taken {
            return Err(NoAnswer(format!("the event stream ended: HTTP {}", status.as_u16())));
        }
        let clean = |text| inner.settings.redactor.cleaned(text);
        self.tell(StreamItem::Open).await?;
        let position = headers::text(answer.headers(), &stream.position_header);
        let mut text = Text::new(answer.headers(), &inner.settings.memory);
        let (mut body, mut splitter) = (answer.into_body(), Splitter::new(stream.kind));
        let mut rest = Vec::new();
        while let Some(frame) = body.frame().await {
            let frame = frame
                .map_err(|why| NoAnswer(format!("the event stream ended: {}", words(&why))))?;
            let Ok(data) = frame.into_data() else { continue };
            text.push(&data)?;
            if text.full().is_some() {
                return Err(NoAnswer("the event stream ended: too much came at once".into()));
            }
            rest.extend_from_slice(&text.take().0);
            let now = inner.settings.clock.now();
            for part in splitter.push(&whole(&mut rest)) {
                self.tell(match part {
                    Part::Message(text) => StreamItem::Message(clean(text), now),
                    Part::Position(text) => StreamItem::Position(text),
                })
                .await?;
            }
        }
        if !poll {
            return Err(NoAnswer("the event stream ended: the node closed it".into()));
        }
        if let Some(message) = splitter.end().map_err(NoAnswer)? {
            self.tell(StreamItem::Message(clean(message), inner.settings.clock.now())).await?;
        }
        if let Some(position) = position {
            self.tell(StreamItem::Position(position)).await?;
        }
        self.tell(StreamItem::Answered).await
    }

    async fn socket(&self) -> Result<(), NoAnswer> {
        let (inner, stream) = (&*self.inner, &self.stream);
        let origin = inner.origin(&self.base)?;
        let failed = |why: tokio_tungstenite::tungstenite::Error| {
            NoAnswer(format!("the event stream ended: {}", words(&why)))
        };
        let (wire, _) =
            connection::connect(&origin, inner.settings.tls_for_sockets.as_ref()).await?;
        let url = format!("{}{}", origin.base.websocket(), stream.path);
        let (mut socket, _) = tokio_tungstenite::client_async(url, wire).await.map_err(failed)?;
        let mut first = None;
        if !stream.send.is_empty() {
            socket.send(Message::text(stream.send.clone())).await.map_err(failed)?;
            // The subscription is active once the node has processed this message. Most nodes
            // confirm that.
            if let Ok(Some(message)) = tokio::time::timeout(CONFIRMED_WITHIN, socket.next()).await {
                first = Some(message);
            }
        }
        self.tell(StreamItem::Open).await?;
        loop {
            let next = match first.take() {
                Some(message) => Some(message),
                None => socket.next().await,
            };
            match next {
                Some(Ok(Message::Text(text))) => {
                    let text = inner.settings.redactor.cleaned(text.to_string());
                    self.tell(StreamItem::Message(text, inner.settings.clock.now())).await?;
                }
                Some(Ok(Message::Close(why))) => {
                    let why = why.map_or_else(String::new, |why| format!(" ({why})"));
                    return Err(NoAnswer(format!("the event stream closed{why}")));
                }
                Some(Ok(_)) => {}
                Some(Err(why)) => return Err(failed(why)),
                None => return Err(NoAnswer("the node closed the event stream".into())),
            }
        }
    }
}

/// Removes the complete UTF-8 characters from the bytes received so far, and returns them.
fn whole(bytes: &mut Vec<u8>) -> String {
    let end = match std::str::from_utf8(bytes) {
        Err(odd) if odd.error_len().is_none() => odd.valid_up_to(),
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
    fn a_character_may_come_in_two_pieces() {
        let mut bytes = "aé".as_bytes()[..2].to_vec();
        assert_eq!(whole(&mut bytes), "a");
        bytes.push("é".as_bytes()[1]);
        assert_eq!((whole(&mut bytes).as_str(), bytes.len()), ("é", 0));
        bytes.extend(b"x\xff");
        assert_eq!(whole(&mut bytes), "x\u{fffd}");
    }
}

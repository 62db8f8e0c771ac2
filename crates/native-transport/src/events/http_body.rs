//! Reads events from the body of a response.

use bytes::Bytes;
use fwit_engine::environment::{Clock as _, EventStreamItem, TransportError};
use fwit_plan::protocol::EventStreamKind;
use fwit_plan::protocol::stream_splitter::{MessageOrResumePosition, StreamSplitter};
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};

use super::{EventStreamReader, stream_ended};
use crate::body::BodyTextReader;
use crate::connection::{HttpConnection, HttpRequest, ResponseBody};
use crate::headers;
use crate::origin::OriginEndpoint;

impl EventStreamReader {
    /// Reads a response body that does not end, or, for long polling, ends when there are new
    /// events.
    pub(super) async fn read_http_stream(&self) -> Result<(), TransportError> {
        let origin = self.client.get_allowed_origin(&self.base)?;
        let mut request = self.build_http_request(&origin)?;
        let path = format!("{}{}", origin.address.path, self.stream.path);
        let mut connection = HttpConnection::open(&origin.address).await?;
        connection.set_request_target(&mut request, &origin.address, &path)?;
        let mut response = connection.send(request).await.map_err(|failure| failure.error)?;

        let status = response.status();
        let is_poll = self.stream.kind == EventStreamKind::Poll;
        let has_no_new_events = is_poll && status == StatusCode::NOT_MODIFIED;
        if !status.is_success() && !has_no_new_events {
            return Err(TransportError::StreamRefused(status.as_u16()));
        }
        self.forward_item(EventStreamItem::Open).await?;

        let position = headers::header_as_string(response.headers(), &self.stream.position_header);
        let mut splitter = StreamSplitter::new(self.stream.kind);
        self.forward_body(&mut response, &mut splitter).await?;
        if !is_poll {
            return Err(stream_ended("the node closed it"));
        }

        if let Some(message) = splitter.finish_response().map_err(TransportError::Network)? {
            self.forward_message(message).await?;
        }
        if let Some(position) = position {
            self.forward_item(EventStreamItem::Position(position)).await?;
        }
        self.forward_item(EventStreamItem::PollCompleted).await
    }

    /// The request that subscribes, without its target.
    fn build_http_request(&self, origin: &OriginEndpoint) -> Result<HttpRequest, TransportError> {
        let stream = &self.stream;
        let mut request = Request::new(Bytes::from(stream.send.clone()));
        *request.headers_mut() =
            self.client.cached_request_headers(origin, &stream.headers, true)?;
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
        Ok(request)
    }

    /// Forwards the messages of a body as they arrive, until its end.
    async fn forward_body(
        &self,
        response: &mut Response<ResponseBody>,
        splitter: &mut StreamSplitter,
    ) -> Result<(), TransportError> {
        let settings = &self.client.settings;
        let mut decoder = BodyTextReader::new(response.headers(), &settings.memory);
        let mut pending = Vec::new();
        while let Some(chunk) = response.body_mut().next_chunk().await {
            let chunk = chunk.map_err(stream_ended)?;
            decoder.push_chunk(&chunk)?;
            if decoder.exceeded_limit().is_some() {
                return Err(stream_ended("too much data arrived at once"));
            }
            pending.extend_from_slice(&decoder.take_decoded().bytes);

            let now = settings.clock.now();
            for part in splitter.push_chunk(&take_complete_utf8(&mut pending)) {
                let item = match part {
                    MessageOrResumePosition::Message(text) => EventStreamItem::Message(text, now),
                    MessageOrResumePosition::Position(text) => EventStreamItem::Position(text),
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

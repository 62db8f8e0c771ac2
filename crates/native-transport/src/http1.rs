//! An HTTP/1.1 connection. It has no task: the request that uses it writes and reads the socket.

mod response_reader;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use http::{HeaderName, HeaderValue};
use tokio::io::ReadBuf;
use tokio::task::coop::unconstrained;

use self::response_reader::{BodyPart, RequestKind, ResponseError, ResponseReader};
use crate::byte_stream::SocketStream;
use crate::headers::ResponseHead;

#[derive(Debug, thiserror::Error)]
pub(crate) enum Http1Error {
    /// Nothing of the request was written.
    #[error("the connection failed before the request: {0}")]
    NotSent(io::Error),
    #[error("the connection failed: {0}")]
    Socket(#[from] io::Error),
    #[error(transparent)]
    Response(#[from] ResponseError),
}

pub(crate) struct Http1Connection<S = Box<dyn SocketStream>> {
    socket: S,
    /// The request, until all of it is sent.
    output: Vec<u8>,
    written: usize,
    /// A request was not sent to its end.
    is_broken: bool,
    has_received: bool,
    kind: RequestKind,
    reader: ResponseReader,
}

impl<S> std::fmt::Debug for Http1Connection<S> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The buffers have credentials.
        f.debug_struct("Http1Connection").finish_non_exhaustive()
    }
}

impl<S: SocketStream> Http1Connection<S> {
    pub fn new(socket: S) -> Self {
        Http1Connection {
            socket,
            output: Vec::new(),
            written: 0,
            is_broken: false,
            has_received: false,
            kind: RequestKind::Ordinary,
            reader: ResponseReader::new(),
        }
    }

    /// Begins the next request. The parts of `target` must be those of a valid URI.
    pub fn write_request_line(&mut self, method: &str, target: [&str; 2]) {
        self.kind = match method {
            "HEAD" => RequestKind::Head,
            "CONNECT" => RequestKind::Connect,
            _ => RequestKind::Ordinary,
        };
        self.written = 0;
        self.has_received = false;
        self.output.clear();
        self.write([method, " ", target[0], target[1], " HTTP/1.1\r\n"].map(str::as_bytes));
    }

    pub fn write_header(&mut self, name: &HeaderName, value: &HeaderValue) {
        self.write([name.as_ref(), b": ", value.as_bytes(), b"\r\n"]);
    }

    /// Ends the request. One `send` of a copy costs less than `writev` for bodies of ordinary size.
    pub fn write_body(&mut self, body: &[u8]) {
        self.write([b"\r\n", body]);
    }

    #[inline]
    fn write<const N: usize>(&mut self, parts: [&[u8]; N]) {
        parts.into_iter().for_each(|part| self.output.extend_from_slice(part));
    }

    /// Sends the request, and passes the head of its response to `inspect`.
    pub async fn read_head<R>(
        &mut self,
        inspect: &impl Fn(&ResponseHead<'_>) -> R,
    ) -> Result<R, Http1Error> {
        let with_status = |head: &ResponseHead<'_>| (head.status, inspect(head));
        poll_fn(|context| {
            loop {
                ready!(self.poll_receive(context))?;
                if let Some((status, inspected)) = self.reader.read_head(self.kind, &with_status)? {
                    // As in curl. A server that has refused the request may not read the rest.
                    if status >= 300 && !self.output.is_empty() {
                        self.abandon_request();
                    }
                    return Poll::Ready(Ok(inspected));
                }
            }
        })
        .await
    }

    /// `None` once the response has ended and all of the request is sent.
    pub async fn next_chunk(&mut self) -> Result<Option<&[u8]>, Http1Error> {
        let range = poll_fn(|context| {
            loop {
                match self.reader.read_body()? {
                    BodyPart::Data(range) => return Poll::Ready(Ok(Some(range))),
                    BodyPart::Incomplete => ready!(self.poll_receive(context))?,
                    BodyPart::End => return self.poll_send(context).map_ok(|()| None),
                }
            }
        });
        Ok(range.await?.map(|range| self.reader.bytes_at(range)))
    }

    /// Whether any byte has arrived since the last request began.
    pub fn has_received(&self) -> bool {
        self.has_received
    }

    /// Whether the last exchange has left it fit for another one.
    pub fn is_reusable(&self) -> bool {
        self.reader.is_reusable() && !self.is_broken
    }

    /// Whether the server has neither closed it nor sent anything, as far as the runtime has noticed.
    pub async fn is_still_idle(&mut self) -> bool {
        // A task that has used up its budget would find every socket pending.
        unconstrained(poll_fn(|context| Poll::Ready(self.poll_receive(context).is_pending()))).await
    }

    /// What the server has sent after its response.
    pub fn unread_bytes(&self) -> &[u8] {
        self.reader.unread_bytes()
    }

    /// Also sends, because a server may respond while it reads the request.
    fn poll_receive(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Http1Error>> {
        let _is_sent = self.poll_send(context)?;
        let mut space = ReadBuf::new(self.reader.free_space());
        ready!(Pin::new(&mut self.socket).poll_read(context, &mut space))?;
        let count = space.filled().len();
        self.has_received |= count > 0;
        self.reader.add_received(count);
        Poll::Ready(Ok(()))
    }

    fn poll_send(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Http1Error>> {
        if self.output.is_empty() {
            return Poll::Ready(Ok(()));
        }
        match ready!(self.poll_write_all(context)) {
            Ok(()) => self.output.clear(),
            Err(error) if self.written == 0 => return Poll::Ready(Err(Http1Error::NotSent(error))),
            // The server may have responded before it closed the connection.
            Err(_) => self.abandon_request(),
        }
        Poll::Ready(Ok(()))
    }

    fn poll_write_all(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.written < self.output.len() {
            let rest = &self.output[self.written..];
            match ready!(Pin::new(&mut self.socket).poll_write(context, rest))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn abandon_request(&mut self) {
        self.output.clear();
        self.is_broken = true;
    }
}

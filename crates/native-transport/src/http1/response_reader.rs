//! Finds the head and the body of HTTP/1.1 responses in the bytes of a connection (RFC 9112). It
//! does no I/O, and httparse parses the heads that follow the grammar.

mod lenient_head;

use std::mem::MaybeUninit;
use std::ops::Range;

use httparse::{ParserConfig, Status};

use self::lenient_head::LenientHead;
use crate::headers::ResponseHead;

const INITIAL_BUFFER_BYTES: usize = 4 * 1024;
/// A head must fit, and curl accepts 300 KiB of headers.
const MAX_BUFFER_BYTES: usize = 320 * 1024;
const MAX_HEADERS: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ResponseError {
    #[error("the connection closed without a response")]
    Closed,
    #[error("the connection closed before the end of the response")]
    CutOff,
    #[error("the response is not valid HTTP/1.1: {0}")]
    Syntax(#[from] httparse::Error),
    #[error("the response's headers are not valid: {0}")]
    Header(httparse::Error),
    #[error("the response's Content-Length or Transfer-Encoding is not a well-formed line")]
    AmbiguousFraming,
    #[error("the response has more than 320 KiB of headers")]
    TooLarge,
    #[error("the response has an invalid Content-Length, or several different ones")]
    Length,
    #[error("the response has an invalid chunk")]
    Chunk,
    #[error("the response has a Transfer-Encoding, which HTTP/1.0 does not allow")]
    Encoding,
}

impl ResponseError {
    pub fn follows_status_line(self) -> bool {
        !matches!(self, Self::Closed | Self::CutOff | Self::Syntax(_))
    }
}

/// What a request's method means for the body of its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestKind {
    Ordinary,
    Head,
    Connect,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum BodyPart {
    /// For [`ResponseReader::bytes_at`], until more is received. It is never empty.
    Data(Range<usize>),
    /// More must be received first.
    Incomplete,
    End,
}

/// What comes next. A number counts the bytes that remain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Position {
    Sized(u64),
    UntilClose,
    ChunkSize,
    Chunk(u64),
    Trailers,
}

const END: Position = Position::Sized(0);

#[derive(Debug)]
pub(crate) struct ResponseReader {
    buffer: Vec<u8>,
    unread: Range<usize>,
    is_closed: bool,
    position: Position,
    keeps_alive: bool,
}

impl ResponseReader {
    pub fn new() -> ResponseReader {
        let buffer = vec![0; INITIAL_BUFFER_BYTES];
        ResponseReader { buffer, unread: 0..0, is_closed: false, position: END, keeps_alive: true }
    }

    /// Where to receive. It is not empty after a read that has asked for more.
    pub fn free_space(&mut self) -> &mut [u8] {
        if self.unread.end == self.buffer.len() {
            self.buffer.resize((2 * self.buffer.len()).min(MAX_BUFFER_BYTES), 0);
        }
        if self.unread.is_empty() {
            self.unread = 0..0;
        } else if self.unread.start > 0 {
            self.buffer.copy_within(self.unread.clone(), 0);
            self.unread = 0..self.unread.len();
        }
        &mut self.buffer[self.unread.end..]
    }

    /// 0 means that the server has closed the connection.
    pub fn add_received(&mut self, count: usize) {
        self.unread.end += count;
        self.is_closed |= count == 0;
    }

    pub fn bytes_at(&self, range: Range<usize>) -> &[u8] {
        &self.buffer[range]
    }

    pub fn unread_bytes(&self) -> &[u8] {
        &self.buffer[self.unread.clone()]
    }

    /// Whether another response may follow. Bytes that nothing has asked for rule that out.
    pub fn is_reusable(&self) -> bool {
        self.keeps_alive && self.position == END && self.unread.is_empty() && !self.is_closed
    }

    /// Skips informational responses. `None` if more must be received first.
    pub fn read_head<R>(
        &mut self,
        kind: RequestKind,
        inspect: &impl Fn(&ResponseHead<'_>) -> R,
    ) -> Result<Option<R>, ResponseError> {
        while !self.unread.is_empty() {
            let mut headers = [const { MaybeUninit::uninit() }; MAX_HEADERS];
            let mut response = httparse::Response::new(&mut []);
            let input = &self.buffer[self.unread.clone()];
            let parsed = ParserConfig::default().parse_response_with_uninit_headers(
                &mut response,
                input,
                &mut headers,
            );
            let (lenient, lenient_headers);
            let (length, status, is_http11, headers) = match parsed {
                Ok(Status::Complete(length)) => {
                    let status = response.code.unwrap_or_default();
                    (length, status, response.version == Some(1), &*response.headers)
                }
                Ok(Status::Partial) => return self.check_more_may_follow().map(|()| None),
                Err(error @ httparse::Error::TooManyHeaders) => {
                    return Err(ResponseError::Header(error));
                }
                Err(_) => {
                    let Some(head) = LenientHead::parse(input)? else {
                        return self.check_more_may_follow().map(|()| None);
                    };
                    lenient = head;
                    lenient_headers = lenient.headers();
                    (lenient.length, lenient.status, lenient.is_http11, &*lenient_headers)
                }
            };
            self.unread.start += length;
            if status < 100 {
                return Err(httparse::Error::Status.into());
            }
            if status >= 200 || status == 101 {
                let mut head = ResponseHead { status, headers, body_length: None };
                (self.position, self.keeps_alive) = find_framing(&head, is_http11, kind)?;
                if let Position::Sized(bytes) = self.position {
                    head.body_length = Some(bytes);
                }
                return Ok(Some(inspect(&head)));
            }
        }
        if self.is_closed { Err(ResponseError::Closed) } else { Ok(None) }
    }

    pub fn read_body(&mut self) -> Result<BodyPart, ResponseError> {
        loop {
            let input = self.unread_bytes();
            let parsed = match self.position {
                END => return Ok(BodyPart::End),
                Position::UntilClose if input.is_empty() && self.is_closed => {
                    return Ok(BodyPart::End);
                }
                _ if input.is_empty() => None,
                Position::ChunkSize => parse_chunk_size(input)?,
                Position::Chunk(0) => parse_chunk_end(input)?,
                Position::Trailers => parse_trailer(input),
                _ => return Ok(BodyPart::Data(self.take_data())),
            };
            let Some((length, next)) = parsed else {
                return self.check_more_may_follow().map(|()| BodyPart::Incomplete);
            };
            self.unread.start += length;
            self.position = next;
        }
    }

    fn take_data(&mut self) -> Range<usize> {
        let mut length = self.unread.len();
        if let Position::Sized(rest) | Position::Chunk(rest) = &mut self.position {
            length = (*rest).min(length as u64) as usize;
            *rest -= length as u64;
        }
        self.unread.start += length;
        self.unread.start - length..self.unread.start
    }

    fn check_more_may_follow(&self) -> Result<(), ResponseError> {
        match self.unread.len() {
            _ if self.is_closed => Err(ResponseError::CutOff),
            MAX_BUFFER_BYTES => Err(ResponseError::TooLarge),
            _ => Ok(()),
        }
    }
}

/// How many bytes an element has, and what follows it. `None` if it is incomplete.
type Parsed = Result<Option<(usize, Position)>, ResponseError>;

/// The first line with its end, which may be a bare line feed, as in curl and Chromium.
fn first_line(input: &[u8]) -> Option<&[u8]> {
    Some(&input[..=input.iter().position(|byte| *byte == b'\n')?])
}

fn parse_chunk_size(input: &[u8]) -> Parsed {
    if !input[0].is_ascii_hexdigit() {
        return Err(ResponseError::Chunk);
    }
    let Some(line) = first_line(input) else { return Ok(None) };
    let before_extensions = line.split(|byte| *byte == b';').next().unwrap_or_default();
    let digits = str::from_utf8(before_extensions.trim_ascii_end()).ok();
    let size = digits.and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let next = match size.ok_or(ResponseError::Chunk)? {
        0 => Position::Trailers,
        size => Position::Chunk(size),
    };
    Ok(Some((line.len(), next)))
}

fn parse_chunk_end(input: &[u8]) -> Parsed {
    match input {
        [b'\r', b'\n', ..] => Ok(Some((2, Position::ChunkSize))),
        [b'\n', ..] => Ok(Some((1, Position::ChunkSize))),
        [b'\r'] => Ok(None),
        _ => Err(ResponseError::Chunk),
    }
}

/// Skips one line, because nothing reads trailers.
fn parse_trailer(input: &[u8]) -> Option<(usize, Position)> {
    let line = first_line(input)?;
    Some((line.len(), if matches!(line, b"\n" | b"\r\n") { END } else { Position::Trailers }))
}

/// How the body ends, and whether the connection stays open (RFC 9112, 6.3 and 9.3).
fn find_framing(
    head: &ResponseHead<'_>,
    is_http11: bool,
    kind: RequestKind,
) -> Result<(Position, bool), ResponseError> {
    let mut length = Ok(None);
    let (mut is_chunked, mut closes, mut asks_to_stay) = (None, false, false);
    for header in head.headers {
        let mut items = header.value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii);
        if header.name.eq_ignore_ascii_case("content-length") {
            items.for_each(|item| length = length.and_then(|known| merge_length(known, item)));
        } else if header.name.eq_ignore_ascii_case("transfer-encoding") {
            let last = items.rfind(|item| !item.eq_ignore_ascii_case(b"identity"));
            is_chunked = last.map(|item| item.eq_ignore_ascii_case(b"chunked")).or(is_chunked);
        } else if header.name.eq_ignore_ascii_case("connection") {
            for item in items {
                closes |= item.eq_ignore_ascii_case(b"close");
                asks_to_stay |= item.eq_ignore_ascii_case(b"keep-alive");
            }
        }
    }

    let position = match (head.status, kind, is_chunked) {
        (101, ..) | (200..300, RequestKind::Connect, _) => return Ok((END, false)),
        (204 | 304, ..) | (_, RequestKind::Head, _) => END,
        (_, _, Some(_)) if !is_http11 => return Err(ResponseError::Encoding),
        (_, _, Some(true)) => Position::ChunkSize,
        (_, _, Some(false)) => Position::UntilClose,
        (_, _, None) => length?.map_or(Position::UntilClose, Position::Sized),
    };
    Ok((position, !closes && (is_http11 || asks_to_stay)))
}

/// A length may be repeated, but not changed.
fn merge_length(known: Option<u64>, text: &[u8]) -> Result<Option<u64>, ResponseError> {
    let digits = str::from_utf8(text).ok().filter(|text| !text.starts_with('+'));
    let length = digits.and_then(|digits| digits.parse().ok());
    let length = length.filter(|length| known.is_none_or(|known| known == *length));
    length.map(Some).ok_or(ResponseError::Length)
}

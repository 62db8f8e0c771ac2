//! Splits an event stream, which arrives in chunks, into messages: consecutive JSON values,
//! server-sent events, or one long-poll response.

use super::subscription::EventStreamKind;

const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// A long-poll response may be larger, because it has all events since the previous one.
const MAX_POLL_RESPONSE_BYTES: usize = 16 << 20;

/// A complete item of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MessageOrResumePosition {
    Message(String),
    /// The stream's position so far: the `id` of server-sent events.
    Position(String),
}

/// Assembles chunks into messages.
#[derive(Debug)]
pub struct StreamSplitter {
    kind: EventStreamKind,
    buffer: String,
    /// A long-poll response was too long.
    too_long: bool,
    json: JsonValueScanner,
}

impl StreamSplitter {
    pub fn new(kind: EventStreamKind) -> StreamSplitter {
        StreamSplitter {
            kind,
            buffer: String::new(),
            too_long: false,
            json: JsonValueScanner::default(),
        }
    }

    /// Adds a chunk, and returns the messages that it completes. If a message gets too long, it is
    /// dropped, and the text after it is read as a new one.
    pub fn push_chunk(&mut self, chunk: &str) -> Vec<MessageOrResumePosition> {
        self.buffer.push_str(chunk);
        let messages = match self.kind {
            EventStreamKind::Json => self
                .json
                .take_values(&mut self.buffer)
                .into_iter()
                .map(MessageOrResumePosition::Message)
                .collect(),
            EventStreamKind::Sse => take_server_sent_events(&mut self.buffer),
            EventStreamKind::Websocket => {
                vec![MessageOrResumePosition::Message(std::mem::take(&mut self.buffer))]
            }
            EventStreamKind::Poll => Vec::new(),
        };
        let max_bytes = if self.kind == EventStreamKind::Poll {
            MAX_POLL_RESPONSE_BYTES
        } else {
            MAX_MESSAGE_BYTES
        };
        if self.buffer.len() > max_bytes {
            *self = StreamSplitter { too_long: true, ..StreamSplitter::new(self.kind) };
        }
        messages
    }

    /// Ends the response. For a long poll, returns it as the message.
    pub fn finish_response(&mut self) -> Result<Option<String>, String> {
        if self.kind == EventStreamKind::Poll && self.too_long {
            return Err(format!("a response is longer than {} MiB", MAX_POLL_RESPONSE_BYTES >> 20));
        }
        let whole = self.kind == EventStreamKind::Poll && !self.buffer.is_empty();
        Ok(whole.then(|| std::mem::take(&mut self.buffer)))
    }
}

/// The state at the end of the buffer. Between calls, the buffer may only grow.
#[derive(Debug, Default)]
struct JsonValueScanner {
    /// Bytes of the buffer that were already scanned.
    scanned_bytes: usize,
    depth: u32,
    in_string: bool,
    escaped: bool,
}

impl JsonValueScanner {
    /// Takes complete JSON objects and lists. Text between them is ignored.
    fn take_values(&mut self, buffer: &mut String) -> Vec<String> {
        let mut messages = Vec::new();
        let mut start = 0;
        for (at, byte) in buffer.bytes().enumerate().skip(self.scanned_bytes) {
            if self.in_string {
                match byte {
                    _ if self.escaped => self.escaped = false,
                    b'\\' => self.escaped = true,
                    b'"' => self.in_string = false,
                    _ => {}
                }
                continue;
            }
            match byte {
                b'"' if self.depth > 0 => self.in_string = true,
                b'{' | b'[' => {
                    if self.depth == 0 {
                        start = at;
                    }
                    self.depth += 1;
                }
                b'}' | b']' if self.depth > 0 => {
                    self.depth -= 1;
                    if self.depth == 0 {
                        messages.extend(buffer.get(start..=at).map(ToString::to_string));
                        start = at + 1;
                    }
                }
                _ if self.depth == 0 => start = at + 1,
                _ => {}
            }
        }
        // Between values, `start` may be within a character.
        while !buffer.is_char_boundary(start) {
            start += 1;
        }
        buffer.drain(..start);
        self.scanned_bytes = buffer.len();
        messages
    }
}

/// Events end with an empty line; the `data` lines are the message (HTML standard, 9.2).
fn take_server_sent_events(buffer: &mut String) -> Vec<MessageOrResumePosition> {
    let mut messages = Vec::new();
    let mut data = Vec::new();
    let mut id = None;
    // Start of the current event, and of the current line.
    let (mut start, mut line) = (0, 0);
    while let Some(length) = buffer[line..].find(['\n', '\r']) {
        let end = line + length;
        let next = match buffer.as_bytes().get(end..) {
            Some([b'\r', b'\n', ..]) => end + 2,
            // A line feed may follow in the next chunk.
            Some([b'\r']) => break,
            _ => end + 1,
        };
        let text = &buffer[line..end];
        if let Some(more) = text.strip_prefix("data:") {
            data.push(more.strip_prefix(' ').unwrap_or(more));
        }
        if let Some(more) = text.strip_prefix("id:") {
            id = Some(more.strip_prefix(' ').unwrap_or(more));
        }
        if text.is_empty() {
            if !data.is_empty() {
                messages.push(MessageOrResumePosition::Message(data.join("\n")));
                data.clear();
            }
            messages.extend(id.take().map(|id| MessageOrResumePosition::Position(id.to_string())));
            start = next;
        }
        line = next;
    }
    drop(data);
    buffer.drain(..start);
    messages
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn messages_from_chunks(kind: EventStreamKind, chunks: &[&str]) -> Vec<String> {
        let mut splitter = StreamSplitter::new(kind);
        let parts = chunks.iter().flat_map(|chunk| splitter.push_chunk(chunk)).collect::<Vec<_>>();
        let text = |part| match part {
            MessageOrResumePosition::Message(text) => text,
            MessageOrResumePosition::Position(id) => format!("at {id}"),
        };
        parts.into_iter().map(text).chain(splitter.finish_response().unwrap()).collect()
    }

    #[test]
    fn splits_json_values_with_or_without_newlines() {
        let pieces = ["{\"a\":\"}\\\"{\"}\n{\"b\":", "[1,{}]}[2]", " é, {\"c\"", ":\"é\"}"];
        let expected = ["{\"a\":\"}\\\"{\"}", "{\"b\":[1,{}]}", "[2]", "{\"c\":\"é\"}"];
        assert_eq!(messages_from_chunks(EventStreamKind::Json, &pieces), expected);
    }

    #[test]
    fn extracts_data_and_id_of_server_sent_events() {
        let pieces = [": hi\n\nid: 1\nda", "ta: a\ndata:b\n\nevent: x\r\ndata: c\r\n\r\n"];
        assert_eq!(messages_from_chunks(EventStreamKind::Sse, &pieces), ["a\nb", "at 1", "c"]);
        // An event without data still sets the position.
        assert_eq!(messages_from_chunks(EventStreamKind::Sse, &["id: 7-1\n\nid:8\n"]), ["at 7-1"]);
    }

    #[test]
    fn long_poll_response_is_one_message() {
        assert_eq!(
            messages_from_chunks(EventStreamKind::Poll, &["{\"a\":", "1}\n"]),
            ["{\"a\":1}\n"]
        );
        assert!(messages_from_chunks(EventStreamKind::Poll, &[""]).is_empty());
        // A message that is too long ends the stream with an error: otherwise its events would be
        // lost unnoticed.
        let mut splitter = StreamSplitter::new(EventStreamKind::Poll);
        splitter.push_chunk(&"a".repeat(MAX_POLL_RESPONSE_BYTES));
        splitter.push_chunk("b");
        assert!(
            splitter.buffer.is_empty()
                && splitter.finish_response().unwrap_err().contains("16 MiB")
        );
    }

    #[test]
    fn buffer_stays_bounded_for_endless_message() {
        let mut splitter = StreamSplitter::new(EventStreamKind::Json);
        splitter.push_chunk("{");
        for _ in 0..200 {
            assert!(splitter.push_chunk(&"a".repeat(10_000)).is_empty());
            assert!(splitter.buffer.len() <= MAX_MESSAGE_BYTES + 10_000);
        }
        let mut events = StreamSplitter::new(EventStreamKind::Sse);
        events.push_chunk(&"b".repeat(MAX_MESSAGE_BYTES + 1));
        assert!(events.buffer.is_empty());
    }

    proptest! {
        #[test]
        fn result_is_independent_of_chunk_boundaries(text in "[{}\\[\\]\"\\\\a\n: é]{0,60}", cut in 0_usize..60) {
            for kind in [EventStreamKind::Json, EventStreamKind::Sse, EventStreamKind::Poll] {
                let at = (0..=cut.min(text.len())).rev().find(|at| text.is_char_boundary(*at));
                let (a, b) = text.split_at(at.unwrap_or_default());
                prop_assert_eq!(messages_from_chunks(kind, &[a, b]), messages_from_chunks(kind, &[&text]));
            }
        }
    }
}

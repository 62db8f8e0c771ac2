//! Parses server-sent events.

use super::MessageOrResumePosition;

/// Events end with an empty line; the `data` lines are the message (HTML standard, 9.2).
pub(super) fn take_server_sent_events(buffer: &mut String) -> Vec<MessageOrResumePosition> {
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

//! Extracts JSON documents from mixed text: terminal output, concatenated documents, or JSON lines
//! that `jq` pretty-printed or wrapped in an array.
//!
//! Invariant: only the white space between the tokens of a document changes.

use std::io::Read;

use crate::input::ChunkSource;

const CHUNK_BYTES: usize = 64 * 1024;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum JsonScanState {
    /// Before a document, at the beginning of a line or after another document.
    #[default]
    Between,
    /// In the first words of a line of text, which may be a name before a document.
    Name,
    /// After a name and a colon.
    Colon,
    /// In a line of text.
    Text,
    /// In a document at this depth.
    Document(usize),
    /// In a string of a document.
    String(usize),
    /// After a backslash in a string.
    Escaped(usize),
}

/// Writes each JSON document on its own line, and drops everything else.
#[derive(Debug, Default)]
struct JsonDocumentExtractor {
    state: JsonScanState,
    /// Whether there was text outside of the documents.
    has_text: bool,
    documents_started: u32,
}

impl JsonDocumentExtractor {
    fn feed_bytes(&mut self, bytes: &[u8], out: &mut Vec<u8>) {
        for byte in bytes {
            let (next, is_kept) = match (self.state, byte) {
                (JsonScanState::Between, b'{') => {
                    self.documents_started += 1;
                    (JsonScanState::Document(1), true)
                }
                // The separators of a list.
                (JsonScanState::Between, b' ' | b'\t' | b'\r' | b'\n' | b'[' | b',' | b']') => {
                    (JsonScanState::Between, false)
                }
                // `result: {…}`
                (JsonScanState::Colon, b'{') => {
                    self.documents_started += 1;
                    (JsonScanState::Document(1), true)
                }
                (JsonScanState::Colon, b' ' | b'\t') | (JsonScanState::Name, b':') => {
                    (JsonScanState::Colon, false)
                }
                (JsonScanState::Name, b' ' | b'.' | b'/') => (JsonScanState::Name, false),
                (
                    JsonScanState::Between | JsonScanState::Name,
                    b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_',
                ) => {
                    self.has_text = true;
                    (JsonScanState::Name, false)
                }
                (JsonScanState::Text | JsonScanState::Name | JsonScanState::Colon, b'\n') => {
                    (JsonScanState::Between, false)
                }
                (JsonScanState::Between | JsonScanState::Name | JsonScanState::Colon, _) => {
                    self.has_text = true;
                    (JsonScanState::Text, false)
                }
                (JsonScanState::Text, _) => (JsonScanState::Text, false),
                (JsonScanState::Document(depth), b' ' | b'\t' | b'\r' | b'\n') => {
                    (JsonScanState::Document(depth), false)
                }
                (JsonScanState::Document(depth), b'"') => (JsonScanState::String(depth), true),
                (JsonScanState::Document(depth), b'{' | b'[') => {
                    (JsonScanState::Document(depth + 1), true)
                }
                (JsonScanState::Document(1), b'}' | b']') => (JsonScanState::Between, true),
                (JsonScanState::Document(depth), b'}' | b']') => {
                    (JsonScanState::Document(depth - 1), true)
                }
                (JsonScanState::String(depth), b'"') => (JsonScanState::Document(depth), true),
                (JsonScanState::String(depth), b'\\') => (JsonScanState::Escaped(depth), true),
                // A JSON string cannot contain a line break, so this was plain text.
                (JsonScanState::String(_) | JsonScanState::Escaped(_), b'\n') => {
                    (JsonScanState::Between, false)
                }
                (JsonScanState::Escaped(depth), _) => (JsonScanState::String(depth), true),
                (at, _) => (at, true),
            };
            if is_kept {
                out.push(*byte);
            }
            if next == JsonScanState::Between
                && matches!(
                    self.state,
                    JsonScanState::Document(_)
                        | JsonScanState::String(_)
                        | JsonScanState::Escaped(_)
                )
            {
                out.push(b'\n');
            }
            self.state = next;
        }
    }
}

/// Whether the start of a file has more than one JSON document, or a document and other text.
pub(crate) fn needs_json_extraction(head: &[u8]) -> bool {
    let mut splitter = JsonDocumentExtractor::default();
    splitter.feed_bytes(head, &mut Vec::new());
    splitter.documents_started > 1 || (splitter.documents_started == 1 && splitter.has_text)
}

/// Yields the JSON documents of a text, one per line.
pub(crate) struct JsonLinesExtractingReader<R> {
    inner: R,
    splitter: JsonDocumentExtractor,
    buffer: Vec<u8>,
}

impl<R: Read> JsonLinesExtractingReader<R> {
    pub(crate) fn new(inner: R) -> JsonLinesExtractingReader<R> {
        JsonLinesExtractingReader {
            inner,
            splitter: JsonDocumentExtractor::default(),
            buffer: vec![0; CHUNK_BYTES],
        }
    }
}

impl<R: Read> ChunkSource for JsonLinesExtractingReader<R> {
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        let read = self.inner.read(&mut self.buffer)?;
        self.splitter.feed_bytes(self.buffer.get(..read).unwrap_or_default(), out);
        Ok(read > 0)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::input::ChunkReader;

    fn extract_json_lines(text: &str) -> String {
        let mut all = String::new();
        ChunkReader::new(JsonLinesExtractingReader::new(text.as_bytes()))
            .read_to_string(&mut all)
            .unwrap();
        all
    }

    #[test]
    fn documents_are_found_between_text() {
        for (text, expected) in [
            ("{\"a\": [1,\n 2]}\n{\"b\": 3}", "{\"a\":[1,2]}\n{\"b\":3}\n"),
            (
                "[2026-11-27 10:00] INFO start\n{\"a\": \"x } \\\" y\"}\ndone\n",
                "{\"a\":\"x } \\\" y\"}\n",
            ),
            ("[\n  {\"a\": 1},\n  {\"b\": {}}\n]\n", "{\"a\":1}\n{\"b\":{}}\n"),
            ("no document {here}\n", ""),
            ("start: now\nrun 1.2: {\"a\": 1}\nend:\t{\n \"b\": 2}\n", "{\"a\":1}\n{\"b\":2}\n"),
        ] {
            assert_eq!(extract_json_lines(text), expected);
        }
        assert!(
            needs_json_extraction(b"{}{}")
                && needs_json_extraction(b"a\n{\"b\": 1")
                && needs_json_extraction(b"{}\n$ ")
        );
        assert!(
            !needs_json_extraction(b" {\"a\": [{}, {}]}\n")
                && !needs_json_extraction(b"a,b\n1,2\n")
        );
    }

    proptest! {
        #[test]
        fn documents_keep_their_content(texts in proptest::collection::vec(".{0,20}", 1..5)) {
            let expected: Vec<_> = texts.iter().map(|text| serde_json::json!({ text: [text] })).collect();
            let spread: Vec<_> = expected.iter().map(|d| format!("text\n{d:#}\n")).collect();
            let found: Vec<serde_json::Value> =
                extract_json_lines(&spread.concat()).lines().map(|line| serde_json::from_str(line).unwrap()).collect();
            prop_assert_eq!(found, expected);
        }

        #[test]
        fn output_size_is_bounded_for_any_text(text in "[\\[\\]{}\",\\\\ a\n]{0,60}") {
            // Besides the text itself, there is at most one line break per byte.
            prop_assert!(extract_json_lines(&text).len() <= 2 * text.len());
        }
    }
}

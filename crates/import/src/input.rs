//! The streamed, line-numbered text that importers read. Only what an importer requests is held in
//! memory.
//!
//! Invariant: the length of a line, and of a text that is read as a whole, is limited. Exceeding
//! the limit is an error.

use std::io::{BufRead, BufReader, Cursor, Read};

use crate::error::ImportError;
use crate::overrides::ImportOverrides;

/// Size of the start of a file that importers may inspect to detect its format.
pub const HEAD_BYTES: usize = 64 * 1024;
pub const MAX_LINE_BYTES: usize = 16 * 1024 * 1024;
/// Maximum size of a text that is read as a whole.
pub const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;

/// The text of one file.
pub struct ImportInput<'a> {
    name: String,
    overrides: ImportOverrides,
    head: Vec<u8>,
    inner: BufReader<Box<dyn Read + 'a>>,
    line_number: u64,
    buffer: Vec<u8>,
    line_terminated: bool,
}

impl std::fmt::Debug for ImportInput<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportInput").field("name", &self.name).finish_non_exhaustive()
    }
}

impl<'a> ImportInput<'a> {
    /// Reads the beginning, and skips a byte order mark.
    pub fn new(name: &str, mut reader: impl Read + 'a) -> Result<ImportInput<'a>, ImportError> {
        let mut head = Vec::new();
        reader
            .by_ref()
            .take(HEAD_BYTES as u64)
            .read_to_end(&mut head)
            .map_err(|e| convert_io_error(&e))?;
        if head.starts_with(b"\xef\xbb\xbf") {
            head.drain(..3);
        }
        let all: Box<dyn Read + 'a> = Box::new(Cursor::new(head.clone()).chain(reader));
        Ok(ImportInput {
            name: name.to_string(),
            overrides: ImportOverrides::default(),
            head,
            inner: BufReader::with_capacity(HEAD_BYTES, all),
            line_number: 0,
            buffer: Vec::new(),
            line_terminated: true,
        })
    }

    /// Sets the user's choices for what is ambiguous in the file.
    pub(crate) fn with_overrides(self, overrides: &ImportOverrides) -> ImportInput<'a> {
        ImportInput { overrides: overrides.clone(), ..self }
    }

    /// The user's choices for what is ambiguous in the file.
    pub(crate) fn overrides(&self) -> &ImportOverrides {
        &self.overrides
    }

    /// The file's name, for messages.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The start of the file, up to [`HEAD_BYTES`].
    pub fn head(&self) -> &[u8] {
        &self.head
    }

    /// Number of the line that was read last, from 1.
    pub fn line_number(&self) -> u64 {
        self.line_number
    }

    /// The next line without its terminator, or `None` at the end of the file. Invalid UTF-8 is
    /// replaced.
    ///
    /// # Errors
    /// The line is longer than [`MAX_LINE_BYTES`], or reading fails.
    pub fn next_line(&mut self) -> Result<Option<std::borrow::Cow<'_, str>>, ImportError> {
        self.buffer.clear();
        let mut limited = (&mut self.inner).take(MAX_LINE_BYTES as u64 + 1);
        let read = limited.read_until(b'\n', &mut self.buffer).map_err(|e| convert_io_error(&e))?;
        if read == 0 {
            return Ok(None);
        }
        self.line_number += 1;
        if read > MAX_LINE_BYTES {
            let reason = format!(
                "line {} has more than {} MB",
                self.line_number,
                MAX_LINE_BYTES / 1024 / 1024
            );
            return Err(ImportError::TooLarge(reason));
        }
        self.line_terminated = self.buffer.ends_with(b"\n");
        while self.buffer.last().is_some_and(|b| matches!(b, b'\n' | b'\r')) {
            self.buffer.pop();
        }
        Ok(Some(String::from_utf8_lossy(&self.buffer)))
    }

    pub fn read_remaining_text(&mut self) -> Result<String, ImportError> {
        let bytes = self.read_remaining_bytes()?;
        Ok(match String::from_utf8(bytes) {
            Ok(text) => text,
            Err(error) => String::from_utf8_lossy(error.as_bytes()).into_owned(),
        })
    }

    pub fn read_remaining_bytes(&mut self) -> Result<Vec<u8>, ImportError> {
        let mut all = Vec::new();
        (&mut self.inner)
            .take(MAX_TEXT_BYTES + 1)
            .read_to_end(&mut all)
            .map_err(|e| convert_io_error(&e))?;
        if all.len() as u64 > MAX_TEXT_BYTES {
            let reason =
                format!("more than {} MB that must be read at once", MAX_TEXT_BYTES / 1024 / 1024);
            return Err(ImportError::TooLarge(reason));
        }
        Ok(all)
    }

    /// The underlying reader, for streaming parsers such as the CSV reader.
    pub fn reader_mut(&mut self) -> &mut (impl BufRead + use<'a>) {
        &mut self.inner
    }

    /// The rest of the file, as a reader that can be wrapped in another.
    pub(crate) fn into_reader(self) -> BufReader<Box<dyn Read + 'a>> {
        self.inner
    }

    /// Whether the last line ended with a line break. If not, the file may be cut off in it.
    pub fn is_line_terminated(&self) -> bool {
        self.line_terminated
    }
}

/// Produces a byte stream chunk by chunk.
pub(crate) trait ChunkSource {
    /// Appends the next chunk, which may be empty. Returns `false` at the end of the stream.
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool>;
}

/// Adapts a [`ChunkSource`] to [`Read`].
#[derive(Debug)]
pub(crate) struct ChunkReader<S> {
    source: S,
    ready: Cursor<Vec<u8>>,
}

impl<S: ChunkSource> ChunkReader<S> {
    pub(crate) fn new(source: S) -> ChunkReader<S> {
        ChunkReader { source, ready: Cursor::default() }
    }
}

impl<S: ChunkSource> Read for ChunkReader<S> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        loop {
            let read = self.ready.read(out)?;
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            self.ready.set_position(0);
            self.ready.get_mut().clear();
            if !self.source.next_chunk(self.ready.get_mut())? {
                return Ok(0);
            }
        }
    }
}

/// Converts an I/O error. [`cancellation_error`] becomes [`ImportError::Cancelled`].
pub fn convert_io_error(error: &std::io::Error) -> ImportError {
    if error.kind() == std::io::ErrorKind::Interrupted || error.to_string() == CANCELLED_MESSAGE {
        return ImportError::Cancelled;
    }
    let text = error.to_string();
    if error.kind() == std::io::ErrorKind::UnexpectedEof || text.contains("incomplete deflate") {
        return ImportError::Read("it is cut off. Copy or download it again".into());
    }
    ImportError::Read(crate::error::truncate_to_line(&text))
}

const CANCELLED_MESSAGE: &str = "cancelled by the user";

/// The error that a reader returns when the user has cancelled.
pub fn cancellation_error() -> std::io::Error {
    std::io::Error::other(CANCELLED_MESSAGE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_lines_and_strips_terminators() {
        let mut input = ImportInput::new("a", &b"\xef\xbb\xbfone\r\ntwo\n\nlast"[..]).unwrap();
        assert_eq!(input.head(), b"one\r\ntwo\n\nlast");
        let mut lines = Vec::new();
        while let Some(line) = input.next_line().unwrap() {
            lines.push(line.into_owned());
        }
        assert_eq!(lines, ["one", "two", "", "last"]);
        assert_eq!(input.line_number(), 4);
    }

    #[test]
    fn rejects_endless_line() {
        let mut input = ImportInput::new("a", std::io::repeat(b'x')).unwrap();
        assert!(matches!(input.next_line(), Err(ImportError::TooLarge(_))));
    }
}

//! The streamed, line-numbered text that importers read. Only what an importer requests is held in
//! memory.
//!
//! Invariant: the length of a line, and of a text that is read as a whole, is limited. Exceeding
//! the limit is an error.

use std::cell::Cell;
use std::io::{BufRead, BufReader, Cursor, Read};
use std::rc::Rc;

use fwit_plan::text_encoding::UTF8_BOM;

use crate::error::{ImportError, convert_io_error};
use crate::overrides::ImportOverrides;

/// Size of the start of a file that importers may inspect to detect its format.
pub(crate) const HEAD_BYTES: usize = 64 * 1024;
pub(crate) const MAX_LINE_BYTES: usize = 16 * 1024 * 1024;
/// Maximum size of a text that is read as a whole.
pub(crate) const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;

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
    pub(crate) fn new(
        name: &str,
        mut reader: impl Read + 'a,
    ) -> Result<ImportInput<'a>, ImportError> {
        let mut head = Vec::new();
        reader
            .by_ref()
            .take(HEAD_BYTES as u64)
            .read_to_end(&mut head)
            .map_err(|e| convert_io_error(&e))?;
        if head.starts_with(UTF8_BOM) {
            head.drain(..UTF8_BOM.len());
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
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The start of the file, up to [`HEAD_BYTES`].
    pub(crate) fn head(&self) -> &[u8] {
        &self.head
    }

    /// Number of the line that was read last, from 1.
    pub(crate) fn line_number(&self) -> u64 {
        self.line_number
    }

    /// The next line without its terminator, or `None` at the end of the file. Invalid UTF-8 is
    /// replaced.
    ///
    /// # Errors
    /// The line is longer than [`MAX_LINE_BYTES`], or reading fails.
    pub(crate) fn next_line(&mut self) -> Result<Option<std::borrow::Cow<'_, str>>, ImportError> {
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

    pub(crate) fn read_remaining_text(&mut self) -> Result<String, ImportError> {
        let bytes = self.read_remaining_bytes()?;
        Ok(match String::from_utf8(bytes) {
            Ok(text) => text,
            Err(error) => String::from_utf8_lossy(error.as_bytes()).into_owned(),
        })
    }

    pub(crate) fn read_remaining_bytes(&mut self) -> Result<Vec<u8>, ImportError> {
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
    pub(crate) fn reader_mut(&mut self) -> &mut (impl BufRead + use<'a>) {
        &mut self.inner
    }

    /// The rest of the file, as a reader that can be wrapped in another.
    pub(crate) fn into_reader(self) -> BufReader<Box<dyn Read + 'a>> {
        self.inner
    }

    /// Whether the last line ended with a line break. If not, the file may be cut off in it.
    pub(crate) fn is_line_terminated(&self) -> bool {
        self.line_terminated
    }
}

/// Maximum size of one record (a CSV row, an XML event) that a streaming parser may read.
const MAX_RECORD_BYTES: usize = MAX_RECORD_MB * 1024 * 1024;
const MAX_RECORD_MB: usize = 16;

/// Limits how many bytes a streaming parser may read for one record.
#[derive(Debug)]
pub(crate) struct RecordLimitedReader<R> {
    inner: R,
    remaining: Rc<Cell<usize>>,
}

/// The number of bytes that a [`RecordLimitedReader`] may still read for the current record.
#[derive(Clone, Debug)]
pub(crate) struct RecordBudgetHandle(Rc<Cell<usize>>);

impl RecordBudgetHandle {
    /// Resets the budget for the next record.
    pub fn reset(&self) {
        self.0.set(MAX_RECORD_BYTES);
    }
}

impl<R: BufRead> RecordLimitedReader<R> {
    /// Returns the reader and a handle to its budget.
    pub fn new(inner: R) -> (RecordLimitedReader<R>, RecordBudgetHandle) {
        let remaining = Rc::new(Cell::new(MAX_RECORD_BYTES));
        (
            RecordLimitedReader { inner, remaining: Rc::clone(&remaining) },
            RecordBudgetHandle(remaining),
        )
    }
}

impl<R: BufRead> Read for RecordLimitedReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let available = self.fill_buf()?;
        let n = available.len().min(out.len());
        if let (Some(to), Some(from)) = (out.get_mut(..n), available.get(..n)) {
            to.copy_from_slice(from);
        }
        self.consume(n);
        Ok(n)
    }
}

impl<R: BufRead> BufRead for RecordLimitedReader<R> {
    fn fill_buf(&mut self) -> std::io::Result<&[u8]> {
        if self.remaining.get() == 0 {
            return Err(std::io::Error::other(too_long_message()));
        }
        self.inner.fill_buf()
    }

    fn consume(&mut self, n: usize) {
        self.remaining.set(self.remaining.get().saturating_sub(n));
        self.inner.consume(n);
    }
}

fn too_long_message() -> String {
    format!("one piece of it has more than {MAX_RECORD_MB} MB")
}

/// Whether reading stopped because a record exceeded the limit. Compares the message, which
/// survives if a parser wraps the error in its own type.
pub(crate) fn is_record_too_long(error: &std::io::Error) -> bool {
    error.to_string() == too_long_message()
}

/// The error for a record above [`MAX_RECORD_BYTES`]. Reading cannot continue after it, and a
/// result from the part before it would be misleading.
pub(crate) fn record_too_long_error(record: &str) -> ImportError {
    ImportError::TooLarge(format!(
        "{record} has more than {MAX_RECORD_MB} MB. Shorten or remove it, or close its quotation marks"
    ))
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

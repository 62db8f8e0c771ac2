//! The streamed, line-numbered text that importers read. Only what an importer requests is held in
//! memory.
//!
//! Invariant: the length of a line, and of a text that is read as a whole, is limited. Exceeding
//! the limit is an error.

use std::io::{BufRead, BufReader, Cursor, Read};

use crate::error::ImportError;
use crate::overrides::ImportOverrides;
use crate::read_error::convert_io_error;

/// Size of the start of a file that importers may inspect to detect its format.
pub const HEAD_BYTES: usize = 64 * 1024;
pub const MAX_LINE_BYTES: usize = 16 * 1024 * 1024;
/// Maximum size of a text that is read as a whole.
pub const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;

const UTF8_BOM: &[u8] = b"\xef\xbb\xbf";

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

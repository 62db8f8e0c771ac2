//! Streams the rows of large CSV files, and counts skipped lines. It is independent of any tool's
//! columns.
//!
//! Invariant: a row, or a record that another parser reads, has at most [`MAX_RECORD_BYTES`] bytes.

use std::borrow::Cow;
use std::cell::Cell;
use std::io::{BufRead, Read};
use std::rc::Rc;

use crate::draft::RunDraft;
use crate::error::ImportError;

/// Maximum size of one record (a CSV row, an XML event) that a streaming parser may read.
pub const MAX_RECORD_BYTES: usize = 16 * 1024 * 1024;
const RECORD_TOO_LONG_MESSAGE: &str = "one piece of it has more than 16 MB";

/// Limits how many bytes a streaming parser may read for one record.
#[derive(Debug)]
pub struct RecordLimitedReader<R> {
    inner: R,
    remaining: Rc<Cell<usize>>,
}

/// The number of bytes that a [`RecordLimitedReader`] may still read for the current record.
#[derive(Clone, Debug)]
pub struct RecordBudgetHandle(Rc<Cell<usize>>);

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
            return Err(std::io::Error::other(RECORD_TOO_LONG_MESSAGE));
        }
        self.inner.fill_buf()
    }

    fn consume(&mut self, n: usize) {
        self.remaining.set(self.remaining.get().saturating_sub(n));
        self.inner.consume(n);
    }
}

/// Whether reading stopped because a record exceeded the limit.
pub fn is_record_too_long(error: &std::io::Error) -> bool {
    error.to_string() == RECORD_TOO_LONG_MESSAGE
}

/// The error for a record above [`MAX_RECORD_BYTES`]. Reading cannot continue after it, and a
/// result from the part before it would be misleading.
pub fn record_too_long_error(record: &str) -> ImportError {
    let limit = MAX_RECORD_BYTES / 1024 / 1024;
    ImportError::TooLarge(format!(
        "{record} has more than {limit} MB. Shorten or remove it, or close its quotation marks"
    ))
}

/// Reads a CSV file row by row, with one row in memory.
#[derive(Debug)]
pub struct CsvRowReader<R: BufRead> {
    csv: csv::Reader<RecordLimitedReader<R>>,
    budget: RecordBudgetHandle,
    row: csv::ByteRecord,
}

impl<R: BufRead> CsvRowReader<R> {
    /// `delimiter` separates the columns.
    pub fn new(reader: R, delimiter: u8) -> CsvRowReader<R> {
        let (reader, budget) = RecordLimitedReader::new(reader);
        let csv = csv::ReaderBuilder::new()
            .flexible(true)
            .has_headers(false)
            .delimiter(delimiter)
            .from_reader(reader);
        CsvRowReader { csv, budget, row: csv::ByteRecord::new() }
    }

    /// Goes to the next row. Returns `false` at the end.
    pub fn advance_row(&mut self) -> Result<bool, ImportError> {
        self.budget.reset();
        let line = self.csv.position().line();
        match self.csv.read_byte_record(&mut self.row) {
            Ok(more) => Ok(more),
            Err(error) => match error.into_kind() {
                csv::ErrorKind::Io(io) if is_record_too_long(&io) => {
                    Err(record_too_long_error(&format!("the row in line {line}")))
                }
                csv::ErrorKind::Io(io) => Err(crate::input::convert_io_error(&io)),
                other => {
                    Err(ImportError::Read(crate::error::truncate_to_line(&format!("{other:?}"))))
                }
            },
        }
    }

    pub fn column_count(&self) -> usize {
        self.row.len()
    }

    /// The line in which this row begins.
    pub fn line_number(&self) -> u64 {
        self.row.position().map_or(0, csv::Position::line)
    }

    /// A column's text, empty if there is none. Invalid UTF-8 is replaced.
    pub fn cell_text(&self, column: Option<usize>) -> Cow<'_, str> {
        let bytes = column.and_then(|at| self.row.get(at)).unwrap_or_default();
        match String::from_utf8_lossy(bytes) {
            Cow::Borrowed(text) => Cow::Borrowed(text.trim()),
            Cow::Owned(text) => Cow::Owned(text.trim().to_string()),
        }
    }

    /// The texts of all columns of this row.
    pub fn all_cells(&self) -> Vec<String> {
        (0..self.column_count()).map(|at| self.cell_text(Some(at)).into_owned()).collect()
    }
}

/// Counts the lines of a file that were skipped for one reason.
#[derive(Clone, Debug, Default)]
pub struct SkippedLineCounter {
    first: u64,
    last: u64,
    count: u64,
}

impl SkippedLineCounter {
    pub fn record_skipped_line(&mut self, line: u64) {
        if self.count == 0 {
            self.first = line;
        }
        self.last = line;
        self.count += 1;
    }

    /// Returns `true` if the only skipped line is the file's last line. The file is then truncated,
    /// and the line no longer counts as skipped.
    pub fn take_truncated_last_line(&mut self, last_line: u64) -> bool {
        let cut = self.count == 1 && self.last == last_line;
        self.count -= u64::from(cut);
        cut
    }

    /// Adds a warning if any lines were skipped. `subject` is, for example, `Rows without a time`;
    /// `unit` is `line` or `sample`.
    pub fn add_warning(&self, draft: &mut RunDraft, subject: &str, unit: &str) {
        if self.count > 0 {
            let SkippedLineCounter { first, count, .. } = self;
            draft.warn_of_loss(format!(
                "{subject} were left out: {count}, the first in {unit} {first}."
            ));
        }
    }
}

/// Truncates a text that may be used as a name, to bound memory.
pub fn truncate_name(text: &str) -> &str {
    const MAX_CHARS: usize = 2_000;
    text.char_indices().nth(MAX_CHARS).and_then(|(end, _)| text.get(..end)).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlong_row_is_an_error_that_names_its_line() {
        let endless = std::io::BufReader::new((&b"a,b\n1,\""[..]).chain(std::io::repeat(b'x')));
        let mut rows = CsvRowReader::new(endless, b',');
        assert!(rows.advance_row().unwrap());
        assert_eq!(rows.all_cells(), ["a", "b"]);
        let error = rows.advance_row().unwrap_err().to_string();
        assert!(error.contains("the row in line 2 has more than 16 MB"), "{error}");
    }

    #[test]
    fn a_quoted_column_may_span_lines() {
        let mut rows = CsvRowReader::new(&b"1;\"two\nlines\"\n3; four "[..], b';');
        assert!(rows.advance_row().unwrap());
        assert_eq!((rows.line_number(), &*rows.cell_text(Some(1))), (1, "two\nlines"));
        assert!(rows.advance_row().unwrap());
        assert_eq!(
            (rows.line_number(), &*rows.cell_text(Some(1)), &*rows.cell_text(Some(9))),
            (3, "four", "")
        );
        assert!(!rows.advance_row().unwrap());
    }
}

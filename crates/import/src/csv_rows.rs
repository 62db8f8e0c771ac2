//! Streams the rows of large CSV files. It is independent of any tool's columns.
//!
//! Invariant: a row has at most [`crate::input::MAX_RECORD_BYTES`] bytes.

use std::borrow::Cow;
use std::io::BufRead;

use crate::error::{ImportError, convert_io_error};
use crate::input::{
    RecordBudgetHandle, RecordLimitedReader, is_record_too_long, record_too_long_error,
};
use crate::quotation::quote_line;

/// Reads a CSV file row by row, with one row in memory.
#[derive(Debug)]
pub(crate) struct CsvRowReader<R: BufRead> {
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
                csv::ErrorKind::Io(io) => Err(convert_io_error(&io)),
                other => Err(ImportError::Read(quote_line(&format!("{other:?}")))),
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

/// Converts an error of the CSV parser, keeping its line number.
pub(crate) fn csv_error(format: &str, error: &csv::Error) -> ImportError {
    if let csv::ErrorKind::Io(io) = error.kind() {
        if is_record_too_long(io) {
            return record_too_long_error("a row");
        }
        return convert_io_error(io);
    }
    let line = error.position().map_or(1, csv::Position::line);
    ImportError::malformed_at_line(format, line, error.to_string())
}

/// Switzerland uses an apostrophe.
pub(crate) const THOUSANDS_SEPARATORS: [char; 7] = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\'', '’'];

/// Removes the thousands separators from an integer (`1.200`, `12'345`). Returns `None` for any
/// other text.
pub(crate) fn strip_thousands_separators(text: &str) -> Option<String> {
    let separator =
        text.chars().find(|c| !c.is_ascii_digit()).filter(|c| THOUSANDS_SEPARATORS.contains(c))?;
    let mut groups = text.split(separator);
    let first = groups.next()?;
    let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
    let valid = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && digits(first)
        && groups.all(|group| group.len() == 3 && digits(group));
    valid.then(|| text.replace(separator, ""))
}

/// Compares column names, ignoring case, spaces and punctuation.
pub(crate) fn is_same_column_name(a: &str, b: &str) -> bool {
    fn lowercase_alphanumerics(name: &str) -> impl Iterator<Item = char> {
        name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    lowercase_alphanumerics(a).eq(lowercase_alphanumerics(b))
}

#[cfg(test)]
mod tests {
    use std::io::Read;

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

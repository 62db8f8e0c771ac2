//! Limits the size of one record for streaming parsers, which would otherwise buffer it whole.

use std::cell::Cell;
use std::io::{BufRead, Read};
use std::rc::Rc;

use crate::error::ImportError;

/// Maximum size of one record (a CSV row, an XML event) that a streaming parser may read.
pub const MAX_RECORD_BYTES: usize = MAX_RECORD_MB * 1024 * 1024;
const MAX_RECORD_MB: usize = 16;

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
pub fn is_record_too_long(error: &std::io::Error) -> bool {
    error.to_string() == too_long_message()
}

/// The error for a record above [`MAX_RECORD_BYTES`]. Reading cannot continue after it, and a
/// result from the part before it would be misleading.
pub fn record_too_long_error(record: &str) -> ImportError {
    ImportError::TooLarge(format!(
        "{record} has more than {MAX_RECORD_MB} MB. Shorten or remove it, or close its quotation marks"
    ))
}

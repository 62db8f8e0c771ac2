//! Rewrites a re-saved table while it is read.

use std::borrow::Cow;
use std::io::BufRead;

use super::cells::NumberFormat;
use super::columns::{ColumnKind, ColumnKinds};
use super::{CsvStyle, csv_reader};
use crate::chunk_reader::{ChunkReader, ChunkSource};
use crate::record_limit::{RecordBudgetHandle, RecordLimitedReader};

impl CsvStyle {
    /// Wraps a reader so that it yields the table in the tool's own format, starting with the
    /// header.
    pub(crate) fn normalizing_reader<R: BufRead>(&self, from: R) -> ChunkReader<CsvNormalizer<R>> {
        let (from, budget) = RecordLimitedReader::new(from);
        ChunkReader::new(CsvNormalizer {
            rows: csv_reader(from, self.delimiter),
            budget,
            style: self.clone(),
            columns: None,
            row: csv::StringRecord::new(),
        })
    }
}

/// Converts a table, row by row, to the format that its tool writes.
pub(crate) struct CsvNormalizer<R: BufRead> {
    rows: csv::Reader<RecordLimitedReader<R>>,
    budget: RecordBudgetHandle,
    style: CsvStyle,
    /// `None` until the header is read.
    columns: Option<ColumnKinds>,
    row: csv::StringRecord,
}

impl<R: BufRead> ChunkSource for CsvNormalizer<R> {
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        self.budget.reset();
        let more =
            self.rows.read_record(&mut self.row).map_err(|error| match error.into_kind() {
                csv::ErrorKind::Io(error) => error,
                other => std::io::Error::other(format!("{other:?}")),
            })?;
        if !more {
            return Ok(false);
        }
        if self.row.iter().all(|cell| cell.trim().is_empty()) {
            return Ok(true);
        }
        let is_header = self.columns.is_none();
        let columns = self.columns.get_or_insert_with(|| ColumnKinds::from_header(&self.row));
        let numbers = &self.style.number_format;
        let cells = self.row.iter().enumerate().map(|(index, cell)| {
            let kind = if is_header { ColumnKind::Other } else { columns.kind_at(index) };
            normalize_by_kind(numbers, kind, cell)
        });
        let mut writer = csv::Writer::from_writer(out);
        let written = writer.write_record(cells.map(|cell| cell.into_owned()));
        written.and_then(|()| writer.flush().map_err(Into::into)).map_err(std::io::Error::other)?;
        Ok(true)
    }
}

fn normalize_by_kind<'c>(numbers: &NumberFormat, kind: ColumnKind, cell: &'c str) -> Cow<'c, str> {
    match kind {
        ColumnKind::Text => Cow::Borrowed(cell),
        ColumnKind::Integer => numbers.normalize_integer_cell(cell),
        // Also `99,9%` in a header.
        ColumnKind::Other => match cell.trim().strip_suffix('%') {
            Some(number) => Cow::Owned(format!("{}%", numbers.normalize_cell(number))),
            None => numbers.normalize_cell(cell),
        },
    }
}

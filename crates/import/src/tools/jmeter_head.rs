//! The first rows of a JMeter file, from which its properties are inferred.

use super::jmeter_columns::{default_columns, parse_header_row};
use super::jmeter_sample::JtlSample;
use crate::csv_rows::CsvRowReader;

/// A sample at the beginning of the file.
pub(super) struct FileHeadSample {
    pub(super) thread: String,
    pub(super) label: String,
    /// `timeStamp`, µs; `None` if it is not exact.
    pub(super) at_us: Option<i64>,
    pub(super) took_us: i64,
    /// Pauses within it, which `took_us` does not include.
    pub(super) idle_us: i64,
    pub(super) is_transaction: bool,
    /// Number of samples of a transaction; 0 if unknown.
    pub(super) samples: usize,
}

pub(super) struct HeadRows {
    pub rows: Vec<JtlSample>,
    /// The size of each row's response; 0 if unknown.
    pub response_bytes: Vec<u64>,
}

pub(super) fn read_head_rows(head: &[u8]) -> HeadRows {
    let mut rows = CsvRowReader::new(head, b',');
    let mut names = None;
    let mut head_rows = Vec::new();
    let mut bytes = Vec::new();
    // The last row may be cut off.
    while rows.advance_row().unwrap_or(false) {
        if let Some(header) = parse_header_row(&rows) {
            names = Some(header);
        } else {
            let mut row = JtlSample::default();
            let names = names.get_or_insert_with(|| default_columns(rows.column_count()));
            row.fill_from_csv_row(names, &rows);
            head_rows.push(row);
            let at = names.iter().position(|name| name == "bytes");
            bytes.push(rows.cell_text(at).parse().unwrap_or_default());
        }
    }
    HeadRows { rows: head_rows, response_bytes: bytes }
}

//! Reads a CSV data file as spreadsheets save it: with any common delimiter, a title above the
//! header, and empty rows.

use std::cmp::Reverse;
use std::io::Read;

use csv::{Reader, ReaderBuilder, StringRecord};

use super::table::DataTable;

const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// The delimiter of a file with one column, in which commas are text.
const NO_DELIMITER: u8 = 0x1f;
/// A row with one of these cells is a header, even if it has none of the used columns.
const COMMON_COLUMN_NAMES: [&str; 5] = ["id", "name", "email", "username", "token"];
const MAX_HEADER_BYTES: usize = 2 * 1024 * 1024;
const MAX_ROWS_BEFORE_HEADER: usize = 12;
/// A row that is appended to the file. If a quote is not closed, it becomes a part of that cell.
const END_ROW: &str = "\n\u{1}";

/// The header row, and how it was read.
struct Header {
    delimiter: u8,
    /// Number of rows up to and including it.
    row_count: usize,
    names: StringRecord,
}

impl Header {
    /// For each column of the table, its position in the file's rows.
    fn column_positions(&self, table: &DataTable) -> Result<Vec<usize>, String> {
        let used = table.columns.iter().map(|column| column.name.as_str());
        let has_header =
            used.chain(COMMON_COLUMN_NAMES).any(|name| find_column(&self.names, name).is_some());

        let mut positions = Vec::new();
        for column in &table.columns {
            match find_column(&self.names, &column.name) {
                Some(position) => positions.push(position),
                None => return Err(column.missing_message("", has_header, self.names.iter())),
            }
        }
        Ok(positions)
    }
}

/// Finds the line in which each row begins. A row may span several lines.
struct LineCounter<'a> {
    text: &'a [u8],
    /// The line at the offset `counted_bytes`, from 1.
    line: u64,
    counted_bytes: usize,
}

impl LineCounter<'_> {
    /// Must be called for the rows in their order.
    fn first_line_of(&mut self, row: &StringRecord) -> u64 {
        // The reader's position is before the line breaks that precede a row.
        let position = row.position().map_or(0, |position| position.byte() as usize);
        let breaks = self.text.iter().skip(position).take_while(|byte| b"\r\n".contains(byte));
        let start = position + breaks.count();

        let skipped = self.text.get(self.counted_bytes..start).unwrap_or_default();
        self.line += skipped.iter().filter(|byte| **byte == b'\n').count() as u64;
        self.counted_bytes = start;
        self.line
    }
}

pub(super) fn read_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
    let header = find_header(&text[..text.floor_char_boundary(MAX_HEADER_BYTES)], table);
    let positions = header.column_positions(table)?;

    let delimiter = if header.names.len() == 1 { NO_DELIMITER } else { header.delimiter };
    let mut reader = open_reader(text, delimiter);
    let mut lines = LineCounter { text: text.as_bytes(), line: 1, counted_bytes: 0 };
    let mut row = StringRecord::new();
    let mut rows_read = 0;
    while reader.read_record(&mut row).map_err(|error| format!("is not valid CSV: {error}"))? {
        rows_read += 1;
        let line = lines.first_line_of(&row);
        if row.as_slice().ends_with(END_ROW) {
            return Err(format!(
                "has a quote that is not closed, in the row that begins in line {line}"
            ));
        }
        let is_empty = row.as_slice().trim().is_empty() || row.as_slice() == END_ROW.trim_start();
        if rows_read <= header.row_count || is_empty {
            continue;
        }
        if row.iter().skip(header.names.len()).any(|cell| !cell.trim().is_empty()) {
            return Err(format!(
                "has more cells than columns in line {line}: put text that contains the delimiter in quotes"
            ));
        }
        push_row(&row, &positions, line, table)?;
    }
    Ok(())
}

fn push_row(
    row: &StringRecord,
    positions: &[usize],
    line: u64,
    table: &mut DataTable,
) -> Result<(), String> {
    for (index, position) in positions.iter().enumerate() {
        let Some(text) = row.get(*position) else {
            return Err(format!("has no cell for “{}” in line {line}", table.columns[index].name));
        };
        table.push_cell(text, false, line)?;
    }
    Ok(())
}

fn open_reader(text: &str, delimiter: u8) -> Reader<impl Read> {
    let mut builder = ReaderBuilder::new();
    builder
        .delimiter(delimiter)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes().chain(END_ROW.as_bytes()))
}

/// The first row that has the most of the used columns. Without any, the first row.
fn find_header(text: &str, table: &DataTable) -> Header {
    let candidates = DELIMITERS.into_iter().flat_map(|delimiter| {
        let rows = open_reader(text, delimiter).into_records().take(MAX_ROWS_BEFORE_HEADER + 1);
        (1..).zip(rows.flatten()).map(move |(row_count, names)| Header {
            delimiter,
            row_count,
            names,
        })
    });
    // Among equals, the earliest row wins, and then the delimiter that yields the most cells.
    let rank = |header: &Header| {
        let used = table.columns.iter();
        let found =
            used.filter(|column| find_column(&header.names, &column.name).is_some()).count();
        let is_fallback = found == 0 && header.row_count == 1;
        (Reverse(found), Reverse(is_fallback), header.row_count, Reverse(header.names.len()))
    };
    candidates.min_by_key(rank).unwrap_or_else(|| Header {
        delimiter: b',',
        row_count: 0,
        names: StringRecord::new(),
    })
}

/// Case and surrounding spaces only matter if they distinguish two columns.
fn find_column(names: &StringRecord, column: &str) -> Option<usize> {
    let exact = names.iter().position(|name| name == column);
    exact.or_else(|| names.iter().position(|name| name.trim().eq_ignore_ascii_case(column)))
}

//! Reads a CSV data file as spreadsheets save it: with any common delimiter, a title above the
//! header, and empty rows.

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

pub(super) fn read_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
    let header = find_header(&text[..text.floor_char_boundary(MAX_HEADER_BYTES)], table);
    let used = table.columns.iter().map(|column| column.name.as_str());
    let has_header =
        used.chain(COMMON_COLUMN_NAMES).any(|name| find_column(&header.names, name).is_some());
    let mut positions = Vec::new();
    for column in &table.columns {
        let position = find_column(&header.names, &column.name);
        positions.push(
            position.ok_or_else(|| column.missing_message("", has_header, header.names.iter()))?,
        );
    }
    let mut reader =
        open_reader(text, if header.names.len() == 1 { NO_DELIMITER } else { header.delimiter });
    let mut row = StringRecord::new();
    let mut rows_read = 0;
    let (mut line, mut counted_bytes) = (1, 0);
    while reader.read_record(&mut row).map_err(|error| format!("is not valid CSV: {error}"))? {
        rows_read += 1;
        // The reader's position is before the line breaks that precede a row.
        let start = row.position().map_or(0, |position| position.byte() as usize);
        let breaks = text.bytes().skip(start).take_while(|byte| b"\r\n".contains(byte)).count();
        let skipped = text.as_bytes().get(counted_bytes..start + breaks).unwrap_or_default();
        line += skipped.iter().filter(|byte| **byte == b'\n').count() as u64;
        counted_bytes = start + breaks;
        if row.as_slice().ends_with(END_ROW) {
            return Err(format!(
                "has a quote that is not closed, in the row that begins in line {line}"
            ));
        }
        if rows_read <= header.row_count
            || row.as_slice().trim().is_empty()
            || row.as_slice() == END_ROW.trim_start()
        {
            continue;
        }
        if row.iter().skip(header.names.len()).any(|cell| !cell.trim().is_empty()) {
            return Err(format!(
                "has more cells than columns in line {line}: put text that contains the delimiter in quotes"
            ));
        }
        for (index, position) in positions.iter().enumerate() {
            let missing =
                || format!("has no cell for “{}” in line {line}", table.columns[index].name);
            let text = row.get(*position).ok_or_else(missing)?;
            table.push_cell(text, false, line)?;
        }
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
    let rank = |header: &Header| {
        let found = table
            .columns
            .iter()
            .filter(|column| find_column(&header.names, &column.name).is_some())
            .count();
        let is_first = header.row_count == 1;
        (
            std::cmp::Reverse((found, found == 0 && is_first)),
            header.row_count,
            std::cmp::Reverse(header.names.len()),
        )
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

//! The columns of a data file that requests use, stored in one string.

use std::cmp::Reverse;
use std::io::Read;
use std::ops::Range;

use csv::{Reader, ReaderBuilder, StringRecord};
use serde_json::Value;

use super::decimal_comma::{Doubt, NumberNotation};
use crate::protocol::{DataCell, DataFileUse, is_unsafe_path_segment};

/// Maximum number of columns that an error lists.
const MAX_LISTED_COLUMNS: usize = 20;
/// A longer text in the first row is probably data, and not the name of a column.
const MAX_LISTED_NAME_BYTES: usize = 40;

/// A column that a request uses.
#[derive(Debug)]
pub(super) struct UsedColumn {
    pub name: String,
    /// The first request that uses it: `the body of “create”`.
    place: String,
    is_in_path: bool,
    total_bytes: u64,
    /// `None` unless a request sends it with `typed`.
    notation: Option<NumberNotation>,
}

/// A cell's text begins where that of the previous cell ends.
#[derive(Clone, Copy)]
struct StoredCell {
    /// Its end in [`DataTable::text`].
    end: u32,
    /// Whether it is JSON other than a string.
    is_json: bool,
}

/// A cell that `typed` may not send as the number that it is meant to be.
pub(super) struct UnclearNumber<'a> {
    pub column: &'a str,
    pub line: u64,
    pub doubt: Doubt,
}

#[allow(missing_debug_implementations, reason = "rows may contain secrets")]
pub struct DataTable {
    pub(super) columns: Vec<UsedColumn>,
    /// The texts of all cells, row by row.
    text: String,
    cells: Vec<StoredCell>,
    /// The line of the file in which each row begins, from 1.
    lines: Vec<u32>,
    /// The rows that are used, if not all are.
    used_rows: Option<Range<usize>>,
}

impl DataTable {
    /// An empty table with the columns that these requests use.
    pub(super) fn with_columns_of(uses: &[&DataFileUse]) -> DataTable {
        let mut columns: Vec<UsedColumn> = Vec::new();
        for found in uses {
            let Some(name) = found.column else { continue };
            let notation = found.is_typed.then(NumberNotation::default);
            match columns.iter_mut().find(|column| column.name == name) {
                Some(column) => {
                    column.is_in_path |= found.is_in_path;
                    column.notation = column.notation.take().or(notation);
                }
                None => columns.push(UsedColumn {
                    name: name.into(),
                    place: found.place.clone(),
                    is_in_path: found.is_in_path,
                    total_bytes: 0,
                    notation,
                }),
            }
        }
        DataTable {
            columns,
            used_rows: None,
            text: String::new(),
            cells: Vec::new(),
            lines: Vec::new(),
        }
    }

    /// Appends the next cell of the current row. `line` is for the error.
    fn push_cell(&mut self, text: &str, is_json: bool, line: u64) -> Result<(), String> {
        let column = &self.columns[self.cells.len() % self.columns.len()];
        if column.is_in_path && is_unsafe_path_segment(text) {
            return Err(format!(
                "has “{}” as “{}” in line {line}. In a path, that would address another resource: fill the cell, or remove the row",
                text, column.name
            ));
        }
        self.push_unchecked_cell(text, is_json, line)
    }

    /// For a cell that is a whole path, and so may be empty.
    pub(super) fn push_unchecked_cell(
        &mut self,
        text: &str,
        is_json: bool,
        line: u64,
    ) -> Result<(), String> {
        let index = self.cells.len() % self.columns.len();
        if index == 0 {
            self.lines.push(u32::try_from(line).unwrap_or(u32::MAX));
        }
        let column = &mut self.columns[index];
        column.total_bytes += text.len() as u64;
        if let Some(notation) = &mut column.notation {
            // A JSON value has a known notation.
            notation.record(if is_json { "0" } else { text }, line);
        }
        self.text.push_str(text);
        let end = u32::try_from(self.text.len()).map_err(|_| "is too large: use a part of it")?;
        self.cells.push(StoredCell { end, is_json });
        Ok(())
    }

    pub(super) fn restrict_to_rows(&mut self, rows: Range<usize>) {
        self.used_rows = Some(rows);
    }

    /// The index of a used row among all rows of its file.
    pub fn row_in_file(&self, row: usize) -> usize {
        row + self.used_rows.as_ref().map_or(0, |rows| rows.start)
    }

    pub fn line_of(&self, row: usize) -> Option<u32> {
        self.lines.get(self.row_in_file(row)).copied()
    }

    pub fn row_count(&self) -> usize {
        if let Some(rows) = &self.used_rows {
            return rows.len();
        }
        self.cells.len().checked_div(self.columns.len()).unwrap_or_default()
    }

    pub(super) fn mean_cell_bytes(&self, column: &str) -> Option<u64> {
        self.columns
            .iter()
            .find(|other| other.name == column)?
            .total_bytes
            .checked_div(self.row_count() as u64)
    }

    pub fn cell(&self, row: usize, column: &str) -> Option<DataCell<'_>> {
        let position = self.columns.iter().position(|other| other.name == column)?;
        let index = self.row_in_file(row) * self.columns.len() + position;
        let StoredCell { end, is_json } = *self.cells.get(index)?;
        let start = index.checked_sub(1).map_or(0, |before| self.cells[before].end);
        let notation = self.columns[position].notation.as_ref();
        let has_decimal_comma = !is_json && notation.is_some_and(NumberNotation::is_decimal_comma);
        Some(DataCell {
            text: self.text.get(start as usize..end as usize)?,
            is_json,
            has_decimal_comma,
        })
    }

    /// The columns with `typed` that have a doubtful cell, each with such a line.
    pub(super) fn unclear_numbers(&self) -> impl Iterator<Item = UnclearNumber<'_>> {
        let typed = || {
            self.columns
                .iter()
                .filter_map(|column| Some((column.name.as_str(), column.notation.as_ref()?)))
        };
        let has_decimal_comma = typed().any(|(_, notation)| notation.is_decimal_comma());
        typed().flat_map(move |(column, notation)| {
            notation.doubts(has_decimal_comma).map(move |(doubt, line)| UnclearNumber {
                column,
                line,
                doubt,
            })
        })
    }
}

impl UsedColumn {
    /// The error if a file has only the columns `present`. `location` may name a line.
    fn missing_message<'a>(
        &self,
        location: &str,
        has_header: bool,
        present: impl Iterator<Item = &'a str>,
    ) -> String {
        let present: Vec<&str> =
            present.filter(|name| !name.is_empty()).take(MAX_LISTED_COLUMNS).collect();
        // Without a header, the first row is data, which may be secret.
        let are_names =
            has_header && present.iter().all(|name| name.len() <= MAX_LISTED_NAME_BYTES);
        let advice = if are_names {
            let quoted = present.iter().map(|name| format!("“{}”", name.escape_debug()));
            format!("It has {}", Vec::from_iter(quoted).join(", "))
        } else {
            "Its first row must have the names of the columns".to_string()
        };
        format!("has no column “{}”{location}, which {} uses. {advice}", self.name, self.place)
    }
}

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
    /// Whether spaces surround its names, as in `name, city`. Then those in the rows are no data.
    fn is_padded(&self) -> bool {
        self.names.iter().any(|name| name != name.trim())
    }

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

/// Reads a CSV data file as spreadsheets save it: with any common delimiter, a title above the
/// header, and empty rows.
pub(super) fn read_csv_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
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
        push_row(&row, &positions, header.is_padded(), line, table)?;
    }
    Ok(())
}

fn push_row(
    row: &StringRecord,
    positions: &[usize],
    is_padded: bool,
    line: u64,
    table: &mut DataTable,
) -> Result<(), String> {
    for (index, position) in positions.iter().enumerate() {
        let Some(text) = row.get(*position) else {
            return Err(format!("has no cell for “{}” in line {line}", table.columns[index].name));
        };
        table.push_cell(if is_padded { text.trim() } else { text }, false, line)?;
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

/// A column is a member of the object, or a path of members: `address.city`.
pub(super) fn read_json_lines(text: &str, table: &mut DataTable) -> Result<(), String> {
    for (line, row) in (1..).zip(text.split('\n')).filter(|(_, row)| !row.trim().is_empty()) {
        let Some(Value::Object(members)) = crate::json::parse_keeping_digits(row) else {
            return Err(format!(
                "has no valid JSON object in line {line}: write one object per line"
            ));
        };
        for index in 0..table.columns.len() {
            let column = &table.columns[index];
            let nested = || {
                let mut steps = column.name.split('.');
                let first = members.get(steps.next()?)?;
                steps.try_fold(first, |value, step| value.get(step))
            };
            match members.get(&column.name).or_else(nested) {
                Some(value) => {
                    let (text, is_json) = crate::json::text_of_value(value);
                    table.push_cell(&text, is_json, line)?;
                }
                None => {
                    return Err(column.missing_message(
                        &format!(" in line {line}"),
                        true,
                        members.keys().map(String::as_str),
                    ));
                }
            }
        }
    }
    Ok(())
}

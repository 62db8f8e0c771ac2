//! The columns of a data file that requests use, stored in one string.

use std::ops::Range;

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
    pub place: String,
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
        DataTable { columns, used_rows: None, text: String::new(), cells: Vec::new() }
    }

    /// Appends the next cell of the current row. `line` is for the error.
    pub(super) fn push_cell(&mut self, text: &str, is_json: bool, line: u64) -> Result<(), String> {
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
    pub(super) fn missing_message<'a>(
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
